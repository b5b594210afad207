/*
 * The rows of a mirror, and the responses that are made of them.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/mirror/mirror.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/filter/filter.h"
#include "common/model/instance_match.h"
#include "common/subscribe/subscribe.h"

struct mirror_row {
	RB_ENTRY(mirror_row)	 entry;
	const char		*node, *id;	/* stored after the encoding */
	uint64_t		 digest;
	uint64_t		 tags;		/* a bit for each slot */
	size_t			 size;		/* of this allocation */
	size_t			 len;
	uint8_t			 encoded[];
};

/* What the updates of one event have done. */
struct change {
	struct mirror	*mirror;
	uint64_t	 tags;		/* slots of the old and new rows */
};

/* This is the order of the store, and therefore of a server's response. */
static int
row_cmp(const struct mirror_row *a, const struct mirror_row *b)
{
	int	c = strcasecmp(a->node, b->node);

	return c != 0 ? c : strcasecmp(a->id, b->id);
}

RB_GENERATE_INTERNAL(mirror_rows, mirror_row, entry, row_cmp,
    __attribute__((unused)) static)

/* ---- tags ---- */

static uint64_t
tag_bit(const char *tag)
{
	uint64_t	hash = 0;

	for (const char *p = str_or(tag, ""); *p != '\0'; p++)
		hash = hash * 31 + (uint64_t)tolower((unsigned char)*p);
	return (uint64_t)1 << hash % MIRROR_TAG_SLOTS;
}

static uint64_t
tag_bits(const struct strs *tags)
{
	uint64_t	bits = 0;

	for (size_t i = 0; i < tags->n; i++)
		bits |= tag_bit(tags->item[i]);
	return bits;
}

/* Returns the bits that every instance in the result has. */
static uint64_t
required_bits(const struct service_request *req)
{
	if (!req->tag_filter)
		return 0;
	return str_empty(req->service_tag) ? tag_bits(&req->service_tags) :
	    tag_bit(req->service_tag);
}

/* ---- rows ---- */

static struct mirror_row *
row_new(const struct row_update *u, const struct check_service_node *decoded)
{
	const char		*node = str_or(decoded->node.node, "");
	const char		*id = str_or(decoded->service.id, "");
	size_t			 node_size = strlen(node) + 1;
	size_t			 id_size = strlen(id) + 1, size;
	struct mirror_row	*row;

	size = sizeof(*row) + u->row_len + node_size + id_size;
	row = xmalloc(size);
	memcpy(row->encoded, u->row, u->row_len);
	row->node = memcpy(row->encoded + u->row_len, node, node_size);
	row->id = memcpy(row->encoded + u->row_len + node_size, id, id_size);
	row->digest = u->digest;
	row->tags = tag_bits(&decoded->service.tags);
	row->size = size;
	row->len = u->row_len;
	return row;
}

static void
row_insert(struct mirror *m, struct mirror_row *row)
{
	RB_INSERT(mirror_rows, &m->rows, row);
	m->nrows++;
	m->bytes += row->size;
	m->digest += row->digest;
}

static void
row_remove(struct mirror *m, struct mirror_row *row)
{
	RB_REMOVE(mirror_rows, &m->rows, row);
	m->nrows--;
	m->bytes -= row->size;
	m->digest -= row->digest;
	free(row);
}

void
mirror_clear(struct mirror *m)
{
	struct mirror_row	*row, *next;

	RB_FOREACH_SAFE(row, mirror_rows, &m->rows, next)
		row_remove(m, row);
	memset(m, 0, sizeof(*m));
}

void
mirror_pause(struct mirror *m)
{
	m->live = false;
	if (m->index == 0)
		mirror_clear(m);
}

/* ---- events ---- */

static bool
apply_update(const struct row_update *u, void *arg)
{
	struct change			*ch = arg;
	struct mirror			*m = ch->mirror;
	struct check_service_node	 decoded;
	struct mirror_row		*row, *old;

	if (u->row == NULL) {
		m->permissions = u->summary.permissions;
		return true;
	}
	/* A stream that resumes has no rows before its snapshot ends. */
	if ((!m->live && m->index != 0) ||
	    schema_decode_all(&check_service_node_schema, u->row, u->row_len,
	    &decoded, NULL) == -1)
		return false;
	row = row_new(u, &decoded);
	schema_clear(&check_service_node_schema, &decoded);
	ch->tags |= row->tags;
	if ((old = RB_FIND(mirror_rows, &m->rows, row)) != NULL) {
		ch->tags |= old->tags;
		row_remove(m, old);
	}
	if (u->op == UPDATE_REGISTER)
		row_insert(m, row);
	else
		free(row);
	return true;
}

