/*
 * The table of IDs: a tree of the values that instances have, each with its ID
 * and a reference count.  See view_ids.h.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "dnsd/view_ids.h"

enum id_kind { ID_ROW, ID_ADDR, ID_TARGET, ID_SRV, ID_NODE, ID_WEIGHT, ID_MAX };

struct value {
	RB_ENTRY(value)	 entry;
	const uint8_t	*key;		/* follows the struct */
	size_t		 len;
	uint32_t	 id, refs;
};

struct id_space {
	RB_HEAD(value_tree, value) tree;
	uint32_t	*spare;		/* IDs that were given back */
	uint32_t	 nspare, spare_cap;
	uint32_t	 next;		/* the lowest ID that was never used */
};

struct view_ids {
	struct id_space	space[ID_MAX];
	struct wbuf	key;		/* the value that is being looked up */
};

static int
value_cmp(const struct value *a, const struct value *b)
{
	if (a->len != b->len)
		return a->len < b->len ? -1 : 1;
	return a->len == 0 ? 0 : memcmp(a->key, b->key, a->len);
}
RB_GENERATE_INTERNAL(value_tree, value, entry, value_cmp,
    static __attribute__((unused)))

static void
write_row_key(struct wbuf *w, const char *node, const char *service_id)
{
	wb_reset(w);
	wb_bytes(w, node, strlen(node) + 1);
	wb_str(w, service_id);
}

static void
write_key(struct wbuf *w, enum id_kind kind, const struct inst *i)
{
	wb_reset(w);
	switch (kind) {
	case ID_ROW:
		write_row_key(w, (const char *)i->node_name,
		    inst_service_id(i));
		break;
	case ID_ADDR:
		wb_u8(w, i->has);
		wb_bytes(w, i->v4, sizeof(i->v4));
		wb_bytes(w, i->v6, sizeof(i->v6));
		wb_bytes(w, i->host, i->host_len);
		break;
	case ID_TARGET:
		wb_bytes(w, i->target, i->target_len);
		break;
	case ID_SRV:
		wb_u16(w, i->port);
		wb_bytes(w, i->target, i->target_len);
		break;
	case ID_NODE:
		wb_bytes(w, i->node, i->node_len);
		break;
	default:
		wb_u16(w, i->weight);
		break;
	}
}

static struct value *
find(struct view_ids *ids, enum id_kind kind)
{
	struct value	wanted = { .key = ids->key.p, .len = ids->key.len };

	return RB_FIND(value_tree, &ids->space[kind].tree, &wanted);
}

/* Returns the ID of the instance's value, and adds a reference to it. */
static uint32_t
hold(struct view_ids *ids, enum id_kind kind, const struct inst *i)
{
	struct id_space	*s = &ids->space[kind];
	struct value	*v;

	write_key(&ids->key, kind, i);
	if ((v = find(ids, kind)) == NULL) {
		v = xcalloc(1, sizeof(*v) + ids->key.len);
		v->key = (const uint8_t *)(v + 1);
		if ((v->len = ids->key.len) > 0)
			memcpy(v + 1, ids->key.p, v->len);
		v->id = s->nspare > 0 ? s->spare[--s->nspare] : s->next++;
		RB_INSERT(value_tree, &s->tree, v);
	}
	v->refs++;
	return v->id;
}

static void
release(struct view_ids *ids, enum id_kind kind, const struct inst *i)
{
	struct id_space	*s = &ids->space[kind];
	struct value	*v;

	write_key(&ids->key, kind, i);
	if ((v = find(ids, kind)) == NULL || --v->refs > 0)
		return;
	if (s->nspare == s->spare_cap) {
		s->spare_cap = 2 * s->spare_cap + 4;
		s->spare = xreallocarray(s->spare, s->spare_cap,
		    sizeof(*s->spare));
	}
	s->spare[s->nspare++] = v->id;
	RB_REMOVE(value_tree, &s->tree, v);
	free(v);
}

void
view_ids_add(struct view_ids *ids, struct inst *i)
{
	i->row_id = hold(ids, ID_ROW, i);
	i->addr_id = hold(ids, ID_ADDR, i);
	i->target_id = hold(ids, ID_TARGET, i);
	i->srv_id = hold(ids, ID_SRV, i);
	i->node_id = hold(ids, ID_NODE, i);
	if (i->health != VIEW_CRITICAL)
		(void)hold(ids, ID_WEIGHT, i);
}

void
view_ids_remove(struct view_ids *ids, const struct inst *i)
{
	for (enum id_kind kind = ID_ROW; kind < ID_MAX; kind++)
		if (kind != ID_WEIGHT || i->health != VIEW_CRITICAL)
			release(ids, kind, i);
}

bool
view_ids_find(struct view_ids *ids, const char *node, const char *service_id,
    uint32_t *row_id)
{
	const struct value	*v;

	write_row_key(&ids->key, str_or(node, ""), str_or(service_id, ""));
	if ((v = find(ids, ID_ROW)) == NULL)
		return false;
	*row_id = v->id;
	return true;
}

static size_t
in_use(const struct id_space *s)
{
	return s->next - s->nspare;
}

size_t
view_ids_rows(const struct view_ids *ids)
{
	return in_use(&ids->space[ID_ROW]);
}

bool
view_ids_weighted(const struct view_ids *ids)
{
	return in_use(&ids->space[ID_WEIGHT]) > 1;
}

struct view_ids *
view_ids_new(void)
{
	struct view_ids	*ids = xcalloc(1, sizeof(*ids));

	for (size_t k = 0; k < ID_MAX; k++)
		RB_INIT(&ids->space[k].tree);
	wb_init(&ids->key, 0);
	return ids;
}

static void
free_values(struct value *v)
{
	if (v == NULL)
		return;
	free_values(RB_LEFT(v, entry));
	free_values(RB_RIGHT(v, entry));
	free(v);
}

void
view_ids_free(struct view_ids *ids)
{
	if (ids == NULL)
		return;
	for (size_t k = 0; k < ID_MAX; k++) {
		free_values(RB_ROOT(&ids->space[k].tree));
		free(ids->space[k].spare);
	}
	wb_free(&ids->key);
	free(ids);
}
