/*
 * What the tests of views share: views between servers, gossip and a dnsd that a
 * test plays.  DNS may tell of every name but "secret".
 */
#ifndef TESTS_CATALOGD_VIEWS_BENCH_H
#define TESTS_CATALOGD_VIEWS_BENCH_H

#include "catalogd/agent/views/views.h"
#include "tests/unit/common_unit.h"

#define VIEWS 8

struct call { char *method; struct wbuf body; call_fn *fn; void *arg; };

struct bench {
	struct views	*vs;
	struct call	*open[2048];	/* calls under way, oldest first */
	size_t		 nopen;
	struct list_reader *list[2048];	/* lists that are followed */
	size_t		 nlists;
	struct msg_view	 last;		/* with partial ones applied to it */
	size_t		 rows;		/* of the last message, if partial */
	int		 refreshed;	/* calls of list_refresh() */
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
/* These concern the oldest list.  It reports the rows that differ. */
void bench_list(struct bench *, const struct indexed_check_service_nodes *);
void bench_list_error(struct bench *, const char *error);
/* Adds "web1" on that node to an answer. */
struct check_service_node *bench_instance(struct indexed_check_service_nodes *,
    const char *node, const char *status);

#endif
