/*
 * What servers keep, as a pure function of a log: the catalog, keys, sessions,
 * prepared queries and what belongs to them, with the index of the last change
 * of each thing that can be watched.  No clock, no random numbers, no I/O: two
 * stores that were fed the same entries are equal.
 *
 * Only store_apply() writes.  Reading hands out rows that belong to the store
 * and are valid until the next store_apply().
 */
#ifndef CATALOGD_STORE_H
#define CATALOGD_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/types/acl.h"
#include "common/types/connect.h"
#include "common/types/msg.h"
#include "common/types/kv_session.h"
#include "common/base/buf.h"

struct store;

/* The first byte of a log entry. */
enum store_entry {
#define ENTRY_ROW(name, type, since, flags) ENTRY_##name = (type),
#include "catalogd/server/store/entry.def"
};

/* The things that a blocking call can wait for. */
enum watch_kind {
	WATCH_NODES,		/* any node row */
	WATCH_SERVICES,		/* any service row */
	WATCH_CHECKS,		/* any check row */
	WATCH_COORDINATES,	/* any coordinate */
	WATCH_NODE,		/* a node's row or one of its services */
	WATCH_NODE_CHECKS,	/* a check of a node */
	WATCH_NODE_COORDINATES,	/* a coordinate of a node */
	WATCH_NODE_ID,		/* a node whose ID begins so: NODE_ID_SHORT or
				   NODE_ID_LONG characters */
	WATCH_SERVICE_NAMES,	/* the list of service names */
	WATCH_SERVICE,		/* an instance of a service, its node, checks */
	WATCH_SERVICE_CHECKS,	/* a check of a service's instances */
	WATCH_INSTANCES,	/* an instance of a service, or its node */
	WATCH_STATE,		/* a check that has this status, or had it */
	/* These three have the name of a term; see store_term.h. */
	WATCH_TERM_ROWS,	/* a row that has or had it, or its node */
	WATCH_TERM_SERVICES,	/* an instance on a node that has it */
	WATCH_TERM_HEALTH,	/* a check on a node that has it; an instance
				   that has or had it, its node or checks */
	WATCH_SESSIONS,		/* any session */
	WATCH_SESSION,		/* one of them, by id */
	WATCH_NODE_SESSIONS,	/* those of a node */
	WATCH_QUERIES,		/* any prepared query */
	WATCH_QUERY,		/* one of them, by id */
	WATCH_ACL_TOKENS,	/* a row of these tables by its accessor, ID or
				   name; "": any row */
	WATCH_ACL_POLICIES,
	WATCH_ACL_ROLES,
	WATCH_ACL_BINDING_RULES,
	WATCH_ACL_AUTH_METHODS,
	WATCH_PERMISSIONS,	/* what a token, policy or role grants, by its
				   accessor or ID */
	WATCH_CA_ROOTS,
	WATCH_CONFIG_KIND,	/* any configuration entry of a kind; "": all */
	WATCH_CONFIG_NAME,	/* an entry of that name, except intentions */
	WATCH_INTENTIONS_TO,	/* the intentions with that destination */
	WATCH_INTENTIONS_FROM,	/* an entry that has or had that source */
	WATCH_VIRTUAL,		/* any virtual address */
	WATCH_HISTORY,		/* any row of it */
	WATCH_SECURITY,		/* any row of the security table */
	WATCH_LEASE,		/* a lease, by store_lease_name() */
	WATCH_SHARED,		/* a check of a shared instance, by its ID */
	/* Names of these are keys, in which case matters. */
	WATCH_KEY,		/* a key */
	WATCH_PREFIX		/* any key that begins so; as a change: all of
				   them went away together */
};

#define NODE_ID_SHORT	2
#define NODE_ID_LONG	8

/* What an entry changed.  name is "" for the whole tables. */
struct change {
	enum watch_kind	 kind;
	char		*name;
};
/* A name that DNS answers for has appeared or vanished. */
struct name_change {
	enum view_kind	 kind;
	char		*name;
	bool		 exists;
};
/*
 * A session that ended held this key.  The leader gives nobody the lock before
 * the delay has passed on its clock.
 */
