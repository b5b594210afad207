/*
 * The queue of results for catalogd.  See outbox.h.
 */
#include <stdlib.h>

#include "checkd/outbox.h"
#include "common/base/limit.h"
#include "common/base/util.h"

/* A link does not report that it has drained. */
#define RETRY_MS	10

struct outbox {
	struct fair_queue	*waiting;
	struct ev_timer		*retry;
	bool			(*congested)(void *);
	void			*arg;
};

static void
flush(void *arg)
{
	struct outbox		*o = arg;
	struct fair_item	*turn;
	struct poll_item	*item;

	while (!o->congested(o->arg)) {
		if ((turn = fair_queue_take(o->waiting)) == NULL)
			return;
		item = turn->arg;
		item->fn(item->arg);
	}
	ev_timer_set(o->retry, RETRY_MS);
}

struct outbox *
outbox_new(struct ev *ev, bool (*congested)(void *), void *arg)
{
	struct outbox *o = xcalloc(1, sizeof(*o));

	o->waiting = limit_turns_new(LIMIT_check_results);
	o->retry = ev_timer_new(ev, flush, o);
	o->congested = congested;
	o->arg = arg;
	return o;
}

void
outbox_free(struct outbox *o)
{
	if (o == NULL)
		return;
	fair_queue_free(o->waiting);
	ev_timer_free(o->retry);
	free(o);
}

void
outbox_add(struct outbox *o, struct poll_item *item)
{
	if (item->turn.client == NULL)
		fair_queue_append(o->waiting, item->owner, &item->turn);
	flush(o);
}
