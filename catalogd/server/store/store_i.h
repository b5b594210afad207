/* The tables behind store.h, for the store_*.c files alone. */
#ifndef CATALOGD_STORE_I_H
#define CATALOGD_STORE_I_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "catalogd/server/store/store.h"
#include "catalogd/server/store/store_level.h"
#include "catalogd/server/store/trie.h"
#include "common/acl/acl.h"
#include "common/base/progress.h"
#include "common/entries/config_entry.h"
#include "common/model/query_template.h"

struct node_row;
struct service_row;
struct service_set;
struct session_row;
struct spelling;
struct store_use;

/* The secondary indexes, and a row's entries in them: store_term.c. */
RB_HEAD(bucket_tree, bucket);
SLIST_HEAD(postings, posting);

/*
 * Indexes by name: one for each kind of service, and those of a snapshot that
 * mean nothing here.
 */
struct named_index {
	RB_ENTRY(named_index)	 entry;
	char			*name;
	uint64_t		 value;
};
RB_HEAD(named_tree, named_index);

struct check_row {
	RB_ENTRY(check_row)	 entry;		/* in its node, by id */
	RB_ENTRY(check_row)	 group_entry;
	struct node_row		*node;
	struct service_row	*service;	/* NULL: the node's own */
	struct shared_check	*shared;	/* or NULL; see store_shared.h */
	struct postings		 terms;
	bool			 borrowed;	/* see store_part() */
	struct health_check	 c;
};
RB_HEAD(check_tree, check_row);
RB_HEAD(check_group, check_row);		/* by id */
RB_HEAD(follower_tree, follower);		/* store_session.c */

struct service_row {
	RB_ENTRY(service_row)	 entry;		/* in its node, by id */
	RB_ENTRY(service_row)	 set_entry;	/* in its service_set */
	struct node_row		*node;
	struct service_set	*set;
	struct named_index	*kind;
	struct check_group	 checks;
	struct postings		 terms;
	uint64_t		 touched;	/* it, its node or a check, by
						   that entry */
	bool			 borrowed;	/* see store_part() */
	bool			 shared;	/* see store_shared.h */
	struct node_service	 s;
};
RB_HEAD(service_tree, service_row);
RB_HEAD(instance_tree, service_row);
RB_HEAD(spelling_tree, spelling);

/* All instances of one service name. */
struct service_set {
	RB_ENTRY(service_set)	 entry;
	char			*name;
	struct instance_tree	 rows;		/* by node, then id */
	struct spelling_tree	 spellings;	/* see store_spelling.h */
	size_t			 count;
	uint64_t		 index;
};
RB_HEAD(set_tree, service_set);

struct coord_row {
	SLIST_ENTRY(coord_row)	 entry;
	char			*segment;
	struct coordinate	 coord;
};
SLIST_HEAD(coord_list, coord_row);		/* by segment */

struct node_row {
	RB_ENTRY(node_row)	 entry;
	RB_ENTRY(node_row)	 id_entry;	/* when it has an ID */
	struct service_tree	 services;
	struct check_tree	 checks;
	struct check_group	 own_checks;	/* not of a service */
	struct follower_tree	 followers;	/* checks of the type session */
	uint64_t		 touched;	/* all its services, by that
						   entry */
	struct coord_list	 coords;
	struct postings		 terms;
	/* The accounts that are open; see store_use.h. */
	struct store_use	*service_use, *check_use, *session_use;
	bool			 borrowed;	/* see store_part() */
	bool			 unsettled;	/* see nodes_settle() */
	struct node		 n;
};
RB_HEAD(node_tree, node_row);
RB_HEAD(node_id_tree, node_row);

/* An entry in the index of shared instances, or in that of their checks. */
struct shared_id {
	RB_ENTRY(shared_id)	 entry;
	const char		*id;		/* follows the struct */
	struct service_row	*service;
	struct check_row	*check;		/* NULL for an instance */
};
RB_HEAD(shared_ids, shared_id);

/* ---- keys ---- */