static void
advance(struct mirror *m, uint64_t index, uint64_t tags)
{
	m->index = index;
	for (size_t i = 0; i < MIRROR_TAG_SLOTS; i++)
		if ((tags >> i & 1) != 0)
			m->tag_change[i] = index;
}

/* Takes an event whose updates are applied.  False: it is out of order. */
static bool
end_event(struct mirror *m, const struct subscribe_event *e, uint64_t tags)
{
	if (m->live) {
		if (e->new_snapshot || e->end_of_snapshot ||
		    e->index <= m->index)
			return false;
		advance(m, e->index, tags);
	} else if (e->new_snapshot)
		mirror_clear(m);
	else if (e->end_of_snapshot) {
		if (e->index == 0 || (m->index != 0 && m->index != e->index))
			return false;
		advance(m, e->index, m->index == 0 ? UINT64_MAX : 0);
		m->live = true;
	}
	return true;
}

int
mirror_apply(struct mirror *m, const uint8_t *p, size_t n)
{
	struct change		ch = { .mirror = m };
	struct subscribe_event	e;

	if (subscribe_event_decode(p, n, &e, apply_update, &ch) == 0 &&
	    end_event(m, &e, ch.tags))
		return 0;
	mirror_clear(m);
	return -1;
}

/* ---- queries ---- */

/* As on a server, a change wakes only the queries whose tags it concerns. */
bool
mirror_has_news(const struct mirror *m, const struct service_request *req)
{
	uint64_t	bits = required_bits(req);

	for (size_t i = 0; i < MIRROR_TAG_SLOTS; i++)
		if ((bits >> i & 1) != 0 &&
		    m->tag_change[i] <= req->min_query_index)
			return false;
	return m->index > req->min_query_index;
}

static bool
row_matches(const struct mirror_row *row, const struct service_request *req,
    const struct filter *filter)
{
	struct check_service_node	decoded;
	bool				match;

	if (!req->tag_filter && req->node_meta_filters.n == 0 && filter == NULL)
		return true;
	if (schema_decode_all(&check_service_node_schema, row->encoded,
	    row->len, &decoded, NULL) == -1)
		return false;
	match = tags_match(&decoded.service.tags, req) &&
	    node_meta_matches(&decoded.node, &req->node_meta_filters) &&
	    (filter == NULL || filter_match(filter, &decoded));
	schema_clear(&check_service_node_schema, &decoded);
	return match;
}

/* Writes an indexed_check_service_nodes, up to its n rows. */
static void
put_head(struct wbuf *w, uint64_t index, const struct query_meta *meta,
    size_t n)
{
	mp_map(w, 4 + (size_t)meta->filtered);
	if (meta->filtered) {
		mp_str(w, FILTERED_KEY);
		mp_bool(w, true);
	}
	mp_str(w, "Index");
	mp_uint(w, index);
	mp_str(w, "KnownLeader");
	mp_bool(w, meta->known_leader);
	mp_str(w, "LastContact");
	mp_int(w, meta->last_contact);
	mp_str(w, "Nodes");
	mp_array(w, n);
}

int
mirror_respond(const struct mirror *m, const struct service_request *req,
    const struct filter *filter, const struct query_meta *meta, struct wbuf *w)
{
	struct mirror_rows	 rows = m->rows;
	struct mirror_row	*row, **found;
	uint64_t		 bits = required_bits(req);
	size_t			 n = 0, len = 0;

	if (filter != NULL && !filter_begin(filter, m->nrows, FILTER_WORK_MAX))
		return -1;
	found = xcalloc(m->nrows + 1, sizeof(struct mirror_row *));
	RB_FOREACH(row, mirror_rows, &rows) {
		if ((row->tags & bits) != bits ||
		    !row_matches(row, req, filter))
			continue;
		found[n++] = row;
		len += row->len;
	}
	put_head(w, m->index, meta, n);
	(void)wb_grow(w, len);
	for (size_t i = 0; i < n; i++)
		wb_bytes(w, found[i]->encoded, found[i]->len);
	free(found);
	return w->err || (filter != NULL && filter_ran_out(filter)) ? -1 : 0;
}
