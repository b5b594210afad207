/*
 * What the tests of views share: views between servers, gossip and a dnsd that a
 * test plays.  DNS may tell of every name but "secret".
 */
#ifndef TESTS_CATALOGD_VIEWS_BENCH_H
#define TESTS_CATALOGD_VIEWS_BENCH_H

#include "catalogd/views/views.h"
#include "tests/unit/common_unit.h"

#define VIEWS 8

struct call { char *method; struct wbuf body; call_fn *fn; void *arg; };

struct bench {
	struct views	*vs;
	struct call	*open[2048];	/* calls under way, oldest first */
	size_t		 nopen;
	struct msg_view	 last;
	int		 sent;
	uint64_t	 to;		/* whom, the last time */
	int		 cancelled;
	size_t		 trim[2];	/* the last request to each worker */
	uint64_t	 now;
	enum member_status n1;		/* what gossip says of that node */
};

void bench_setup(struct bench *);
void bench_teardown(struct bench *);
/* Lets 20 seconds pass. */
void bench_run(struct bench *);
overlay_member_fn bench_member;
/* Forgets a call without an answer. */
void bench_call_done(struct bench *, struct call *);
/* These concern the oldest call. */
void bench_answer(struct bench *, const char *method, struct schema *,
    const void *);
void bench_answer_error(struct bench *, const char *error);
uint64_t bench_asked_index(struct bench *);
/* Adds "web1" on that node to an answer. */
struct check_service_node *bench_instance(struct indexed_check_service_nodes *,
    const char *node, const char *status);

#endif