struct kv_row {
	struct trie_leaf	 leaf;
	LIST_ENTRY(kv_row)	 held_entry;
	struct session_row	*holder;	/* NULL: free, or unknown */
	struct dir_entry	 e;
};

/*
 * A tombstone: a key or prefix that was deleted.  It keeps the index, which
 * must not go back.
 */
struct tomb_row {
	struct trie_leaf	 leaf;
	TAILQ_ENTRY(tomb_row)	 entry;		/* by index */
	char			 key[];
};
TAILQ_HEAD(tomb_list, tomb_row);

/* Keys that were deleted together, and are freed a few at a time. */
struct trash {
	STAILQ_ENTRY(trash)	 entry;
	struct trie		 keys;
};
STAILQ_HEAD(trash_list, trash);

/* ---- sessions, prepared queries ---- */

struct query_row {
	RB_ENTRY(query_row)	 entry;		/* by id */
	RB_ENTRY(query_row)	 name_entry;	/* when it has a name */
	LIST_ENTRY(query_row)	 bound_entry;
	struct session_row	*bound;		/* NULL: to none */
	struct template		*tmpl;		/* NULL: is none */
	struct prepared_query	 q;
};
RB_HEAD(query_tree, query_row);
RB_HEAD(query_name_tree, query_row);

struct session_row {
	RB_ENTRY(session_row)	 entry;		/* by id */
	RB_ENTRY(session_row)	 node_entry;	/* by node, then id */
	LIST_HEAD(, kv_row)	 held;
	LIST_HEAD(, query_row)	 bound;
	SLIST_HEAD(, session_check) checks;
	struct session		 s;
};
RB_HEAD(session_tree, session_row);
RB_HEAD(node_session_tree, session_row);
RB_HEAD(session_checks, session_check);		/* by node, check and ID */

/*
 * A record of a snapshot that means nothing here, and is written back as it
 * came.
 */
struct kept_record {
	TAILQ_ENTRY(kept_record) entry;
	uint8_t			 type;
	size_t			 len;
	uint8_t			 body[];
};
TAILQ_HEAD(kept_list, kept_record);

/* ---- access control: store_acl*.c ---- */

enum acl_kind {
	ACL_TOKENS, ACL_POLICIES, ACL_ROLES, ACL_BINDING_RULES,
	ACL_AUTH_METHODS,
	ACL_KINDS
};

/*
 * A row of one of these tables.  Once it is there it never changes: a write puts
 * another in its place.
 */
struct acl_row {
	RB_ENTRY(acl_row)	 entry;		/* by id, as lists are */
	RB_ENTRY(acl_row)	 name_entry;	/* by name, then id */
	enum acl_kind		 kind;
	const char		*id;		/* a token's secret, a method's
						   name */
	const char		*name;		/* a token's accessor, or "" */
	void			*obj;		/* struct acl_token ... */
	void			*shown;		/* with links as they are now;
						   NULL: obj is right */
	uint64_t		 seen;		/* links, when that was found
						   out */
};
RB_HEAD(acl_tree, acl_row);
RB_HEAD(acl_name_tree, acl_row);

struct acl_token_row {
	struct acl_row		 row;
	RB_ENTRY(acl_token_row)	 secret_entry;	/* by digest */
	RB_ENTRY(acl_token_row)	 expiry_entry;	/* when it expires */
	SLIST_HEAD(, token_posting) postings;
	uint8_t			 digest[32];	/* of the secret */
	struct acl_token	 t;
};
RB_HEAD(acl_secret_tree, acl_token_row);
RB_HEAD(acl_expiry_tree, acl_token_row);	/* global ones first */
RB_HEAD(token_postings, token_posting);		/* by key, value and secret */
RB_HEAD(token_subjects, token_subject);		/* only the large ones */

/* What the current entry did, to be undone if the rest of it is refused. */
struct acl_step {
	struct acl_row	*gone, *came;		/* either may be NULL */
};
struct acl_steps {
	struct acl_step	*item;
	size_t		 n;
	bool		 set;
};

