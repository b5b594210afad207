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
	bool		odd;		/* not in lower case, and no deny */
};

/* What all rules for one name grant.  LEVEL_NONE as the policy means no rule. */
struct acl_grants {
	struct acl_grant	 policy, intentions;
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
	struct acl_index	*index;		/* NULL until a token has them */
	struct acl_member	*member;	/* of a cache, or NULL */
};

struct acl {
	unsigned		 refs;
	enum acl_default	 otherwise;
	bool			 manager;
	bool			 unresolved;
	bool			 uses_mesh_rule;
	bool			 capitals;	/* a part has folded rules */
	char			*accessor;
	int64_t			 expires_ns;
	size_t			 nparts;
	struct acl_part		 part[];
};

/* Takes rules that are being freed out of their cache.  Accepts NULL. */
void acl_member_free(struct acl_member *);

struct acl_rules *acl_rules_new(void);
/* Appends a rule, and returns it.  The name is copied. */
struct acl_rule *acl_rules_add(struct acl_rules *, enum acl_resource,
    bool prefix, const char *name, enum acl_level);

/* Returns what holds for names that no rule matches. */
enum acl_default acl_default_of(const struct acl *);

#endif
