/*
 * The agent's files.  The first byte says which kind; what was read is written
 * and read again and has to be the same, and the agent has to survive it.
 */
#include <zlib.h>

#include "catalogd/agent/registry/agent_persist.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/journaled_file.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/reserved_ids.h"
#include "catalogd/agent/registry/restore.h"
#include "tests/fuzz/catalogd_agent.h"

int	LLVMFuzzerTestOneInput(const uint8_t *, size_t);

typedef int decode_fn(const char *, size_t, void *, char *, size_t);

static int
service(const char *p, size_t n, void *obj, char *err, size_t errlen)
{
	return persist_decode_service(p, n, obj, err, errlen);
}

static int
check(const char *p, size_t n, void *obj, char *err, size_t errlen)
{
	return persist_decode_check(p, n, obj, err, errlen);
}

static int
state(const char *p, size_t n, void *obj, char *err, size_t errlen)
{
	return persist_decode_state(p, n, obj, err, errlen);
}

/*
 * What was read, written and read again: the second time the text is the same.
 * (The first time it need not be: 1e3 becomes 1000.)
 */
static void
round_trip(struct schema *s, decode_fn *decode, const void *obj)
{
	char	 err[256], *first, *second;
	void	*again = xcalloc(1, s->size);
	size_t	 n, m;

	first = persist_encode(s, obj, &n);
	if (decode(first, n, again, err, sizeof(err)) == -1)
		abort();
	second = persist_encode(s, again, &m);
	if (n != m || memcmp(first, second, n) != 0)
		abort();
	schema_clear(s, again);
	free(again);
	free(first);
	free(second);
}

static void
try_service(const char *p, size_t n)
{
	struct persisted_service	 s;
	struct agent			*a;
	struct agent_error		 err;

	if (service(p, n, &s, err.text, sizeof(err.text)) == -1)
		return;
	round_trip(&persisted_service_schema, service, &s);
	a = agent_make();
	(void)agent_restore_service(a, &s.service, s.token, true, &err);
	agent_free(a);
	memset(&s.service, 0, sizeof(s.service));
	schema_clear(&persisted_service_schema, &s);
}

static void
try_check(const char *p, size_t n)
{
	struct persisted_check	 c;
	struct check_def	 none;
	struct agent		*a;
	struct agent_error	 err;

	if (persist_salvage_check(p, n, &c) == 0)
		schema_clear(&persisted_check_schema, &c);
	if (check(p, n, &c, err.text, sizeof(err.text)) == -1)
		return;
	round_trip(&persisted_check_schema, check, &c);
	memset(&none, 0, sizeof(none));
	a = agent_make();
	(void)agent_restore_check(a, &c.check, c.chk_type != NULL ?
	    c.chk_type : &none, c.token, c.until > 0, 0, &err);
	(void)agent_run(a, 1u << 30);
	agent_free(a);
	schema_clear(&persisted_check_schema, &c);
}

static void
recall(const struct persisted_claims *record)
{
	struct agent		*a = agent_make();
	struct mesh_ports	 ports;

	agent_ports_enable(a, 100);
	ports_recall(a->ports, &record->ports, &record->claims);
	reserved_ids_recall(a->reserved_ids, record);
	ports_loaded(a->ports);
	ports_list(a->ports, &ports);
	schema_clear(&mesh_ports_schema, &ports);
	agent_free(a);
}

static void
try_state(const char *p, size_t n)
{
	struct persisted_state	 s;
	struct persisted_ports	 ports;
	struct persisted_claims	 claims;
	char			 err[256];

	if (persist_decode_ports(p, n, &ports, err, sizeof(err)) == 0)
		schema_clear(&persisted_ports_schema, &ports);
	if (persist_decode_claims(p, n, &claims, err, sizeof(err)) == 0) {
		recall(&claims);
		schema_clear(&persisted_claims_schema, &claims);
	}
	if (state(p, n, &s, err, sizeof(err)) == -1)
		return;
	round_trip(&persisted_state_schema, state, &s);
	schema_clear(&persisted_state_schema, &s);
}

/* Replays the input as a journal, and as the delta of a valid entry. */
static void
try_journal(const uint8_t *p, size_t n)
{
	char		*text = xstrdup("{\"Claims\":[]}");
	size_t		 len = strlen(text);
	struct wbuf	 w;

	(void)journaled_file_replay(&text, &len, p, n);
	wb_init(&w, 0);
	wb_u32(&w, (uint32_t)n);
	wb_bytes(&w, p, n);
	wb_u32(&w, (uint32_t)crc32_z(crc32_z(0, (uint8_t *)text, len), p, n));
	if (journaled_file_replay(&text, &len, w.p, w.len) > w.len ||
	    text[len] != '\0')
		abort();
	wb_free(&w);
	free(text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	if (n == 0)
		return 0;
	try_journal(p + 1, n - 1);
	switch (p[0] % 3) {
	case 0:
		try_service((const char *)p + 1, n - 1);
		break;
	case 1:
		try_check((const char *)p + 1, n - 1);
		break;
	case 2:
		try_state((const char *)p + 1, n - 1);
		break;
	}
	return 0;
}
