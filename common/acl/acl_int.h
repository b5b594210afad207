/*
 * Between acl.c, which decides, and rules.c, which reads rules.
 */
#ifndef COMMON_ACL_ACL_INT_H
#define COMMON_ACL_ACL_INT_H

#include "common/acl/acl.h"

/* A later one takes precedence where policies disagree. */
enum acl_level {
	LEVEL_NONE, LEVEL_READ, LEVEL_LIST, LEVEL_WRITE, LEVEL_DENY
};

/*
 * What a rule grants.  Consul takes "READ" for "read", but lets every other
 * rule of the same name take precedence over it.
 */
struct acl_grant {
	unsigned char	level;		/* enum acl_level */
	bool		odd;		/* not in lower case */
};

struct acl_rule {
	enum acl_resource	 resource;
	bool			 prefix;	/* or has no name */
	struct acl_grant	 grant;
	struct acl_grant	 intentions;	/* services; none: by grant */
	char			*name;		/* "" if it has none */
};

struct acl_rules {
	unsigned		 refs;
	size_t			 n;
	struct acl_rule		*rule;
	struct acl_member	*member;	/* of a cache, or NULL */
};

struct acl_table {
	struct acl_entry	*entry;
	size_t			 n;
};

/* The merged rules of a list of policies.  Tokens can share them. */
struct acl_ruleset {
	unsigned		 refs;
	enum acl_default	 otherwise;
	struct acl_table	 table[ACL_RESOURCES];	/* one allocation */
	size_t			 tables_size;		/* in bytes */
	struct acl_part		*part;
	size_t			 nparts;
	/* The same rules in lower case, or NULL if they already are. */
	struct acl_ruleset	*folded;
	struct acl_member	*member;	/* of a cache, or NULL */
	bool			 manager;
};

struct acl {
	struct acl_ruleset	*set;
	unsigned		 refs;
	char			 accessor[];
};

/* Returns a new object, which holds the ruleset. */
struct acl *acl_of_ruleset(const char *accessor, struct acl_ruleset *);
/* Takes an object that is being freed out of its cache.  Accepts NULL. */
void acl_member_free(struct acl_member *);

struct acl_rules *acl_rules_new(void);
/* Appends a rule, and returns it.  The name is copied. */
struct acl_rule *acl_rules_add(struct acl_rules *, enum acl_resource,
    bool prefix, const char *name, enum acl_level);

/* Returns what holds for names that no rule matches. */
enum acl_default acl_default_of(const struct acl *);

#endif
