/*
 * What a token may do: the rules of its policies, as a pure function of a right
 * and a name.  Who the token is, and where its policies come from, is
 * catalogd's matter (catalogd/acl/).
 *
 *	struct acl_rules	the rules of one policy
 *	struct acl		those of all policies of a token, and what holds
 *				where they say nothing
 *
 * Both are shared by counting and never change once a token has them.
 */
#ifndef COMMON_ACL_ACL_H
#define COMMON_ACL_ACL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Each has its word in rules: "agent", "event" ... */
enum acl_resource {
	ACL_ACL,		/* tokens and policies themselves; backups */
	ACL_AGENT,
	ACL_EVENT,
	ACL_INTENTION,
	ACL_KEY,
	ACL_KEYRING,
	ACL_NODE,
	ACL_OPERATOR,
	ACL_QUERY,
	ACL_SERVICE,
	ACL_SESSION,
	ACL_MESH,		/* see mesh_rule.h */
	ACL_RESOURCES		/* how many there are */
};
enum acl_access {
	MAY_READ,
	MAY_LIST,		/* of keys: all below a prefix */
	MAY_WRITE
};
/* "service", "write"; the words of messages and of ACL.Authorize. */
extern const char *const acl_resource_names[ACL_RESOURCES];
extern const char *const acl_access_names[MAY_WRITE + 1];
/* -1: no such word. */
int acl_resource_find(const char *);
int acl_access_find(const char *);

/* The built-in policies, and the token of requests that have none. */
#define ACL_POLICY_MANAGEMENT	"00000000-0000-0000-0000-000000000001"
#define ACL_POLICY_READ_ONLY	"00000000-0000-0000-0000-000000000002"
#define ACL_TOKEN_ANONYMOUS	"00000000-0000-0000-0000-000000000002"
#define ACL_SECRET_ANONYMOUS	"anonymous"

/* ---- one policy ---- */

enum acl_syntax { ACL_SYNTAX_CURRENT, ACL_SYNTAX_OLD };

struct acl_rules;
/*
 * HCL or JSON.  NULL: *why is the reason in Consul's words, which the caller
 * frees.  Blocks of unknown names mean nothing, as there.
 */
struct acl_rules *acl_rules_parse(const char *text, enum acl_syntax,
    char **why);
/*
 * Returns a warning about parts of the text that have no effect, and about
 * levels that are not in lower case, or NULL.  It is one line of printable
 * ASCII, which the caller frees.
 */
char *acl_rules_warning(const char *text, enum acl_syntax);
/*
 * Returns an error, which the caller frees, if an unknown rule or attribute says
 * "deny", or else NULL.  Only new text is checked, so that stored text loads.
 */
char *acl_rules_lost_denial(const char *text, enum acl_syntax);
/* Of a service's or a node's identity. */
struct acl_rules *acl_rules_of_service(const char *service);
struct acl_rules *acl_rules_of_node(const char *node);
struct acl_rules *acl_rules_hold(struct acl_rules *);
void acl_rules_drop(struct acl_rules *);	/* NULL is none */
/* Calls fn for each rule of one whole name, not a prefix. */
void acl_rules_each_name(const struct acl_rules *,
    void (*fn)(enum acl_resource, const char *name, void *arg), void *arg);
/* The same in the current syntax, for the caller to free; NULL and why. */
char *acl_rules_translate(const char *old, char **why);

/* ---- one token ---- */

/* What holds where no rule says anything. */
enum acl_default {
	ACL_DEFAULT_DENY,
	ACL_DEFAULT_ALLOW,	/* but ACL_ACL */
	ACL_DEFAULT_READ	/* the same for reads; writes only to ACL_AGENT */
};

struct acl;
/*
 * name: of the policy, for explanations.  accessor: the token's, for the log.
 * All are copied or held.  The time of a lookup grows with the number of parts.
 */
struct acl_part {
	const char		*name;
	struct acl_rules	*rules;
};
struct acl *acl_new(const char *accessor, const struct acl_part *, size_t n,
    enum acl_default);
/* For everything, ACLs included: the management policy; or ACLs are off. */
struct acl *acl_new_manager(const char *accessor);
/* Returns a token with the same rules, and ACL_DEFAULT_READ in place of allow. */
struct acl *acl_new_without_default_writes(const struct acl *);
/* Denies everything, for a token that no server could resolve. */
struct acl *acl_new_unresolved(void);
bool acl_is_unresolved(const struct acl *);
struct acl *acl_hold(const struct acl *);
void acl_drop(const struct acl *);		/* NULL is none */
const char *acl_accessor(const struct acl *);	/* "" is nobody's */
/* The token's expiry on the wall clock, or 0.  acl_allows() ignores it. */
void acl_set_expiry(struct acl *, int64_t ns);
int64_t acl_expiry_ns(const struct acl *);
/* May it do anything?  Then rows need no look. */
bool acl_is_manager(const struct acl *);
/* Returns true if both were made of the same rules and the same default. */
bool acl_equal(const struct acl *, const struct acl *);

/* name: of the thing; "" or NULL for resources that have none. */
bool acl_allows(const struct acl *, enum acl_resource, enum acl_access,
    const char *name);
/* May it write all keys that begin so, whatever they are called? */
bool acl_allows_key_prefix(const struct acl *, const char *prefix);
/* May it write every name? */
bool acl_writes_all(const struct acl *, enum acl_resource);
/* May it read every name that begins with the prefix? */
bool acl_reads_prefix(const struct acl *, enum acl_resource,
    const char *prefix);

/*
 * Calls fn for each rule that is left of all policies, of each resource those for
 * whole names first.  level: "deny", "read", "list", "write".
 */
typedef void acl_rule_fn(enum acl_resource, bool prefix, const char *name,
    const char *level, void *arg);
void acl_each_rule(const struct acl *, acl_rule_fn *, void *arg);

/*
 * Says in one line which rule decides, for acl explain:
 * "policy web sets service_prefix "web" to write".
 */
char *acl_explain(const struct acl *, enum acl_resource, enum acl_access,
    const char *name);

#endif