struct lock_delay {
	char	*key;
	int64_t	 ns;
};
/*
 * A row that the store lends: a node, an instance or a check with its node, or
 * a key.  The other members are NULL.
 */
struct row_ref {
	const struct node		*node;
	const struct node_service	*service;
	const struct health_check	*check;
	const struct dir_entry		*key;
	const char			*prefix;	/* of deleted keys */
};
struct changes {
	struct change		*item;
	size_t			 n, cap;
	struct name_change	*name;
	size_t			 nnames, names_cap;
	struct lock_delay	*delay;
	size_t			 ndelays, delays_cap;
	struct strs		 acl;		/* "role a (ID): deleted" */
	struct session_vec	 ended;		/* see session_checks_fail() */
	struct strs		 unsettled;	/* see nodes_settle() */
	bool			 tombstones;	/* new ones: reap them later */
	bool			 unwatched;	/* terms need not be reported */
	const void		*last_instance;	/* whose terms were reported */
	/*
	 * Optional, and set by the caller.  Runs for each row that the entry
	 * may change, while the store is still inconsistent.  A row whose names
	 * or lists can change is reported both before and after.
	 */
	void			(*touched)(const struct row_ref *, void *arg);
	void			*touched_arg;
};
void changes_clear(struct changes *);	/* frees, then zeroes */
/* Hashes a name without regard to case. */
uint64_t store_hash_name(uint64_t seed, const char *);

/*
 * The outcome of one entry.  error: NULL when it was carried out, else the text
 * for the caller.  body: the answer of methods that have one, else empty.
 * refused: nothing was changed, and the body says why instead of error.
 */
struct store_answer {
	char		*error;
	struct wbuf	 body;
	bool		 refused;
	bool		 malformed;	/* the entry could not be decoded */
};
void store_answer_clear(struct store_answer *);

struct store *store_new(void);
void store_free(struct store *);
/*
 * Carries out one entry, wholly or not at all.  Entries at or below the index
 * that was applied last are skipped (a replay may start early).
 */
void store_apply(struct store *, uint64_t index, const uint8_t *entry,
    size_t len, struct store_answer *, struct changes *);
bool store_is_acl_entry(uint8_t type);
/* Returns true if Consul's log has such entries, and the store applies them. */
bool store_has_entry(uint8_t type);
/* Returns the feature level of a type of entry, or 0 if it is unknown. */
unsigned store_entry_since(uint8_t type);
/*
 * An entry of Consul's log that means nothing here, without its type: changes
 * what a snapshot of Consul had of it, and what store_dump() writes.  False: it
 * cannot be kept.
 */
bool store_keep_entry(struct store *, uint64_t index, uint8_t type,
    const uint8_t *, size_t);
uint64_t store_applied(const struct store *);
/*
 * Frees some of what was deleted.  True: there is more; it is to be called
 * again in a later turn, for a single entry can delete millions of keys.
 */
bool store_tidy(struct store *);

/* Encode an entry from a request that was checked. */
void store_entry_register(struct wbuf *, const struct register_request *);
void store_entry_deregister(struct wbuf *, const struct deregister_request *);
/* Returns true if the registration would create or change its node's row. */
bool store_register_writes_node(const struct store *,
    const struct register_request *);
/* Returns true if op is an operation that an ENTRY_KV can have. */
bool store_kv_op_known(const char *op);
/* Are all its numbers finite?  Others are refused, here and in the log. */
bool coordinate_finite(const struct coordinate *);
void store_entry_coordinates(struct wbuf *, const struct coordinate_update *,
    size_t n);
void store_entry_kv(struct wbuf *, const struct kvs_request *);
void store_entry_session(struct wbuf *, const struct session_request *);
void store_entry_tombstone(struct wbuf *, const struct tombstone_request *);
void store_entry_query(struct wbuf *, const struct query_request *);
void store_entry_txn(struct wbuf *, const struct txn_request *);
void store_entry_autopilot(struct wbuf *, const struct autopilot_request *);

