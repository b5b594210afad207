/*
 * Consul's files of services and checks.  They differ from what the API shows
 * in two ways: nil lists are null (anti-entropy tells nil from empty, so the
 * difference must survive), and durations are numbers.  Ours have a checksum
 * more, and of a check's definition only what it says.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "catalogd/agent/registry/agent_persist.h"
#include "common/base/digest.h"
#include "common/base/util.h"

/* The rows of the common list, with nil shown as null. */
#define NULL_ROW(T, kind, sub, member, wire, flags, aliases)		\
	SCHEMA_ROW(T, kind, sub, member, wire,				\
	    (flags) & ~(unsigned)S_EMPTY, aliases)

static const struct schema_field file_service_fields[] = {
	NODE_SERVICE(NULL_ROW, node_service)
};
static struct schema file_service_schema =
    SCHEMA_OF(node_service, file_service_fields);

static const struct schema_field file_check_fields[] = {
	HEALTH_CHECK(NULL_ROW, health_check)
};
static struct schema file_check_schema =
    SCHEMA_OF(health_check, file_check_fields);

/* A definition in a file has what is not zero. */
#define SET_ROW(T, kind, sub, member, wire, flags, aliases)		\
	SCHEMA_ROW(T, kind, sub, member, wire, S_OMIT, aliases)
static const struct schema_field file_def_fields[] = {
	CHECK_DEF_FIELDS(SET_ROW, check_def)
};
static struct schema file_def_schema = SCHEMA_OF(check_def, file_def_fields);

static const struct schema_field persisted_service_fields[] = {
#define T persisted_service
	SCHEMA_ROW(T, STR, , token, "Token", 0, NULL)
	SCHEMA_ROW(T, STRUCT, file_service, service, "Service", 0, NULL)
	SCHEMA_ROW(T, STR, , source, "Source", 0, NULL)
	SCHEMA_ROW(T, BOOL, , sidecar, "LocallyRegisteredAsSidecar", S_OMIT,
	    NULL)
	SCHEMA_ROW(T, BOOL, , may_expose, "MayExpose", S_OMIT, NULL)
	SCHEMA_ROW(T, STR, , spare_token, "SpareToken", S_OMIT, NULL)
#undef T
};
struct schema persisted_service_schema =
    SCHEMA_OF(persisted_service, persisted_service_fields);

static const struct schema_field persisted_check_fields[] = {
#define T persisted_check
	SCHEMA_ROW(T, STRUCT, file_check, check, "Check", 0, NULL)
	SCHEMA_ROW(T, PTR, file_def, chk_type, "ChkType", 0, NULL)
	SCHEMA_ROW(T, STR, , token, "Token", 0, NULL)
	SCHEMA_ROW(T, STR, , source, "Source", 0, NULL)
	SCHEMA_ROW(T, STR, , spare_token, "SpareToken", S_OMIT, NULL)
	SCHEMA_ROW(T, INT, , until, "Until", S_OMIT, NULL)
#undef T
};
struct schema persisted_check_schema =
    SCHEMA_OF(persisted_check, persisted_check_fields);

SCHEMA_DEFINE(persisted_state, PERSISTED_STATE)
SCHEMA_DEFINE(persisted_ports, PERSISTED_PORTS)
SCHEMA_DEFINE(persisted_id, PERSISTED_ID)
SCHEMA_DEFINE(persisted_claims, PERSISTED_CLAIMS)

/*
 * A flipped bit in a number is valid JSON: the last key is a checksum of what
 * is before it.  Consul skips it, and its own files have none.
 */
#define SUM_KEY ",\"Sum\":\""
#define SUM_FORMAT SUM_KEY "%08lx\"}"
#define SUM_LEN (sizeof(SUM_KEY) - 1 + 8 + 2)

static char *
sum_add(const char *text, size_t *len)
{
	char	*out;

	/* The brace at the end comes behind it. */
	--*len;
	xasprintf(&out, "%.*s" SUM_FORMAT, (int)*len, text,
	    crc32(0, (const Bytef *)text, (uInt)*len));
	*len += SUM_LEN;
	return out;
}