struct acl_tables {
	struct acl_tree		 rows[ACL_KINDS];
	struct acl_name_tree	 names[ACL_KINDS];
	struct acl_secret_tree	 secrets;
	struct acl_expiry_tree	 expiring;
	struct token_postings	 postings;
	struct token_subjects	 subjects;
	struct acl_steps	 steps;
	uint64_t		 links;		/* another number after each
						   change of policies, roles */
	uint64_t		 changed;
};

/* ---- what happened: store_history.c ---- */

struct past_row;
struct past_thing;
TAILQ_HEAD(past_rows, past_row);
RB_HEAD(past_things, past_thing);
RB_HEAD(past_owned, past_row);			/* by owner, then age */
struct history {
	struct past_things	 things;
	struct past_class {
		struct past_rows	 rows;	/* the oldest first */
		struct past_owned	 owned;
		struct budget		*use;	/* NULL without rows */
		size_t			 n, bytes;
	} class[5];
#define PAST_CHECKS	0
#define PAST_REST	1
#define PAST_RULES	2
#define PAST_QUERIES	3
#define PAST_TAGS	4
	uint64_t		 order;		/* of the newest row */
	uint64_t		 index;
	int64_t			 keep;		/* ns; 0: it is off */
	/* while an entry is carried out: */
	const struct cause	*stamp;	/* its cause, or NULL */
	const struct cause	*cause;	/* NULL: it leaves no row */
	unsigned		 within;	/* a node or service goes, and
						   what is on it, too */
};

/* ---- the security table: store_security.c ---- */

struct security_change;
struct security_node;
RB_HEAD(security_tree, security_node);		/* by kind, then name */

/* ---- configuration entries: store_config_i.h ---- */

RB_HEAD(config_tree, config_row);		/* by kind, then name */
RB_HEAD(config_refs, config_ref);		/* by the service referred to */

/* ---- virtual addresses: store_virtual_i.h ---- */

struct virtual_table {
	RB_HEAD(virtual_names, virtual_row) names;
	RB_HEAD(virtual_offsets, virtual_row) offsets;
	uint32_t		 counter;	/* the last offset assigned */
	size_t			 instances;	/* counts mesh instances */
	size_t			 transparent;	/* of those */
};

struct store {
	struct node_tree	 nodes;
	struct node_id_tree	 node_ids;
	struct set_tree		 sets;
	struct shared_ids	 shared_services, shared_checks;
	struct bucket_tree	 terms;
	bool			 no_terms;	/* see store_part() */
	struct trie		 keys, tombs;
	struct tomb_list	 tombs_by_index;
	struct trash_list	 trash;
	struct key_history	*key_history;	/* NULL without a rule */
	struct session_tree	 sessions;
	struct node_session_tree node_sessions;
	struct session_checks	 session_checks;
	struct query_tree	 queries;
	struct query_name_tree	 query_names;
	struct store_use	*query_use;	/* or NULL; see store_use.h */
	struct query_row	*any_query;	/* the template without a name */
	size_t			 ntemplates;
	struct autopilot_config	 autopilot;
	bool			 autopilot_set;
	struct acl_tables	 acl;
	struct security_tree	 security;
	struct config_tree	 config;
	size_t			 nconfig[CONFIG_KINDS];	/* as in config_kinds[] */
	struct config_refs	 config_refs;
	bool			 config_valid;	/* known to break no rule */
	struct store_import	*import;	/* NULL outside an import */
	struct virtual_table	 virtuals;
	struct kept_list	 kept;		/* that Consul's log changes */
	/* Other records: those before the first known one, and the rest. */
	struct kept_list	 leading, trailing;
	struct named_tree	 named;
	struct history		 history;
	struct store_use	*external_use;	/* or NULL */
	struct level_state	 level;
	struct store_index	 index;
	uint64_t		 applied;
	uint64_t		 visits;	/* store_count_visits() */
	uint64_t		 visits_max;	/* 0: there is no limit */
	size_t			 nnodes, nservices, nchecks, nsets;
	struct store_unused	 unused;
	uint64_t		 restored;	/* the highest index that came */
	uint64_t		 restore_mark;	/* store_restore_mark() */
	char			 why[256];	/* a restore failed */
};