/*
 * Writes the whole store as Consul's snapshot records, and reads them into an
 * empty store, as the state up to index.  -1 and a reason, which lives as long
 * as the store: the records do not check out.
 */
void store_dump(const struct store *, struct wbuf *);
int store_restore(struct store *, uint64_t index, const uint8_t *, size_t,
    const char **why);
/*
 * The same a few records at a time, also while they come: p and len are all bytes
 * that are there, from the first on.  some() reads about `most` of them.  1: it
 * could go on now; 0: it needs more bytes, or the end; -1 and why.  end() reads
 * what is left; only then is the store to be used.
 */
struct store_load;
struct store_load *store_load_new(struct store *);
int store_load_some(struct store_load *, const uint8_t *p, size_t len,
    size_t most, const char **why);
int store_load_end(struct store_load *, uint64_t index, const uint8_t *p,
    size_t len, const char **why);
void store_load_free(struct store_load *);	/* not the store */
/*
 * About how much memory the records so far took, and their bytes: a row costs
 * more than these, and short rows many times more.
 */
uint64_t store_load_cost(const struct store_load *, uint64_t *bytes);
/* The highest index of a row or table that was restored. */
uint64_t store_restored_index(const struct store *);
/*
 * The mark distinguishes the restores of a log.  It is the leader's index when
 * the last one began, or 0.  store_dump() omits it, so append it to a state with
 * store_dump_restore_mark().  Older versions keep the record without using it.
 */
#define RESTORE_MARK_IMPORT 1	/* none since the log began from a backup */
uint64_t store_restore_mark(const struct store *);
void store_dump_restore_mark(uint64_t mark, struct wbuf *);
/* What a restore could not use. */
struct store_unused {
	size_t	 kept;		/* records that are only written back */
	size_t	 peer_rows;	/* rows of peers, which are left out */
};
const struct store_unused *store_unused_records(const struct store *);

/* ---- reading ---- */

struct store_index {
	uint64_t nodes, services, checks, coordinates;
	uint64_t gone;		/* last time that a service vanished */
	uint64_t kvs, tombstones, sessions, queries;
	uint64_t acl_tokens, acl_policies, acl_roles, acl_binding_rules,
		 acl_auth_methods;
	uint64_t acl_bootstrap;	/* when it was done; 0: never */
};
const struct store_index *store_index(const struct store *);
/*
 * The index of a service's instances, by the rules of rpc.md 6.  One that is not
 * there has that of the last service that vanished.
 */
uint64_t store_service_index(const struct store *, const char *service);
size_t store_count_nodes(const struct store *);
size_t store_count_services(const struct store *);	/* instances */
size_t store_count_names(const struct store *);		/* of services */
size_t store_count_checks(const struct store *);
/* Returns how many rows all walks have visited, as a measure of their work. */
uint64_t store_count_visits(const struct store *);
/*
 * Makes all walks end early once they have visited n more rows.  The second
 * function removes the limit, and returns false if a walk was cut short.  The
 * store must not change in between.
 */
void store_limit_visits(struct store *, size_t n);
bool store_unlimit_visits(struct store *);
/* Counts the queries of a session, or returns 0 if it is unknown. */
size_t store_session_queries(const struct store *, const char *session);

/* Rows, or NULL.  Names compare without regard to case. */
const struct node *store_node(const struct store *, const char *node);
const struct node *store_node_with_id(const struct store *, const char *id);
const struct node_service *store_service(const struct store *,
    const char *node, const char *service_id);
const struct health_check *store_check(const struct store *,
    const char *node, const char *check_id);

/*
 * The coordinate that a node last sent for that segment (mostly ""), or NULL.
 */
const struct coordinate *store_coordinate(const struct store *,
    const char *node, const char *segment);

/* Walks in the order of keys.  A callback that returns false ends the walk. */
typedef bool store_node_fn(const struct node *, void *arg);
typedef bool store_name_fn(const char *, void *arg);
typedef bool store_service_fn(const struct node *, const struct node_service *,
    void *arg);
typedef bool store_check_fn(const struct node *, const struct health_check *,
    void *arg);
