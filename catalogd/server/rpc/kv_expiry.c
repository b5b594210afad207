/*
 * The expiry of keys that have a TTL.  It is an ordinary check-and-set delete,
 * so a write that reaches the log first keeps the key.
 */
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/expiry.h"
#include "catalogd/server/rpc/key_history.h"
#include "common/types/key_history.h"

static uint64_t
key_ttl_ms(const struct store *store, const char *key)
{
	const struct dir_entry	*e = store_key(store, key);

	return e != NULL ? expiry_ms(e->ttl) : 0;
}

static void
key_expire(struct server *srv, const char *key, struct wbuf *entry)
{
	const struct dir_entry	*e = store_key(srv->store, key);
	struct kvs_request	 req = {
		.datacenter = srv->agent.datacenter,
		.op = (char *)(uintptr_t)"delete-cas",
		.entry = { .key = e->key, .modify_index = e->modify_index }
	};

	req.cause.by = xstrdup(AUTHOR_KEY_TTL);
	key_history_stamp(srv, &req.cause, NULL);
	store_entry_kv(entry, &req);
	schema_clear(&cause_schema, &req.cause);
}

static bool
start_key(const struct dir_entry *e, void *srv)
{
	if (e->ttl > 0)
		(void)expiry_restart(srv, &key_expiry, e->key);
	return true;
}

static void
start_keys(struct server *srv)
{
	store_each_key(srv->store, "", start_key, srv);
}

const struct expiry_kind key_expiry = {
	key_ttl_ms, key_expire, start_keys, WATCH_KEY
};
