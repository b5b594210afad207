/*
 * Statistics of a snapshot's state.  See census.h.  After the header, each
 * record is a type byte and one MessagePack value.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/schema/schema.h"
#include "common/snapshot/census.h"

#define TYPE_KEY	2

/* The names that Consul's command prints. */
static const char *const type_names[] = {
	[0] = "Register", [TYPE_KEY] = "KVS", [3] = "Session", [4] = "ACL",
	[5] = "Tombstone", [6] = "CoordinateBatchUpdate",
	[7] = "PreparedQuery", [9] = "Autopilot", [11] = "ACLBootstrap",
	[12] = "Intention", [13] = "ConnectCA",
	[14] = "ConnectCAProviderState", [15] = "ConnectCAConfig",
	[16] = "Index", [17] = "ACLToken", [19] = "ACLPolicy",
	[22] = "ConfigEntry", [23] = "ACLRole", [25] = "ACLBindingRule",
	[27] = "ACLAuthMethod", [29] = "ChunkingState",
	[30] = "FederationState", [31] = "SystemMetadata"
};

/* Takes the name.  Records come sorted, so most rows merge at once. */
static void
count(struct census_rows *rows, char *name, size_t bytes)
{
	struct census_row *row = rows->n > 0 ? &rows->item[rows->n - 1] : NULL;

	if (row != NULL && strcmp(row->name, name) == 0)
		free(name);
	else {
		row = VEC_ADD(rows);
		row->name = name;
	}
	row->count++;
	row->bytes += bytes;
}

static char *
type_name(uint8_t type)
{
	char *name;

	if (type < NELEM(type_names) && type_names[type] != NULL)
		return xstrdup(type_names[type]);
	xasprintf(&name, "Unknown(%u)", type);
	return name;
}

/* Returns a copy of the Key in a record, or NULL. */
static char *
key_of(struct rbuf record)
{
	const uint8_t *p;
	size_t len;

	for (size_t n = mp_get_map(&record); n > 0 && rb_ok(&record); n--) {
		p = mp_get_raw(&record, &len);
		if (p == NULL || len != 3 || memcmp(p, "Key", 3) != 0)
			mp_skip(&record);
		else if ((p = mp_get_raw(&record, &len)) != NULL)
			return xmemdup_str(p, len);
	}
	return NULL;
}

static void
count_key(struct census *c, struct rbuf record, size_t bytes)
{
	const char *filter = str_or(c->filter, "");
	char *key = key_of(record);
	size_t segments = 0;

	if (key == NULL || strncmp(key, filter, strlen(filter)) != 0) {
		free(key);
		return;
	}
	for (char *p = key; *p != '\0'; p++)
		if (*p == '/' && ++segments == c->depth) {
			*p = '\0';
			break;
		}
	count(&c->keys, key, bytes);
}

static int
name_cmp(const void *a, const void *b)
{
	const struct census_row *x = a, *y = b;

	return strcmp(x->name, y->name);
}

static int
size_cmp(const void *a, const void *b)
{
	const struct census_row *x = a, *y = b;

	if (x->bytes == y->bytes)
		return name_cmp(a, b);
	return x->bytes > y->bytes ? -1 : 1;
}

static void
merge_and_sort(struct census_rows *rows)
{
	struct census_row *last = rows->item;

	if (rows->n == 0)
		return;
	qsort(rows->item, rows->n, sizeof(*rows->item), name_cmp);
	for (size_t i = 1; i < rows->n; i++) {
		if (name_cmp(last, &rows->item[i]) != 0) {
			*++last = rows->item[i];
			continue;
		}
		last->count += rows->item[i].count;
		last->bytes += rows->item[i].bytes;
		free(rows->item[i].name);
	}
	rows->n = (size_t)(last - rows->item) + 1;
	qsort(rows->item, rows->n, sizeof(*rows->item), size_cmp);
}

bool
census_take(struct census *c, const uint8_t *state, size_t len)
{
	struct census_row types[UINT8_MAX + 1] = { 0 };
	struct rbuf r, record;
	size_t bytes;
	uint8_t type;

	rb_init(&r, state, len);
	mp_skip(&r);
	while (rb_ok(&r) && r.n > 0) {
		type = rb_u8(&r);
		record = r;
		mp_skip(&r);
		if (!rb_ok(&r))
			break;
		bytes = 1 + record.n - r.n;
		types[type].count++;
		types[type].bytes += bytes;
		if (type == TYPE_KEY && c->depth > 0)
			count_key(c, record, bytes);
	}
	for (size_t i = 0; i < NELEM(types); i++)
		if (types[i].count > 0) {
			types[i].name = type_name((uint8_t)i);
			*(struct census_row *)VEC_ADD(&c->types) = types[i];
		}
	merge_and_sort(&c->types);
	merge_and_sort(&c->keys);
	return rb_ok(&r);
}

static void
rows_clear(struct census_rows *rows)
{
	for (size_t i = 0; i < rows->n; i++)
		free(rows->item[i].name);
	free(rows->item);
	memset(rows, 0, sizeof(*rows));
}

void
census_clear(struct census *c)
{
	rows_clear(&c->types);
	rows_clear(&c->keys);
}
