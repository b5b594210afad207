/*
 * Recognizes a cluster that is secured by hand.  See manual_security.h.
 */
#include <string.h>

#include "common/codec/json.h"
#include "common/types/errors.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/manual_security.h"

static bool
is_set(const struct json *object, const char *key)
{
	const struct json *j = json_get(object, key);

	return j != NULL && j->truth;
}

const char *
manual_security(struct ctl *c)
{
	enum { KEY = 1, TLS = 2, ACLS = 4 };
	static const char *const texts[] = {
		[KEY] = "gossip key, but no TLS or ACLs",
		[TLS] = "TLS, but no gossip key or ACLs",
		[ACLS] = "ACLs, but no gossip key or TLS",
		[KEY | TLS] = "gossip key and TLS, but no ACLs",
		[KEY | ACLS] = "gossip key and ACLs, but no TLS",
		[TLS | ACLS] = "TLS and ACLs, but no gossip key",
		[KEY | TLS | ACLS] = "gossip key, TLS and ACLs"
	};
	const struct json	*config, *pool;
	const char		*text;
	struct answer		 self;
	unsigned		 has = 0;

	if (request_any(c, "GET", "/v1/agent/self", NULL, NULL, &self) == -1)
		return NULL;
	config = json_get(self.json, "DebugConfig");
	pool = json_get(json_get(self.json, "Stats"), "serf_lan");
	if (strcmp(text_of(pool, "encrypted"), "true") == 0)
		has |= KEY;
	if (is_set(config, "VerifyOutgoing"))
		has |= TLS;
	if (is_set(config, "ACLsEnabled"))
		has |= ACLS;
	text = self.status == 403 && err_is_denial(self.body) ?
	    "ACLs, which hide its other settings from you" : texts[has];
	answer_free(&self);
	return text;
}
