/*
 * Decodes a log entry and applies it, as its row in entry.def describes.
 */
#include <string.h>

#include "catalogd/server/store/store_config_i.h"
#include "catalogd/server/store/store_key_history.h"
#include "catalogd/server/store/store_lease.h"
#include "catalogd/server/store/store_rule_history.h"
#include "catalogd/server/store/store_security.h"
#include "catalogd/server/store/store_shared.h"
#include "catalogd/server/store/store_virtual_i.h"
#include "common/base/util.h"

enum { E_CONSUL = 1, E_ACL = 2 };

union body {
#define ENTRY(name, type, since, flags, body, fn) struct body body;
#define ACL_ENTRY(...)
#define RAW_ENTRY(...)
#include "catalogd/server/store/entry.def"
	union acl_entry	acl;
};

static const struct {
	uint8_t	since, flags;
} rows[UINT8_MAX + 1] = {
#define ENTRY_ROW(name, type, since, flags) [type] = { (since), (flags) },
#include "catalogd/server/store/entry.def"
};

bool
store_has_entry(uint8_t type)
{
	return (rows[type].flags & E_CONSUL) != 0;
}

bool
store_is_acl_entry(uint8_t type)
{
	return (rows[type].flags & E_ACL) != 0;
}

unsigned
store_entry_since(uint8_t type)
{
	return rows[type].since;
}

/* Returns NULL for a RAW_ENTRY, and for an unknown type. */
static struct schema *
schema_of(uint8_t type)
{
	switch (type) {
#define ENTRY(name, type, since, flags, body, fn)			\
	case type:							\
		return &body##_schema;
#define ACL_ENTRY(name, type, body) ENTRY(name, type, , , body, )
#define RAW_ENTRY(...)
#include "catalogd/server/store/entry.def"
	default:
		return NULL;
	}
}

/* Returns the field that names the entry's author for the history, or NULL. */
static const struct cause *
cause_of(const struct schema *schema, const union body *b)
{
	for (size_t i = schema->nfields; i-- > 0;)
		if (schema->fields[i].sub == &cause_schema)
			return (const void *)((const char *)b +
			    schema->fields[i].off);
	return NULL;
}

static void
apply_body(struct store *s, uint64_t index, uint8_t type, union body *b,
    struct store_answer *a, struct changes *ch)
{
	switch (type) {
#define ENTRY(name, type, since, flags, body, fn)			\
	case type:							\
		fn(s, index, &b->body, a, ch);				\
		break;
#define ACL_ENTRY(...)
#define RAW_ENTRY(...)
#include "catalogd/server/store/entry.def"
	default:
		apply_acl(s, index, (enum store_entry)type, &b->acl, a, ch);
	}
}

/* Returns NULL, or why the entry cannot be decoded. */
static const char *
apply_raw(struct store *s, uint64_t index, uint8_t type, const uint8_t *p,
    size_t len, struct store_answer *a, struct changes *ch)
{
	switch (type) {
#define ENTRY(...)
#define ACL_ENTRY(...)
#define RAW_ENTRY(name, type, since, flags, fn)				\
	case type:							\
		return fn(s, index, p, len, a, ch) ? NULL :		\
		    "malformed " #name " entry";
#include "catalogd/server/store/entry.def"
	default:
		return "unknown type";
	}
}

/* Returns NULL, or why the entry cannot be decoded. */
static const char *
apply_entry(struct store *s, uint64_t index, uint8_t type, const uint8_t *p,
    size_t len, struct store_answer *a, struct changes *ch)
{
	struct schema		*schema = schema_of(type);
	const struct cause	*cause;
	const char		*why;
	union body		 b;

	if (type == ENTRY_NOTE && len == 0)
		return NULL;
	level_use(s, index, rows[type].since);
	if (schema == NULL)
		return apply_raw(s, index, type, p, len, a, ch);
	if (schema_decode_all(schema, p, len, &b, &why) == -1)
		return why;
	if ((cause = cause_of(schema, &b)) != NULL)
		history_begin(s, cause);
	apply_body(s, index, type, &b, a, ch);
	history_end(s);
	schema_clear(schema, &b);
	return NULL;
}

void
store_apply(struct store *s, uint64_t index, const uint8_t *entry, size_t len,
    struct store_answer *a, struct changes *ch)
{
	const char	*why = "empty";
	struct cause	 cause = { 0 };

	memset(a, 0, sizeof(*a));
	if (index <= s->applied)
		return;
	s->applied = index;
	if (len > 0 && store_is_rule_entry(entry[0])) {
		rule_history_cause(entry[0], entry + 1, len - 1, &cause);
		history_begin(s, &cause);
	}
	if (len > 0)
		why = apply_entry(s, index, entry[0], entry + 1, len - 1, a,
		    ch);
	history_end(s);
	schema_clear(&cause_schema, &cause);
	nodes_settle(s, ch);
	session_checks_fail(s, index, ch);
	if (why != NULL) {
		xasprintf(&a->error, "invalid log entry: %s", why);
		a->malformed = true;
	}
	a->refused = a->refused || a->error != NULL;
}