typedef bool store_coord_fn(const struct node *, const char *segment,
    const struct coordinate *, void *arg);
void store_each_node(const struct store *, store_node_fn *, void *arg);
/* The nodes whose ID begins with the prefix, in any case, ordered by ID. */
void store_each_node_id(const struct store *, const char *prefix,
    store_node_fn *, void *arg);
void store_each_name(const struct store *, store_name_fn *, void *arg);
/* All instances of a service; of a node; of everything (both NULL). */
void store_each_service(const struct store *, const char *node,
    const char *service, store_service_fn *, void *arg);
/* All checks of a node (NULL: of all nodes). */
void store_each_check(const struct store *, const char *node,
    store_check_fn *, void *arg);
/* The checks of a service's instances, by node and check id. */
void store_each_service_check(const struct store *, const char *service,
    store_check_fn *, void *arg);
/*
 * The checks that decide an instance's health: its node's, then its own.  Only of
 * one that the store lends.
 */
void store_each_instance_check(const struct node_service *, store_check_fn *,
    void *arg);
/*
 * Which entry changed last what those who ask for an instance are told: itself,
 * its node, or a check of either.  Only of one that the store lends.
 */
uint64_t store_instance_touched(const struct node_service *);
/* Returns the service of a stored instance as store_each_name() spells it. */
const char *store_instance_name(const struct node_service *);
/* All coordinates of a node (NULL: of all nodes). */
void store_each_coordinate(const struct store *, const char *node,
    store_coord_fn *, void *arg);

/* ---- keys ---- */

size_t store_count_keys(const struct store *);
const struct dir_entry *store_key(const struct store *, const char *key);
/*
 * The index of all keys, and of those that begin so.  What is not there has the
 * index of the last deletion: no write of other keys moves it, and whoever knew
 * a key before it was deleted sees that it is gone.
 */
uint64_t store_keys_index(const struct store *);
uint64_t store_prefix_index(const struct store *, const char *prefix);
/*
 * The prefix of reserved keys, which KV requests can neither read nor set.
 * Version 0.4 stores tickets there; see store_security.h.
 */
#define STORE_OWN_KEYS	"\001disco/"
/* Is it one, or as far as it goes the beginning of one? */
bool store_key_is_own(const char *key, size_t len);
typedef bool store_key_fn(const struct dir_entry *, void *arg);
typedef bool store_subkey_fn(const char *key, size_t len, void *arg);
void store_each_key(const struct store *, const char *prefix, store_key_fn *,
    void *arg);
/* Keys cut behind the first separator past the prefix, each once. */
void store_each_subkey(const struct store *, const char *prefix,
    const char *separator, store_subkey_fn *, void *arg);

/* ---- sessions ---- */

/*
 * NULL: the text is well-formed as an id, whether or not there is such a
 * session.  Else what is wrong with it, in Go's words.
 */
struct id_error { char text[80]; };
const char *store_id_error(const char *id, struct id_error *);
/* Returns true if the sessions with a certain name set the check's status. */
bool check_is_for_session(const struct health_check *);
const struct session *store_session(const struct store *, const char *id);
typedef bool store_session_fn(const struct session *, void *arg);
/* The sessions of a node (NULL: of all), by id. */
void store_each_session(const struct store *, const char *node,
    store_session_fn *, void *arg);

/* ---- prepared queries ---- */

const struct prepared_query *store_query(const struct store *, const char *id);
typedef bool store_query_fn(const struct prepared_query *, void *arg);
void store_each_query(const struct store *, store_query_fn *, void *arg);
/*
 * Calls fn for the id and the name by which a query can be asked for.  A
 * template has "prefix*" for a name.
 */
void query_each_name(const struct prepared_query *, void (*)(enum view_kind,
    const char *, void *), void *arg);
/*
 * Finds the query with that id or name, else the template whose name is the
 * longest prefix of it, and fills that in for an agent in that segment. 1:
 * found, for the caller to clear; 0: no such query; -1 and an error that the
 * caller frees.
 */
int store_query_resolve(const struct store *, const char *id_or_name,
    const char *segment, struct prepared_query *, char **error);

