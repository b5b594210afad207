/*
 * The replacement of a closed cluster's keys; see rekey.h.
 */
#include <stdlib.h>

#include "catalogd/server/acl/validate.h"
#include "catalogd/server/ca/cluster_ca.h"
#include "catalogd/server/ca/rekey.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store_security.h"
#include "common/base/util.h"
#include "common/pki/secure_phase.h"
#include "common/types/names.h"
#include "common/types/phase.h"

/* The name of the row in SECURITY_CLUSTER. */
#define ROW_REKEY	"rekey"

/*
 * Root is the ID of the exposed root, or empty if that is kept.  It stays after
 * the rotation, because restoring an old backup makes that root active again.
 */
#define REKEY_ROW(F, T)							\
	F(T, UINT, , order, "Order", 0, NULL)				\
	F(T, STR, , root, "Root", 0, NULL)				\
	F(T, BOOL, , gossip_done, "GossipDone", 0, NULL)
SCHEMA_DECLARE(rekey_row, REKEY_ROW)
SCHEMA_DEFINE(rekey_row, REKEY_ROW)

/* Returns the index of this order's row, or 0.  The caller clears the row. */
static uint64_t
read_row(const struct server *srv, uint64_t order, struct rekey_row *row)
{
	uint64_t index = store_security_get(srv->store, SECURITY_CLUSTER,
	    ROW_REKEY, &rekey_row_schema, row);

	return row->order == order ? index : 0;
}

static bool
root_is_exposed(const struct server *srv, const struct rekey_row *row)
{
	char	*id = ca_generated_root(srv);
	bool	 exposed = id != NULL && str_equal(id, row->root);

	free(id);
	return exposed;
}

struct absence_search {
	const struct server	*srv;
	bool			 found;
};

static bool
note_absence(const struct node *n, void *arg)
{
	struct absence_search	*search = arg;

	search->found = member_find(search->srv, n->node) == NULL &&
	    store_check(search->srv->store, n->node, SERF_HEALTH) != NULL;
	return !search->found;
}

/* After a restart, only the catalog knows the agents until gossip has joined. */
static bool
lists_all_agents(const struct server *srv)
{
	struct absence_search	search = { srv, false };

	store_each_node(srv->store, note_absence, &search);
	return srv->members_known && !search.found;
}

/*
 * A node that is down would be locked out, and one in an earlier phase would
 * show the new gossip key to callers without a token.
 */
static bool
all_nodes_closed(const struct server *srv, uint64_t order)
{
	struct member_row *row;

	RB_FOREACH(row, member_tree,
	    (struct member_tree *)(uintptr_t)&srv->members) {
		if (row->m.status == MEMBER_LEFT)
			continue;
		if (row->m.status != MEMBER_ALIVE || strtoull(membership_tag(
		    &row->m, TAG_SECURE), NULL, 10) != order)
			return false;
	}
	return lists_all_agents(srv);
}

void
rekey_request(const struct server *srv, uint64_t order,
    struct security_change *c)
{
	struct rekey_row row = { .order = order };

	/* Both keys belong to the primary datacenter. */
	if (!acl_primary(srv))
		return;
	row.root = ca_generated_root(srv);
	security_change_add(c, SECURITY_CLUSTER, ROW_REKEY, &rekey_row_schema,
	    &row);
	free(row.root);
}

struct rekey_work
rekey_due(const struct server *srv, uint64_t order)
{
	struct rekey_work	work = { 0 };
	struct rekey_row	row;

	if (read_row(srv, order, &row) != 0) {
		bool exposed = root_is_exposed(srv, &row);

		work.pending = exposed || !row.gossip_done;
		if (work.pending && all_nodes_closed(srv, order)) {
			work.gossip = !row.gossip_done;
			work.root = exposed && ca_hosts_are_current(srv);
		}
	}
	schema_clear(&rekey_row_schema, &row);
	return work;
}

void
rekey_record_gossip(struct server *srv, uint64_t order)
{
	struct security_change	 c = { 0 };
	struct rekey_row	 row;
	uint64_t		 index = read_row(srv, order, &row);

	if (index != 0 && !row.gossip_done && server_established(srv)) {
		struct security_op	*op;
		struct wbuf		 w;

		row.gossip_done = true;
		op = security_change_add(&c, SECURITY_CLUSTER, ROW_REKEY,
		    &rekey_row_schema, &row);
		op->cas = true;
		op->row.index = index;
		wb_init(&w, 0);
		store_entry_security(&w, &c);
		server_propose(srv, &w);
		wb_free(&w);
	}
	schema_clear(&security_change_schema, &c);
	schema_clear(&rekey_row_schema, &row);
}

void
rekey_describe(const struct server *srv, struct phase_status *status)
{
	struct rekey_row row;

	if (read_row(srv, status->order, &row) != 0) {
		str_set(&status->gossip_key,
		    row.gossip_done ? REKEY_REPLACED : REKEY_PENDING);
		if (!str_empty(row.root))
			str_set(&status->root, root_is_exposed(srv, &row) ?
			    REKEY_PENDING : REKEY_REPLACED);
	}
	schema_clear(&rekey_row_schema, &row);
}
