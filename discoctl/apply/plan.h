/*
 * The plan of "apply": what a folder wants, what the servers have, and the
 * changes between the two.
 *
 * A function that returns false has printed an error.
 */
#ifndef DISCOCTL_APPLY_PLAN_H
#define DISCOCTL_APPLY_PLAN_H

#include "discoctl/lib/ctl.h"

/* In the order of writing.  Objects are deleted in the opposite order. */
enum item_kind {
	ITEM_KEY, ITEM_POLICY, ITEM_ROLE, ITEM_QUERY, ITEM_ENTRY, ITEM_KINDS
};

/* A key or an object.  It owns its strings, except for keep. */
struct item {
	char		*name;		/* of an entry: "KIND/NAME" */
	char		*file;		/* below the folder; NULL if stored */
	char		*text;		/* Base64 of a key; see object.h */
	char		*rules;		/* of a policy */
	char		*id;
	char		*token;		/* of a stored query */
	uint64_t	 index, flags;	/* of a stored key */
	bool		 expires;	/* a stored key has a TTL */
	const char	*keep;		/* why it must not be pruned, or NULL */
};

struct item_vec {
	struct item	*item;
	size_t		 n;
	bool		 set;
};

/* One of the folders keys/, policies/ and so on. */
struct section {
	struct item_vec	wanted;		/* sorted once the folder is read */
	struct item_vec	stored;		/* may have more than the plan needs */
	struct strs	prune;		/* prefixes of names */
	struct strs	skipped;	/* paths below the section's folder */
};

enum action { ACTION_CREATE, ACTION_UPDATE, ACTION_DELETE, ACTION_KEEP };

struct change {
	enum item_kind		 kind;
	enum action		 action;
	const char		*name;
	const struct item	*wanted, *stored;	/* one can be NULL */
	bool			 done;
};

struct plan {
	struct ctl		*ctl;
	const char		*dir;
	struct section		 section[ITEM_KINDS];
	enum answer_acls	 acls;		/* as the responses report it */
	bool			 consul_1_8;	/* they report nothing */
	bool			 unused;	/* Some input was skipped. */
	struct {
		struct change	*item;
		size_t		 n;
		bool		 set;
	}			 changes;	/* by kind; deletions last */
	size_t			 unchanged;
	size_t			 transactions;	/* that the keys need */
};

struct item_names {
	const char	*folder, *noun;
};
extern const struct item_names item_names[ITEM_KINDS];

void plan_clear(struct plan *);
/* Sorts by name.  Only the names of keys depend on case. */
void plan_sort(enum item_kind, struct item_vec *);
/* Returns the item of that name in a sorted list, or NULL. */
struct item *plan_find(enum item_kind, const struct item_vec *,
    const char *name);
/* Returns true if the folder has such files, or may prune such items. */
bool plan_covers(const struct plan *, enum item_kind);
/* Returns true if the plan deletes this stored item. */
bool plan_deletes(const struct plan *, enum item_kind, const struct item *);
/* Lists the changes.  The stored items must be sorted. */
void plan_compare(struct plan *);
/* Warns that a file or folder is not used, and why. */
void plan_skip(struct plan *, const char *file, const char *reason);
/* Skips a whole section in that way, if it has files. */
void plan_skip_section(struct plan *, enum item_kind, const char *reason);
/* Prints an error about a file, whose path is below the folder. */
bool plan_fail(const struct plan *, const char *file, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

#endif