/* ---- access control ---- */

/*
 * An entry of one of the types ENTRY_ACL_, of that struct.  If it sets a single
 * row, the answer is that row as it is then; if it deletes one, the accessor of
 * a token, the name of a policy or role, or true.
 */
void store_entry_acl(struct wbuf *, enum store_entry, struct schema *,
    const void *);
/*
 * Rows, or NULL.  Secrets are looked up by their digest: how long it takes says
 * nothing about them.  Links are as they are now: of a policy that was renamed
 * they have the new name, and those of deleted ones are gone.
 */
const struct acl_token *store_acl_token(const struct store *,
    const char *secret);
const struct acl_token *store_acl_accessor(const struct store *,
    const char *accessor);
const struct acl_policy *store_acl_policy(const struct store *,
    const char *id);
const struct acl_policy *store_acl_policy_named(const struct store *,
    const char *name);
const struct acl_role *store_acl_role(const struct store *, const char *id);
const struct acl_role *store_acl_role_named(const struct store *,
    const char *name);
const struct acl_binding_rule *store_acl_binding_rule(const struct store *,
    const char *id);
const struct acl_auth_method *store_acl_auth_method(const struct store *,
    const char *name);
/*
 * Returns the index that a reset of the ACL bootstrap must name, or 0 if the
 * bootstrap is open.  A management token closes it, wherever it came from.
 * This is for the leader: applying an entry looks only at acl_bootstrap.
 */
uint64_t store_acl_reset_index(const struct store *);
/* Has it what tokens of before Consul 1.4 could not have? */
bool acl_token_is_new(const struct acl_token *);
/* In the order of Consul's lists. */
typedef bool store_acl_token_fn(const struct acl_token *, void *arg);
typedef bool store_acl_policy_fn(const struct acl_policy *, void *arg);
typedef bool store_acl_role_fn(const struct acl_role *, void *arg);
typedef bool store_acl_binding_rule_fn(const struct acl_binding_rule *,
    void *arg);
typedef bool store_acl_auth_method_fn(const struct acl_auth_method *,
    void *arg);
void store_each_acl_token(const struct store *, store_acl_token_fn *,
    void *arg);
void store_each_acl_policy(const struct store *, store_acl_policy_fn *,
    void *arg);
void store_each_acl_role(const struct store *, store_acl_role_fn *, void *arg);
void store_each_acl_binding_rule(const struct store *,
    store_acl_binding_rule_fn *, void *arg);
void store_each_acl_auth_method(const struct store *,
    store_acl_auth_method_fn *, void *arg);
/*
 * Visits the IDs of the roles and policies that a stored token links to, also
 * through a role.  That includes missing ones, which replication can add later.
 * Returns false if the callback did.
 */
bool store_each_acl_link(const struct store *, const char *secret,
    store_name_fn *, void *arg);
/*
 * Those that expire, the next one first: of this datacenter alone (local), or
 * of all.  And those of before Consul 1.4 that have no accessor yet.
 */
void store_each_acl_expiring(const struct store *, bool local,
    store_acl_token_fn *, void *arg);
void store_each_acl_unnamed(const struct store *, store_acl_token_fn *,
    void *arg);
/*
 * Another number after each change of what decides on rights, and never one
 * that another store of this process had.
 */
uint64_t store_acl_changed(const struct store *);

/* ---- Connect's CA: store_keep.c ---- */

/*
 * What it changes is told by Op, in Consul's words, and by what there is of
 * Roots, Config and ProviderState.  The answer is the new serial number, or
 * whether Index was that of the roots; else nothing was changed.
 */
void store_entry_ca(struct wbuf *, const struct ca_change *);
/* A copy of all, for the caller to clear: it has keys. */
void store_ca(const struct store *, struct ca_tables *);
uint64_t store_ca_index(const struct store *);		/* of the roots */

/* ---- what happened ---- */

