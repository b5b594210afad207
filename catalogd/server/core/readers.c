/*
 * The table of readers.  It has a row for each token, host, method and name.
 * The keys of one top-level folder share a row, whose name shrinks to the
 * deepest folder that has them all.
 *
 * Every read passes here, so the table is a set-associative hash table of fixed
 * size.  A new reader replaces the lowest row of its set and inherits its rank,
 * as in the Space-Saving algorithm.  A steady reader therefore keeps its row
 * among any number of occasional ones.
 */
#include "catalogd/server/core/readers.h"

#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/call.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "common/base/mix.h"
#include "common/base/siphash.h"
#include "common/base/utf8.h"
#include "common/privsep/method.h"
#include "common/types/activity.h"
#include "common/types/chain.h"

#define MINUTES		10
#define MINUTE_MS	60000
#define SETS		32
#define WAYS		8	/* rows in a set */
#define NAME_MAX_LEN	127	/* A longer name counts as a prefix. */
#define ACCESSOR_LEN	36
#define LISTED_MAX	20

struct tally {
	uint64_t	 reads, bytes;
};

struct reader {
	uint64_t	 hash;
	uint64_t	 rank;		/* 0 in a free row */
	const char	*method;
	enum acl_resource resource;
	bool		 is_prefix, is_admin;
	char		 name[NAME_MAX_LEN + 1];
	char		 address[INET6_ADDRSTRLEN];
	char		 accessor[ACCESSOR_LEN + 1];
	struct tally	 total, minute[MINUTES];
};

struct readers {
	struct reader	 row[SETS * WAYS];
	uint64_t	 minute;	/* that is being counted */
};

/* ---- the name of a request ---- */

static const struct {
	const struct schema	*request;
	size_t			 offset;
	enum acl_resource	 resource;
} named_requests[] = {
	{ &key_request_schema, offsetof(struct key_request, key), ACL_KEY },
	{ &service_request_schema,
	    offsetof(struct service_request, service_name), ACL_SERVICE },
	{ &key_list_request_schema, offsetof(struct key_list_request, prefix),
	    ACL_KEY },
	{ &node_request_schema, offsetof(struct node_request, node), ACL_NODE },
	{ &query_execute_request_schema,
	    offsetof(struct query_execute_request, query), ACL_QUERY },
	{ &chain_request_schema, offsetof(struct chain_request, name),
	    ACL_SERVICE }
};

/* Returns the borrowed name, or NULL.  A transaction has its first key's. */
static const char *
name_of(const struct server_call *c, enum acl_resource *resource)
{
	const struct txn_read_request	*txn = c->req;

	for (size_t i = 0; i < NELEM(named_requests); i++)
		if (named_requests[i].request == c->schema) {
			*resource = named_requests[i].resource;
			return *(char *const *)(const void *)
			    ((const char *)c->req + named_requests[i].offset);
		}
	*resource = ACL_KEY;
	return c->schema == &txn_read_request_schema && txn->ops.n > 0 &&
	    txn->ops.item[0].kv != NULL ? txn->ops.item[0].kv->entry.key : NULL;
}

static bool
is_counted(const struct server_call *c)
{
	return c->method->read && !c->relayed;
}

void
readers_note_name(struct server_call *c)
{
	struct read_note	*note = &c->note;
	const char		*name;
	size_t			 len;

	if (!is_counted(c) || note->name != NULL)
		return;
	name = name_of(c, &note->resource);
	/* The ID of a prepared query can be its secret. */
	if (str_empty(name) ||
	    (note->resource == ACL_QUERY && uuid_valid(name)))
		return;
	len = strnlen(name, NAME_MAX_LEN);
	note->is_prefix = name[len] != '\0' ||
	    c->method->id == METHOD_kvs_list ||
	    c->method->id == METHOD_kvs_list_keys ||
	    c->method->id == METHOD_key_history_list;
	note->name = xstrndup(name, name[len] == '\0' ? len :
	    utf8_good(name, len));
}

/* ---- counting ---- */

static uint64_t
cost(struct tally t)
{
	return t.bytes + t.reads * READ_COST_BYTES;
}

/* Drops the counts of that minute, and the rank that the row has inherited. */
static void
expire(struct reader *r, size_t minute)
{
	if (r->rank == 0)
		return;
	r->total.reads -= r->minute[minute].reads;
	r->total.bytes -= r->minute[minute].bytes;
	r->minute[minute] = (struct tally){ 0 };
	r->rank = cost(r->total);
}

/* Returns the table without the counts that have become too old. */
static struct readers *
current_table(struct server *srv)
{
	uint64_t	 now = ev_now(srv->ev) / MINUTE_MS;
	struct readers	*t;

	if (srv->readers == NULL)
		srv->readers = xcalloc(1, sizeof(*srv->readers));
	t = srv->readers;
	if (now - t->minute > MINUTES)
		t->minute = now - MINUTES;
	while (t->minute < now) {
		t->minute++;
		for (size_t i = 0; i < NELEM(t->row); i++)
			expire(&t->row[i], t->minute % MINUTES);
	}
	return t;
}

static const char *
secret_of(const struct server_call *c)
{
	return c->admin ? "" : str_or(c->head.token, "");
}

/* The hash stands for the whole identity, so the table needs no secret. */
static uint64_t
identity_of(const struct server_call *c, const char *name)
{
	const char	*secret = secret_of(c), *address = c->note.address;
	const char	*slash = c->note.resource == ACL_KEY ?
			    strchr(name, '/') : NULL;
	uint64_t	 hash = (uint64_t)c->method->id * 2 + c->admin;

	hash = mix_bits(hash ^ siphash_private(name, slash != NULL ?
	    (size_t)(slash + 1 - name) : strlen(name)));
	hash = mix_bits(hash ^ siphash_private(address, strlen(address)));
	return hash ^ siphash_private(secret, strlen(secret));
}