RB_PROTOTYPE(node_tree, node_row, entry, node_cmp)
RB_PROTOTYPE(node_id_tree, node_row, id_entry, node_id_cmp)
RB_PROTOTYPE(service_tree, service_row, entry, service_cmp)
RB_PROTOTYPE(instance_tree, service_row, set_entry, instance_cmp)
RB_PROTOTYPE(check_tree, check_row, entry, check_cmp)
RB_PROTOTYPE(check_group, check_row, group_entry, check_cmp)
RB_PROTOTYPE(set_tree, service_set, entry, set_cmp)
RB_PROTOTYPE(named_tree, named_index, entry, named_cmp)
RB_PROTOTYPE(session_tree, session_row, entry, session_cmp)
RB_PROTOTYPE(node_session_tree, session_row, node_entry, node_session_cmp)
RB_PROTOTYPE(query_tree, query_row, entry, query_cmp)
RB_PROTOTYPE(query_name_tree, query_row, name_entry, query_name_cmp)

/* Counts a row that a walk visits.  Returns false if the walk must end. */
static inline bool
store_visit(const struct store *s)
{
	progress();
	return ++((struct store *)(uintptr_t)s)->visits <= s->visits_max ||
	    s->visits_max == 0;
}

/* Lookups; NULL is "". */
struct node_row *node_find(const struct store *, const char *name);
struct node_row *node_find_id(const struct store *, const char *id);
struct service_row *service_find(const struct node_row *, const char *id);
struct check_row *check_find(const struct node_row *, const char *id);
struct service_set *set_find(const struct store *, const char *name);
struct kv_row *kv_find(const struct store *, const char *key);
struct session_row *session_find(const struct store *, const char *id);
struct query_row *query_find(const struct store *, const char *id);
/* These count an instance's spelling, and report one that comes or goes. */
void spelling_add(struct service_set *, const char *name, struct changes *);
void spelling_remove(struct service_set *, const char *name, struct changes *);
/* Finds the index of that name, or makes it. */
struct named_index *named_get(struct store *, const char *name);
/* Returns the value of the index of that name, or 0 if there is none. */
uint64_t named_value(const struct store *, const char *name);
/* The first session of a node; the next of the same node. */
struct session_row *session_first(const struct store *, const char *node);
struct session_row *session_next(struct session_row *);

/* Notes what changed, for watchers, and raises the indexes that it concerns. */
void changes_add(struct changes *, enum watch_kind, const char *name);
void changes_name(struct changes *, enum view_kind, const char *name,
    bool exists);
void changes_row(struct changes *, struct row_ref);
void changes_instance(struct changes *, const struct service_row *);
void node_touch_services(struct store *, struct node_row *, uint64_t index,
    struct changes *);
void service_touch(struct service_row *, uint64_t index, struct changes *);

/* Rows.  put: takes over what the source holds and leaves it empty; nothing
 * changes, and no index moves, when the row is the same already. */
struct node_row *node_put(struct store *, uint64_t index, struct node *,
    struct changes *);
/* Finishes what node_put() has deferred to the end of the entry. */
void nodes_settle(struct store *, struct changes *);
void node_remove(struct store *, uint64_t index, struct node_row *,
    struct changes *);
struct service_row *service_put(struct store *, uint64_t index,
    struct node_row *, struct node_service *, struct changes *);
void service_remove(struct store *, uint64_t index, struct service_row *,
    struct changes *);
/* svc: that of the check, or NULL. */
void check_put(struct store *, uint64_t index, struct node_row *,
    struct service_row *svc, struct health_check *, struct changes *);
void check_remove(struct store *, uint64_t index, struct check_row *,
    struct changes *);
