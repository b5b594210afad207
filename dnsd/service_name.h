/*
 * The precedence of service names and tags that contain dots.  Pure.
 *
 * In "a.b.c.service.consul", the service is "c" if that is registered, whether
 * or not an instance is healthy or has the tags.  Otherwise it is "b.c" or
 * "a.b.c", and if both are registered, the name has no answer.  Registering a
 * name with a dot therefore never diverts the queries of another service.  For
 * the same reason, there is no answer if DNS may not read one of these names,
 * because such a service may exist.
 *
 * The other labels are tags, all of which an instance must have.  From left to
 * right, each is the longest run of labels that any instance has as one tag.
 */
#ifndef DNSD_SERVICE_NAME_H
#define DNSD_SERVICE_NAME_H

#include "dnsd/question.h"
#include "dnsd/view.h"

/* These bound the work for a query. */
#define SERVICE_LABELS_MAX	8
#define SERVICE_TAGS_MAX	8

enum presence {
	SERVICE_PRESENT,
	SERVICE_ABSENT,
	SERVICE_HIDDEN,		/* DNS may not read a service of that name */
	SERVICE_AMBIGUOUS,	/* only from service_choose() */
	SERVICE_PENDING,	/* a lookup is in progress */
	SERVICE_UNKNOWN		/* no server can be asked */
};
/* Is the service in the question's `name` registered? */
typedef enum presence presence_fn(const struct question *, void *arg);

/*
 * Changes a Q_SERVICE to the shortest registered service that it can stand for,
 * and returns SERVICE_PRESENT if that is to be answered.  After SERVICE_HIDDEN
 * or SERVICE_AMBIGUOUS, *problem is a clause with the reason, which the caller
 * frees; the argument may be NULL.  The shortest name is looked up first.  If
 * it is absent, the lookups of the others overlap.
 */
enum presence service_choose(struct question *, presence_fn *, void *arg,
    char **problem);

/*
 * Writes the DNS name of a service (Q_SERVICE) or node (Q_NODE), and returns
 * its length.  Returns 0 if that is no valid name.
 */
size_t service_or_node_name(const struct dns_zone *, enum question_kind,
    const char *name, uint8_t out[DNS_NAME_MAX]);
/*
 * As service_choose(), but the service with this name counts as registered.
 */
enum presence service_reach(struct question *, const char *name, presence_fn *,
    void *arg, char **problem);
/*
 * Returns NULL if a query for its DNS name leads to the service or node, or if
 * that is not known.  Otherwise returns the reason as a clause, which the
 * caller frees.  The function is called only for other services than this one.
 */
char *name_problem(const struct dns_zone *, enum question_kind,
    const char *name, presence_fn *, void *arg);

/* The tags of a question.  They point into it. */
struct tag_list {
	size_t		 n;
	struct {
		const char	*text;
		size_t		 len;
	}		 tag[SERVICE_TAGS_MAX];
};
/* The view is that of the question's service, or NULL. */
void tag_list_split(struct tag_list *, const struct question *,
    const struct view *);

/* Does the instance have all tags, apart from the first `skip`? */
static inline bool
tag_list_matches(const struct tag_list *l, size_t skip, const struct inst *i)
{
	size_t	k;

	for (k = skip; k < l->n; k++)
		if (!inst_has_tag(i, l->tag[k].text, l->tag[k].len))
			return false;
	return true;
}

#endif
