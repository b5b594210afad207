/*
 * Disco.Hints lists the instances whose agents give the hint "down"
 * (common/types/hint.h).  Each has the form of a critical check.
 */
#include <stdlib.h>

#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "common/types/hint.h"
#include "common/types/names.h"

struct search {
	struct {
		uint64_t	*item;
		size_t		 n;
		bool		 set;
	}				down;	/* sorted keys */
	struct indexed_health_checks	found;	/* Its strings are borrowed. */
};

static int
compare_keys(const void *left, const void *right)
{
	const uint64_t	*a = left, *b = right;

	return (*a > *b) - (*a < *b);
}

static void
read_keys(const struct server *srv, struct search *x)
{
	const struct wbuf	*list;
	struct rbuf		 in;

	if (srv->env.hints == NULL ||
	    (list = srv->env.hints(srv->env.arg)) == NULL)
		return;
	rb_init(&in, list->p, list->len);
	for (size_t i = 0; i < list->len / HINT_BYTES; i++) {
		const uint64_t	word = rb_u64(&in);

		if ((word & HINT_MASK) == HINT_DOWN)
			*(uint64_t *)VEC_ADD(&x->down) = word & ~HINT_MASK;
	}
}

static bool
add_if_down(const struct node *n, const struct node_service *s, void *arg)
{
	static char	 critical[] = HEALTH_CRITICAL;
	struct search	*x = arg;
	const uint64_t	 key = hint_key(n->node, str_or(s->id, ""));

	if (bsearch(&key, x->down.item, x->down.n, sizeof(key),
	    compare_keys) != NULL)
		*(struct health_check *)VEC_ADD(&x->found.checks) =
		    (struct health_check){ .node = n->node, .status = critical,
		    .service_id = s->id, .service_name = s->service };
	return true;
}

static void
hint_list_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct service_request	*q = req;
	struct search			 x = { .found.checks.set = true };

	read_keys(srv, &x);
	if (x.down.n > 0) {
		qsort(x.down.item, x.down.n, sizeof(*x.down.item),
		    compare_keys);
		store_each_service(srv->store, NULL,
		    str_or(q->service_name, NULL), add_if_down, &x);
	}
	META_PUT(&x.found, meta);
	reply_schema(r, &indexed_health_checks_schema, &x.found);
	free(x.found.checks.item);
	free(x.down.item);
}

ANSWER_METHOD(hint_list, .rows = &health_check_schema)
