/*
 * The request that writes one key.  See key_write.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/key_write.h"

int
send_key_write(struct ctl *c, const struct key_write *w, const char *what,
    struct answer *a)
{
	char	*path = key_path(c, w->key, w->params), *plain = path;
	int	 rc;

	if (w->ttl != NULL) {
		xasprintf(&path, "/v1/disco/kv/expiring/%s",
		    plain + strlen("/v1/kv/"));
		free(plain);
		add_param(&path, "ttl", w->ttl);
	}
	rc = request_bytes(c, "PUT", path, w->value, w->len, what, a);
	free(path);
	if (rc == 1 && w->ttl != NULL)
		fprintf(stderr, "%s: the agent does not support keys with a "
		    "TTL; use an agent of disco\n", what);
	return rc == 0 ? 0 : -1;
}
