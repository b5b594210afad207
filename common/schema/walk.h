/*
 * For whoever walks through structs of any schema.  Kinds fall into three shapes:
 * a value, a list of values, a map from string to values; lists and maps of every
 * kind are laid out alike.
 */
#ifndef COMMON_SCHEMA_WALK_H
#define COMMON_SCHEMA_WALK_H

#include <string.h>

#include "common/schema/schema.h"

enum kind_shape { SHAPE_VALUE, SHAPE_LIST, SHAPE_MAP };

struct kind_info {
	enum kind_shape		 shape;
	enum schema_kind	 elem;	/* of lists and maps */
	size_t			 size;	/* 0: the struct's own */
};
extern const struct kind_info kinds[];

/* Any list or map, seen as one. */
struct any_vec {
	void	*item;
	size_t	 n;
	bool	 set;
} __attribute__((may_alias));

/* Size of a value of that kind, and of a pair with it. */
size_t kind_size(enum schema_kind, const struct schema *sub);
/* Size of an item of that list or map. */
size_t item_size(enum schema_kind, const struct schema *sub);

static inline void *
item_at(const struct any_vec *v, size_t i, size_t size)
{
	return (char *)v->item + i * size;
}

static inline char **
pair_key(void *pair)
{
	return pair;
}

static inline void *
pair_value(void *pair)
{
	return (char *)pair + PAIR_VALUE;
}

/*
 * Puts the items that keep() wants before the others, in their order, and returns
 * how many these are.  Of a map it sees the values.
 */
typedef bool keep_fn(const void *value, const void *arg);
size_t vec_part(struct any_vec *, enum schema_kind, const struct schema *sub,
    keep_fn *keep, const void *arg);

/* Kinds whose values hold all that they are; the others begin with a pointer. */
#define PLAIN_KINDS (1u << K_BOOL | 1u << K_INT | 1u << K_UINT |	\
	1u << K_DOUBLE | 1u << K_DUR | 1u << K_TIME)

/* A struct of zeros has nothing in it, and most have some that are. */
static inline bool
is_zeroed(const struct schema *s, const void *obj)
{
	const char	*p = obj;

	return *p == '\0' && memcmp(p, p + 1, s->size - 1) == 0;
}

/* May the value point to memory?  Most fields of most structs do not. */
static inline bool
value_points(enum schema_kind kind, const struct schema *sub, const void *p)
{
	if (kind == K_STRUCT)
		return !is_zeroed(sub, p);
	return (PLAIN_KINDS >> kind & 1) == 0 && *(void *const *)p != NULL;
}

void value_clear(enum schema_kind, struct schema *sub, void *);
/* Unset: zero, NULL, nil. */
bool value_unset(enum schema_kind, const struct schema *sub, const void *);
/* Unset, or a container with nothing in it. */
bool value_empty(enum schema_kind, const struct schema *sub, const void *);
/*
 * The pairs of a map in order of their keys, pairs of one key in the order they
 * stood; n pointers that the caller frees.
 */
void **map_sorted(const struct any_vec *, size_t size);
/* Are they in that order already, with no key twice? */
bool map_ascends(const struct any_vec *, size_t size);
/* Of pairs with one key the last stays; owned: the others are freed. */
void map_unique(enum schema_kind, struct schema *sub, struct any_vec *,
    bool owned);
/* Text as we hold it: NUL-ended, and NULs in it become '?'. */
char *text_dup(const void *, size_t n);
char *text_copy(char *to, const void *, size_t n);	/* into n + 1 bytes */

/* A K_ANY nests at most so deep, and what it stands in no more than the rest
 * of what a reader of msgpack or JSON takes. */
#define ANY_DEPTH_MAX 32
/* Any JSON value as msgpack; any msgpack value as JSON. */
void any_from_json(const struct json *, struct wbuf *);
void any_to_json(const struct bytes *, struct jw *);
/* Returns the value as a tree, which the caller frees; NULL if it is too deep. */
struct json *any_to_tree(const struct bytes *);
/* "2026-11-22T10:20:19.758Z" */
void time_text(const struct gotime *, char *buf, size_t len);
int time_parse(const char *, struct gotime *);

#endif