/* False: there is no such node, or the coordinate is not finite. */
bool coordinate_put(struct store *, uint64_t index, const char *node,
    const char *segment, const struct coordinate *, struct changes *);

/*
 * Secondary indexes (store_term.c).  Call terms_set_*() after a row was written
 * and terms_drop() before it is freed.  They report the change of the row under
 * its old and its new terms.
 */
void terms_set_node(struct store *, struct node_row *, struct changes *);
void terms_set_service(struct store *, struct service_row *, struct changes *);
/* Call this for each instance of a node whose address has changed. */
void terms_set_address(struct store *, struct service_row *, struct changes *);
void terms_set_check(struct store *, struct check_row *);
void terms_drop(struct store *, struct postings *, struct changes *);
/* Reports one of the changes WATCH_TERM_* under each term of a row. */
void terms_touch(const struct postings *, enum watch_kind, struct changes *);

/*
 * The accounts of owners (store_use.c).  Release a row before it changes, and
 * charge it afterwards.  Detach an account, which may be NULL, before its node
 * or store is freed.
 */
enum use_change { USE_CHARGE, USE_RELEASE };
void use_node(struct store *, struct node_row *, bool with_checks,
    enum use_change);
void use_service(const struct service_row *, enum use_change);
void use_check(struct store *, const struct check_row *, enum use_change);
void use_session(struct store *, const struct session *, enum use_change);
void use_query(struct store *, const struct query_row *, enum use_change);
void use_detach(struct store_use *);

/* History.  Rows are made between _begin() and _end(), which lend the cause. */
void history_init(struct history *);
void history_clear(struct history *);
void history_begin(struct store *, const struct cause *);
void history_end(struct store *);
/* A check's status was and is; NULL: it was not there, or goes. */
void history_check(struct store *, uint64_t index, const struct check_row *,
    const char *from, const char *to, struct changes *);
/* A check has changed, but not its status. */
void history_check_output(struct store *, uint64_t index,
    const struct check_row *, struct changes *);
void history_service(struct store *, uint64_t index,
    const struct service_row *, bool there, struct changes *);
/* An instance is about to get these tags. */
void history_tags(struct store *, uint64_t index, const struct service_row *,
    const struct strs *tags, struct changes *);
void history_node_gone(struct store *, uint64_t index, const struct node_row *,
    struct changes *);
/* The CA has another configuration, or another root. */
void history_ca(struct store *, uint64_t index, const struct ca_change *,
    struct changes *);
/* Records an event that an entry describes itself.  The row is borrowed. */
void history_event(struct store *, uint64_t index, const struct history_row *,
    struct changes *);
void history_restore(struct store *, const struct history_note *);

/*
 * Keys (store_kv.c).  A source is taken over and left empty.  True: it was
 * done.  False with *error set: the request made no sense.
 */
void kv_set(struct store *, uint64_t index, struct dir_entry *,
    struct changes *);
bool kv_cas(struct store *, uint64_t index, struct dir_entry *,
    struct changes *);
bool kv_lock(struct store *, uint64_t index, struct dir_entry *,
    char **error, struct changes *);
bool kv_unlock(struct store *, uint64_t index, struct dir_entry *,
    char **error, struct changes *);
void kv_delete(struct store *, uint64_t index, const char *key,
    struct changes *);
bool kv_delete_cas(struct store *, uint64_t index, const char *key,
    uint64_t cas, struct changes *);
void kv_delete_tree(struct store *, uint64_t index, const char *prefix,
    struct changes *);
/* Releases the lock on a key, whose session ends. */
void kv_release(struct store *, uint64_t index, struct kv_row *,
    struct changes *);
void kv_restore(struct store *, struct dir_entry *);
void tomb_restore(struct store *, const char *key, uint64_t index);
void tombs_sort(struct store *);
void kv_clear(struct store *);

/*
 * Key history (store_key_history.c).  Call the first two just before keys
 * change, and only if the store has a key_history.  The row is NULL for a new
 * key, and the entry is NULL for a deletion.
 */
