/*
 * Samples of when entries were applied.  Older samples lie further apart, so
 * the error of an age is a few percent of it.  For the time before this server
 * started, the history gives a coarser bound.
 */
#include "catalogd/server/core/index_time.h"

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "common/base/duration.h"
#include "common/base/util.h"

#define SAMPLES_MAX	512
#define STEP_MS		1000

struct index_times {
	/* All entries up to the index had been applied by that time. */
	struct { uint64_t index, ms; }	sample[SAMPLES_MAX];
	size_t				n;
};

/* Drops the sample whose loss adds the smallest relative error. */
static void
thin_out(struct index_times *t, uint64_t now)
{
	double	least = 0, error;
	size_t	at = 0;

	for (size_t i = 1; i + 1 < t->n; i++) {
		error = (double)(t->sample[i + 1].ms - t->sample[i - 1].ms) /
		    (double)(now - t->sample[i - 1].ms);
		if (at == 0 || error < least) {
			least = error;
			at = i;
		}
	}
	t->n--;
	memmove(&t->sample[at], &t->sample[at + 1],
	    (t->n - at) * sizeof(*t->sample));
}

void
index_time_applied(struct server *srv, uint64_t index)
{
	uint64_t		 now = ev_now(srv->ev);
	struct index_times	*t;

	if (srv->index_times == NULL)
		srv->index_times = xcalloc(1, sizeof(*srv->index_times));
	t = srv->index_times;
	if (t->n == 0 || now >= t->sample[t->n - 1].ms) {
		if (t->n == SAMPLES_MAX)
			thin_out(t, now);
		t->sample[t->n++].ms = now + STEP_MS;
	}
	t->sample[t->n - 1].index = index;
}

static bool
take_time(const struct history_row *r, void *arg)
{
	*(int64_t *)arg = gotime_ns(&r->time);
	return false;
}

uint64_t
index_time_age(const struct server *srv, uint64_t index)
{
	const struct index_times	*t = srv->index_times;
	uint64_t			 now = ev_now(srv->ev), sampled = 0;
	int64_t				 now_ns = ev_wall_ns(), row_ns = now_ns;
	uint64_t			 recorded;

	for (size_t i = t != NULL ? t->n : 0;
	    i-- > 0 && t->sample[i].index >= index;)
		if (t->sample[i].ms < now)
			sampled = (now - t->sample[i].ms) / 1000;
	store_each_history_after(srv->store, index, take_time, &row_ns);
	recorded = row_ns < now_ns ? (uint64_t)(now_ns - row_ns) / NS_PER_S : 0;
	return sampled > recorded ? sampled : recorded;
}

void
index_time_free(struct server *srv)
{
	free(srv->index_times);
}
