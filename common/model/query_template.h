/*
 * Templates of prepared queries: one query for all names with a prefix.  Every
 * text of its service part may hold ${name.full}, ${name.prefix},
 * ${name.suffix}, ${agent.segment} and ${match(N)}, which is the N-th group of
 * the template's regular expression on the name; $${ stands for ${.  Pure.
 */
#ifndef COMMON_MODEL_QUERY_TEMPLATE_H
#define COMMON_MODEL_QUERY_TEMPLATE_H

#include <stdbool.h>

#include "common/types/kv_session.h"

struct template;

bool template_is(const struct prepared_query *);
/*
 * NULL and the reason, which the caller frees: the template could never work.
 */
struct template *template_new(const struct prepared_query *, char **error);
void template_free(struct template *);		/* NULL is fine */
/*
 * Makes the query for that name, for the caller to clear.  -1 and the reason.
 */
int template_render(const struct template *, const struct prepared_query *,
    const char *name, const char *segment, struct prepared_query *,
    char **error);

#endif