struct key_history_entry;
void key_history_change(struct store *, uint64_t index, const struct kv_row *,
    const struct dir_entry *);
void key_history_delete_tree(struct store *, uint64_t index,
    const char *prefix);
void key_history_clear(struct store *);
void apply_key_history(struct store *, uint64_t index,
    const struct key_history_entry *, struct store_answer *, struct changes *);

/* The feature level (store_level.c). */
/* Records that the entry at index needs that version. */
void level_use(struct store *, uint64_t index, unsigned minimum);
void note_restore(struct store *, const struct log_note *);

/* Sessions (store_session.c). */
/* Call these after a check was written, and before it changes or is freed. */
void follower_link(struct check_row *);
void follower_unlink(struct check_row *);
void session_restore(struct store *, struct session *);
/* Ties keys and queries to the sessions that they name. */
void session_link(struct store *);
void session_end(struct store *, uint64_t index, struct session_row *,
    struct changes *);
/* Ends the sessions bound to that check of a node (NULL: all of the node). */
void sessions_end(struct store *, uint64_t index, const char *node,
    const char *check_id, struct changes *);
/*
 * Makes the checks critical that follow the sessions which an entry has ended.
 * That can end more sessions, so it runs after the rest of the entry.
 */
void session_checks_fail(struct store *, uint64_t index, struct changes *);

/* Prepared queries (store_prepared.c).  False: *error says why. */
bool query_put(struct store *, uint64_t index, struct prepared_query *,
    char **error, struct changes *);
void query_restore(struct store *, struct prepared_query *);
void query_remove(struct store *, uint64_t index, struct query_row *,
    struct changes *);

/*
 * Returns a store with the rows that decide whether the operations succeed.  It
 * borrows the contents of catalog rows, so free it before the original changes.
 * It has no secondary indexes, and the values of its keys can be truncated.
 */
struct store *store_part(const struct store *, const struct txn_op_vec *);

/* Entries. */
void apply_register(struct store *, uint64_t index, struct register_request *,
    struct store_answer *, struct changes *);
void apply_deregister(struct store *, uint64_t index,
    const struct deregister_request *, struct store_answer *, struct changes *);
void apply_kv(struct store *, uint64_t index, struct kvs_request *,
    struct store_answer *, struct changes *);
void apply_tombstone(struct store *, uint64_t index,
    const struct tombstone_request *, struct store_answer *, struct changes *);
void apply_session(struct store *, uint64_t index, struct session_request *,
    struct store_answer *, struct changes *);
void apply_query(struct store *, uint64_t index, struct query_request *,
    struct store_answer *, struct changes *);
void apply_txn(struct store *, uint64_t index, struct txn_request *,
    struct store_answer *, struct changes *);
void kept_clear(struct kept_list *);
/* The entry without its type.  False: it cannot be read. */
bool apply_ca(struct store *, uint64_t index, const uint8_t *, size_t,
    struct store_answer *, struct changes *);
void apply_autopilot(struct store *, uint64_t index,
    struct autopilot_request *, struct store_answer *, struct changes *);
bool apply_coordinates(struct store *, uint64_t index, const uint8_t *, size_t,
    struct store_answer *, struct changes *);
void apply_history(struct store *, uint64_t index, struct history_note *,
    struct changes *);
void apply_note(struct store *, uint64_t index, const struct log_note *,
    struct store_answer *, struct changes *);
void apply_security(struct store *, uint64_t index, struct security_change *,
    struct store_answer *, struct changes *);
void security_clear(struct store *);
struct lease_change;
void apply_lease(struct store *, uint64_t index, struct lease_change *,
    struct store_answer *, struct changes *);

/* What leases and shared instances have in common (store_lease.c). */
/* Returns false and sets the error if an ordinary node has that name. */
bool lease_node_is_usable(const struct store *, const char *node,
    struct store_answer *);
void lease_set_status(struct store *, uint64_t index, struct check_row *,
    const char *status, const char *output, struct changes *);
/* Also removes the node, if that has no other instance. */
void lease_remove_instance(struct store *, uint64_t index, struct service_row *,
    struct changes *);