static bool
sum_wrong(const char *text, size_t len)
{
	char	 want[SUM_LEN + 1];

	if (len <= SUM_LEN ||
	    memcmp(text + len - SUM_LEN, SUM_KEY, sizeof(SUM_KEY) - 1) != 0)
		return false;
	snprintf(want, sizeof(want), SUM_FORMAT,
	    crc32(0, (const Bytef *)text, (uInt)(len - SUM_LEN)));
	return memcmp(text + len - SUM_LEN, want, SUM_LEN) != 0;
}

char *
persist_encode(struct schema *s, const void *obj, size_t *len)
{
	const char	*text;
	struct jw	*w;
	char		*out;

	w = jw_new(false);
	schema_json_encode(s, obj, w);
	text = jw_text(w, len);
	out = sum_add(text, len);
	jw_free(w);
	return out;
}

static int
decode(struct schema *s, const char *text, size_t len, void *obj, char *err,
    size_t errlen)
{
	struct json	*j;
	int		 rc;

	memset(obj, 0, s->size);
	if (sum_wrong(text, len)) {
		snprintf(err, errlen, "checksum mismatch");
		return -1;
	}
	if ((j = json_parse(text, len, err, errlen)) == NULL)
		return -1;
	/* Unknown keys are those of another version: skipped. */
	rc = schema_json_decode(s, j, SJ_DURNUM, obj, err, errlen, NULL);
	json_free(j);
	return rc;
}

int
persist_decode_service(const char *text, size_t len,
    struct persisted_service *p, char *err, size_t errlen)
{
	if (decode(&persisted_service_schema, text, len, p, err,
	    errlen) == -1)
		return -1;
	p->service.sidecar = p->sidecar;
	if (!str_empty(p->service.service))
		return 0;
	schema_clear(&persisted_service_schema, p);
	snprintf(err, errlen, "the file has no service name");
	return -1;
}

int
persist_decode_check(const char *text, size_t len, struct persisted_check *p,
    char *err, size_t errlen)
{
	if (decode(&persisted_check_schema, text, len, p, err, errlen) == -1)
		return -1;
	if (!str_empty(p->check.check_id))
		return 0;
	schema_clear(&persisted_check_schema, p);
	snprintf(err, errlen, "the file has no check ID");
	return -1;
}

int
persist_salvage_check(const char *text, size_t len, struct persisted_check *p)
{
	static const char	 next[] = ",\"ServiceName\"";
	const char		*end = memmem(text, len, next, strlen(next));
	char			*head, err[128];
	int			 rc;

	if (end == NULL)
		return -1;
	xasprintf(&head, "%.*s}}", (int)(end - text), text);
	rc = persist_decode_check(head, strlen(head), p, err, sizeof(err));
	free(head);
	return rc;
}

int
persist_decode_state(const char *text, size_t len, struct persisted_state *p,
    char *err, size_t errlen)
{
	if (decode(&persisted_state_schema, text, len, p, err, errlen) == -1)
		return -1;
	if (!str_empty(p->check_id))
		return 0;
	schema_clear(&persisted_state_schema, p);
	snprintf(err, errlen, "the file has no check ID");
	return -1;
}

int
persist_decode_ports(const char *text, size_t len, struct persisted_ports *p,
    char *err, size_t errlen)
{
	return decode(&persisted_ports_schema, text, len, p, err, errlen);
}

int
persist_decode_claims(const char *text, size_t len, struct persisted_claims *p,
    char *err, size_t errlen)
{
	return decode(&persisted_claims_schema, text, len, p, err, errlen);
}

void
persist_name(const char *id, char out[PERSIST_NAME_LEN])
{
	uint8_t	 sum[DIGEST_MD5_LEN];

	digest_md5(id, strlen(id), sum);
	hex_encode(sum, sizeof(sum), out);
}
