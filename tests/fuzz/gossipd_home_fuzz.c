/*
 * The file serf/home.json, and changes of the members after it was loaded.
 *
 * The input is the file, a zero byte, and two bytes for each change.  A client
 * never shuns its own cluster, and can always load the file that it stores.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "gossipd/home.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
check(const struct home *h)
{
	struct home	*again = home_new();
	char		*text = home_encode(h);
	struct msg_home	 m;

	home_describe(h, &m);
	if (m.cluster != NULL && strs_has(&m.shunned, m.cluster))
		abort();
	/* The error of a client that shuns a cluster names its own servers. */
	if (m.shunned.n > 0 && m.servers.n == 0)
		abort();
	if (!home_decode(again, text, strlen(text)))
		abort();
	schema_clear(&msg_home_schema, &m);
	home_free(again);
	free(text);
}

static void
change(struct home *h, uint8_t what, uint8_t whom)
{
	static const char *const clusters[] = { CLUSTER_ID_NONE, "a", "b", "c" };
	const char	*cluster = clusters[whom / 4 % NELEM(clusters)];
	const char	 name[] = { 's', (char)('0' + whom % 4), '\0' };

	switch (what % 4) {
	case 0:
		home_put_server(h, name, cluster, what & 4, what & 8);
		break;
	case 1:
		home_remove_server(h, name);
		break;
	case 2:
		home_found(h, cluster);
		break;
	default:
		home_remove_absent(h);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct home	*h = home_new();
	const size_t	 len = strnlen((const char *)data, size);
	uint64_t	 now_ms = 0;

	(void)home_decode(h, (const char *)data, len);
	(void)home_settle(h, now_ms);
	check(h);
	for (size_t i = len + 1; i + 1 < size; i += 2) {
		change(h, data[i], data[i + 1]);
		now_ms += data[i] & 16 ? HOME_SUCCESSION_MS : 1;
		(void)home_settle(h, now_ms);
		check(h);
	}
	home_free(h);
	return 0;
}