/* Shared instances (store_shared.c). */
struct shared_change;
void apply_shared(struct store *, uint64_t index, struct shared_change *,
    struct store_answer *, struct changes *);
/* Call these before any row is freed, and before a check changes its service. */
void shared_unlink_service(struct store *, struct service_row *);
void shared_unlink_check(struct store *, struct check_row *, struct changes *);

/* ---- access control ---- */

/* Bodies of the entries ENTRY_ACL_. */
union acl_entry {
	struct old_acl_set		old;
	struct acl_bootstrap		bootstrap;
	struct acl_tokens_set		tokens;
	struct acl_tokens_delete	tokens_gone;
	struct acl_policies_set		policies;
	struct acl_policies_delete	policies_gone;
	struct acl_roles_set		roles;
	struct acl_roles_delete		roles_gone;
	struct acl_binding_rules_set	rules;
	struct acl_binding_rules_delete	rules_gone;
	struct acl_auth_methods_set	methods;
	struct acl_auth_methods_delete	methods_gone;
};
void apply_acl(struct store *, uint64_t index, enum store_entry,
    union acl_entry *, struct store_answer *, struct changes *);

/*
 * Rows (store_acl_rows.c).  _put() takes over what the object holds and leaves
 * it empty; a row with that id goes.
 */
struct acl_row *acl_find(const struct store *, enum acl_kind, const char *id);
struct acl_row *acl_find_name(const struct store *, enum acl_kind,
    const char *name);
void acl_put(struct store *, enum acl_kind, void *obj);
void acl_remove(struct store *, struct acl_row *);
/* All binding rules, or all (local) tokens, of that auth method. */
void acl_remove_of_method(struct store *, enum acl_kind, const char *method,
    bool local);
/* After an entry: keeps what _put() and _remove() did, or undoes it. */
void acl_commit(struct store *, uint64_t index, struct changes *);
/* Adds the current entry's steps to changes->acl.  Call it before the commit. */
void acl_describe_steps(const struct store *, struct changes *);
void acl_undo(struct store *);
void acl_clear(struct store *);
/* Of a snapshot: takes over the object, as it is. */
void acl_restore(struct store *, enum acl_kind, void *obj, uint64_t index);
/* Rows as they are stored, for a snapshot. */
void acl_each_stored(const struct store *, enum acl_kind,
    void (*)(struct schema *, const void *, void *), void *arg);
/* The row's object, with its links as they are now. */
const void *acl_view(const struct store *, struct acl_row *);
struct schema *acl_schema(enum acl_kind);
void acl_encode(const struct store *, struct acl_row *, struct wbuf *);
/* Visits the tokens whose accessor begins with the prefix, in any case. */
void acl_each_accessor(const struct store *, const char *prefix,
    store_acl_token_fn *, void *arg);

/* These follow a token that enters or leaves its table (store_token_index.c). */
void token_index_add(struct store *, struct acl_token_row *);
void token_index_remove(struct store *, struct acl_token_row *);

/* Tokens (store_acl_token.c).  An error is for the caller to free. */
char *acl_bootstrap(struct store *, uint64_t index, struct acl_bootstrap *);
char *acl_tokens_set(struct store *, uint64_t index, struct acl_tokens_set *);
char *acl_tokens_delete(struct store *, const struct acl_tokens_delete *);
/* Takes over what the old one holds. */
struct acl_token acl_token_of_old(struct old_acl *);
char *acl_old(struct store *, uint64_t index, struct old_acl_set *,
    struct store_answer *);
/*
 * What roles have like tokens.  of: "Role", for errors.  Links get the names of
 * what they lead to; *nvalid counts those that lead somewhere.
 */
char *acl_links_resolve(const struct store *, struct acl_link_vec *,
    enum acl_kind to, const char *of, bool missing, size_t *nvalid);
char *acl_identities_check(const char *of,
    const struct acl_service_identity_vec *,
    const struct acl_node_identity_vec *);

#endif
