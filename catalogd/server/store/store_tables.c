/*
 * The list of the store's tables, which freeing, saving and restoring a store
 * all follow.
 */
#include "catalogd/server/store/store_config_i.h"
#include "catalogd/server/store/store_shared.h"
#include "catalogd/server/store/store_snapshot.h"
#include "catalogd/server/store/store_virtual_i.h"
#include "common/base/util.h"

static void
catalog_clear(struct store *s)
{
	struct changes	ch = { 0 };

	use_detach(s->external_use);
	while (!RB_EMPTY(&s->nodes)) {
		node_remove(s, s->applied, RB_MIN(node_tree, &s->nodes), &ch);
		changes_clear(&ch);
	}
}

static void
sessions_clear(struct store *s)
{
	struct changes	ch = { 0 };

	while (!RB_EMPTY(&s->sessions))
		session_end(s, s->applied, RB_ROOT(&s->sessions), &ch);
	changes_clear(&ch);
}

static void
queries_clear(struct store *s)
{
	struct changes	ch = { 0 };

	use_detach(s->query_use);
	while (!RB_EMPTY(&s->queries))
		query_remove(s, s->applied, RB_ROOT(&s->queries), &ch);
	changes_clear(&ch);
}

static void
autopilot_clear(struct store *s)
{
	schema_clear(&autopilot_config_schema, &s->autopilot);
}

static void
kept_clear_all(struct store *s)
{
	kept_clear(&s->kept);
	kept_clear(&s->leading);
	kept_clear(&s->trailing);
}

const struct store_table store_tables[] = {
	{ virtual_clear, virtual_dump, NULL, NULL, NULL },
	{ catalog_clear, catalog_dump, NULL, NULL, NULL },
	{ sessions_clear, sessions_dump, session_link, NULL, NULL },
	{ acl_clear, acl_dump, NULL, NULL, NULL },
	{ kv_clear, kv_dump, tombs_sort, NULL, NULL },
	{ queries_clear, queries_dump, NULL, NULL, NULL },
	{ autopilot_clear, autopilot_dump, NULL, NULL, NULL },
	{ kept_clear_all, kept_dump, NULL, NULL, NULL },
	{ config_clear, config_dump, intentions_restored, NULL, NULL },
	{ NULL, indexes_dump, NULL, NULL, NULL },
	{ security_clear, security_dump, NULL, SECURITY_RECORD,
	    security_restore },
	{ key_history_clear, key_history_dump, key_history_restored,
	    KEY_HISTORY_RECORD, key_history_restore },
	{ NULL, shared_dump, NULL, SHARED_RECORD, shared_restore },
};
const size_t store_ntables = NELEM(store_tables);