/* Kinds of rows. */
#define HISTORY_MEMBER		"member"
#define HISTORY_NODE		"node"		/* that gossip never had */
#define HISTORY_SERVICE		"service"
#define HISTORY_TAGS		"tags"		/* from removed to added ones */
#define HISTORY_CHECK		"check"
#define HISTORY_MAINTENANCE	"maintenance"
#define HISTORY_LEADER		"leader"
#define HISTORY_SERVER		"server"	/* a removal by autopilot */
#define HISTORY_SNAPSHOT	"snapshot"
#define HISTORY_CONFIG		"configuration"
#define HISTORY_KEYRING		"keyring"	/* what was done with a key */
#define HISTORY_SECURITY	"security"	/* the security phase */
#define HISTORY_CA		"CA"		/* Connect's */
/* Changes of rules.  These rows have a name, and versions before 0.8 lack them. */
#define HISTORY_TOKEN		"token"
#define HISTORY_POLICY		"policy"
#define HISTORY_ROLE		"role"
#define HISTORY_BINDING_RULE	"binding-rule"
#define HISTORY_AUTH_METHOD	"auth-method"
#define HISTORY_QUERY		"query"		/* "*": an unnamed template */
#define HISTORY_INTENTION	"intention"	/* the name is its source */
#define HISTORY_ENTRY		"config-entry"	/* the name is "KIND/NAME" */

void store_entry_history(struct wbuf *, const struct history_note *);
/* How long rows are kept, in ns; 0: there are none, and none are made. */
int64_t store_history_keep(const struct store *);
/* Of the last row; 0: there was none. */
uint64_t store_history_index(const struct store *);
/* From the oldest on. */
typedef bool store_history_fn(const struct history_row *, void *arg);
void store_each_history(const struct store *, store_history_fn *, void *arg);
/* The same of rows with a greater index. */
void store_each_history_after(const struct store *, uint64_t index,
    store_history_fn *, void *arg);
/* Returns a token's borrowed description, even after its deletion, or NULL. */
const char *store_token_description(const struct store *, const char *accessor);
/* A record behind those of store_dump(), for our own servers alone: Consul would
 * refuse an archive with it. */
void store_dump_history(const struct store *, struct wbuf *);
/* The first store gets the history of another, whose place it takes. */
void store_move_history(struct store *to, struct store *from);

/* ---- transactions, autopilot ---- */

/* The errors of a get, as formats.  The last argument is the node's name. */
#define TXN_NO_NODE	"node \"%s\" doesn't exist"
#define TXN_NO_SERVICE	"service \"%s\" on " TXN_NO_NODE
#define TXN_NO_CHECK	"check \"%s\" on " TXN_NO_NODE

/* Bytes of all results of one transaction; encoded they fit an answer. */
#define STORE_RESULTS_MAX (48u << 20)
/* Are the keys that these operations read within that? */
bool store_txn_fits(const struct store *, const struct txn_op_vec *);
/*
 * Carries out operations that only read.  The caller clears the response.
 * False: the results are too large, and left out.
 */
bool store_txn_read(const struct store *, struct txn_op_vec *,
    struct txn_response *);
enum txn_effect {
	TXN_READS,
	TXN_WRITES,	/* at least one operation writes */
	TXN_FAILS	/* at least one verb is unknown */
};
/* Classifies a transaction by its verbs.  Only TXN_WRITES needs a log entry. */
enum txn_effect store_txn_effect(const struct txn_op_vec *);
/*
 * Sets the response to the errors that applying the transaction would give, if
 * any.  The caller clears it.
 */
void store_txn_errors(const struct store *, const struct txn_op_vec *,
    struct txn_response *);
/*
 * Tries the operations without changing the store.  Before operation i it calls
 * fn with a temporary store, in which the rows that the operation refers to are
 * as the earlier operations left them.  If fn returns false, the operation is
 * skipped.  fn must not change the names or IDs in an operation.
 */
typedef bool store_txn_step_fn(const struct store *, size_t i, void *arg);
void store_txn_preview(const struct store *, const struct txn_op_vec *,
    store_txn_step_fn *, void *arg);
/* The autopilot's configuration; NULL: it was never set. */
const struct autopilot_config *store_autopilot(const struct store *);

#endif
