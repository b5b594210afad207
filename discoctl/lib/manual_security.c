/*
 * Recognizes a cluster that is secured by hand.  See manual_security.h.
 */
#include <string.h>

#include "common/codec/json.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/manual_security.h"

static bool
is_set(const struct json *object, const char *key)
{
	const struct json *j = json_get(object, key);

	return j != NULL && j->truth;
}

bool
has_manual_security(struct ctl *c)
{
	const struct json	*config, *pool;
	struct answer		 self;
	bool			 secured;

	if (request(c, "GET", "/v1/agent/self", NULL, NULL, &self) == -1)
		return false;
	config = json_get(self.json, "DebugConfig");
	pool = json_get(json_get(self.json, "Stats"), "serf_lan");
	secured = strcmp(text_of(pool, "encrypted"), "true") == 0 &&
	    is_set(config, "VerifyOutgoing") && is_set(config, "ACLsEnabled");
	answer_free(&self);
	return secured;
}