/* A forwarded call has no ACL, and a prepared query can bring its own. */
static const char *
accessor_of(const struct server_call *c)
{
	const struct acl_token	*token;

	if (c->srv->rights == NULL || !rights_enabled(c->srv->rights) ||
	    c->method->right == METHOD_ANYBODY || c->admin)
		return NULL;
	if (c->acl != NULL && c->how->secret == NULL)
		return acl_accessor(c->acl);
	if (str_empty(secret_of(c)))
		return ACL_TOKEN_ANONYMOUS;
	token = store_acl_token(c->srv->store, secret_of(c));
	return token != NULL ? token->accessor : NULL;
}

/* Shortens the row's name to the deepest folder that also contains this one. */
static void
widen(struct reader *r, const char *name)
{
	size_t	i, folder = 0;

	for (i = 0; name[i] != '\0' && name[i] == r->name[i]; i++)
		if (name[i] == '/')
			folder = i + 1;
	if (name[i] == r->name[i])
		return;
	r->name[folder] = '\0';
	r->is_prefix = true;
}

static struct reader *
row_for(struct readers *t, const struct server_call *c)
{
	const char	*name = str_or(c->note.name, "");
	uint64_t	 hash = identity_of(c, name);
	struct reader	*set = &t->row[hash % SETS * WAYS], *lowest = set;

	for (struct reader *r = set; r < set + WAYS; r++) {
		if (r->hash == hash && r->rank > 0) {
			widen(r, name);
			return r;
		}
		if (r->rank < lowest->rank)
			lowest = r;
	}
	*lowest = (struct reader){ .hash = hash, .rank = lowest->rank,
	    .method = c->method->name, .resource = c->note.resource,
	    .is_admin = c->admin };
	strlcpy(lowest->name, name, sizeof(lowest->name));
	strlcpy(lowest->address, c->note.address, sizeof(lowest->address));
	strlcpy(lowest->accessor, str_or(accessor_of(c), ""),
	    sizeof(lowest->accessor));
	return lowest;
}

void
readers_count(const struct server_call *c, size_t bytes)
{
	struct readers	*t;
	struct reader	*r;

	if (!is_counted(c))
		return;
	t = current_table(c->srv);
	r = row_for(t, c);
	r->is_prefix |= c->note.is_prefix;
	r->minute[t->minute % MINUTES].reads++;
	r->minute[t->minute % MINUTES].bytes += bytes;
	r->total.reads++;
	r->total.bytes += bytes;
	r->rank += cost((struct tally){ 1, bytes });
}

/* ---- the list ---- */

/* Returns the name of the only live member at that address, or NULL. */
static const char *
node_at(struct server *srv, const char *address)
{
	struct member_row	*row;
	const char		*node = NULL;

	if (*address == '\0')
		return srv->agent.node_name;
	RB_FOREACH(row, member_tree, &srv->members) {
		if (row->m.status != MEMBER_ALIVE ||
		    !str_equal(row->m.addr, address))
			continue;
		if (node != NULL)
			return NULL;
		node = row->m.name;
	}
	return node;
}

static bool
may_read(const struct acl *acl, enum acl_resource resource, const char *name,
    bool is_prefix)
{
	return acl == NULL || (is_prefix ?
	    acl_reads_prefix(acl, resource, name) :
	    acl_allows(acl, resource, MAY_READ, name));
}

static void
describe(struct server *srv, const struct acl *acl, const struct reader *r,
    struct reader_row *row)
{
	const char	*node = node_at(srv, r->address);

	*row = (struct reader_row){ .method = xstrdup(r->method),
	    .reads = r->total.reads, .bytes = r->total.bytes };
	row->name_hidden = r->name[0] != '\0' &&
	    !may_read(acl, r->resource, r->name, r->is_prefix);
	if (!row->name_hidden)
		row->name = xstrdup(r->name);
	/* A bare address may be that of any node. */
	row->host_hidden = !may_read(acl, ACL_NODE, str_or(node, ""),
	    node == NULL);
	if (!row->host_hidden)
		row->host = xstrdup(str_or(node, r->address));
	if (r->is_admin)
		row->by = xstrdup("a local administrator");
	else if (r->accessor[0] != '\0')
		xasprintf(&row->by, "token %s", r->accessor);
	row->by_detail = history_author_detail(srv, acl, row->by);
}

static int
larger_first(const void *a, const void *b)
{
	uint64_t	x = cost((*(const struct reader *const *)a)->total);
	uint64_t	y = cost((*(const struct reader *const *)b)->total);

	return (x < y) - (x > y);
}

void
readers_largest(struct server *srv, const struct acl *acl,
    struct reader_list *list)
{
	const struct readers	*t = current_table(srv);
	const struct reader	*sorted[NELEM(t->row)];

	for (size_t i = 0; i < NELEM(sorted); i++)
		sorted[i] = &t->row[i];
	qsort(sorted, NELEM(sorted), sizeof(const struct reader *),
	    larger_first);
	for (size_t i = 0; i < LISTED_MAX && sorted[i]->total.reads > 0; i++)
		describe(srv, acl, sorted[i], VEC_ADD(&list->rows));
}

void
readers_free(struct server *srv)
{
	free(srv->readers);
}
