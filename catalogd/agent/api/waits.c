/*
 * The index of waiting calls; see waits.h.
 */
#include <string.h>

#include "catalogd/agent/api/request.h"

#define ASKING_MS	100	/* poll interval for an unresolved token */

static enum wait_topic
topic_of(const struct agent_wait *w)
{
	return w->entry.asking ? WAIT_TOKEN : w->entry.topic;
}

static int
arrival_cmp(const struct agent_wait *a, const struct agent_wait *b)
{
	return (a->entry.number > b->entry.number) -
	    (a->entry.number < b->entry.number);
}

static int
topic_cmp(const struct agent_wait *a, const struct agent_wait *b)
{
	int	c = (int)topic_of(a) - (int)topic_of(b);

	if (c == 0)
		c = strcmp(a->entry.key, b->entry.key);
	return c != 0 ? c : arrival_cmp(a, b);
}

static int
due_cmp(const struct agent_wait *a, const struct agent_wait *b)
{
	if (a->entry.due_ms != b->entry.due_ms)
		return a->entry.due_ms < b->entry.due_ms ? -1 : 1;
	return arrival_cmp(a, b);
}

RB_GENERATE_INTERNAL(wait_topics, agent_wait, entry.by_topic, topic_cmp,
    static __attribute__((unused)))
RB_GENERATE_INTERNAL(wait_deadlines, agent_wait, entry.by_due, due_cmp,
    static __attribute__((unused)))

void
waits_init(struct waits *all)
{
	*all = (struct waits){};
	TAILQ_INIT(&all->woken);
}

void
waits_add(struct agent_wait *w)
{
	struct waits	*all = &w->api->waits;

	w->entry = (struct wait_entry){
		.key = "", .number = ++all->arrivals, .due_ms = w->until
	};
	RB_INSERT(wait_topics, &all->by_topic, w);
	RB_INSERT(wait_deadlines, &all->by_due, w);
}

void
waits_remove(struct agent_wait *w)
{
	struct waits	*all = &w->api->waits;

	RB_REMOVE(wait_topics, &all->by_topic, w);
	RB_REMOVE(wait_deadlines, &all->by_due, w);
	if (w->entry.woken)
		TAILQ_REMOVE(&all->woken, w, entry.queue);
}

/* ---- changes of a wait ---- */

static void
set_due(struct agent_wait *w, uint64_t due_ms)
{
	RB_REMOVE(wait_deadlines, &w->api->waits.by_due, w);
	w->entry.due_ms = due_ms;
	RB_INSERT(wait_deadlines, &w->api->waits.by_due, w);
}

void
wait_set_topic(struct agent_wait *w, enum wait_topic topic, const char *key)
{
	RB_REMOVE(wait_topics, &w->api->waits.by_topic, w);
	w->entry.topic = topic;
	w->entry.key = key;
	RB_INSERT(wait_topics, &w->api->waits.by_topic, w);
}

void
wait_set_deadline(struct agent_wait *w, uint64_t until)
{
	w->until = until;
	if (!w->entry.asking)
		set_due(w, until);
}

void
wait_set_asking(struct agent_wait *w, bool asking, uint64_t now)
{
	if (!asking && !w->entry.asking)
		return;
	RB_REMOVE(wait_topics, &w->api->waits.by_topic, w);
	w->entry.asking = asking;
	RB_INSERT(wait_topics, &w->api->waits.by_topic, w);
	set_due(w, asking ? now + ASKING_MS : w->until);
}

/* ---- lookups ---- */

static struct agent_wait *
first_from(struct waits *all, enum wait_topic topic, const char *key)
{
	struct agent_wait	first = { .entry = { .topic = topic, .key = key } };

	return RB_NFIND(wait_topics, &all->by_topic, &first);
}

struct agent_wait *
waits_next(struct waits *all, enum wait_topic topic, struct agent_wait *w)
{
	w = w == NULL ? first_from(all, topic, "") :
	    RB_NEXT(wait_topics, &all->by_topic, w);
	return w != NULL && topic_of(w) == topic ? w : NULL;
}

struct agent_wait *
waits_first_due(struct waits *all)
{
	return RB_MIN(wait_deadlines, &all->by_due);
}

/* ---- waking ---- */

static void
wake(struct waits *all, struct agent_wait *w)
{
	if (!w->entry.woken)
		TAILQ_INSERT_TAIL(&all->woken, w, entry.queue);
	w->entry.woken = true;
}

void
waits_wake(struct waits *all, enum wait_topic topic, const char *key)
{
	struct agent_wait	*w;

	if (RB_EMPTY(&all->by_topic))
		return;
	for (w = first_from(all, topic, str_or(key, ""));
	    w != NULL && topic_of(w) == topic &&
	    (key == NULL || strcmp(w->entry.key, key) == 0);
	    w = RB_NEXT(wait_topics, &all->by_topic, w))
		wake(all, w);
}

void
waits_wake_due(struct waits *all, uint64_t now)
{
	for (struct agent_wait *w = waits_first_due(all);
	    w != NULL && w->entry.due_ms <= now;
	    w = RB_NEXT(wait_deadlines, &all->by_due, w))
		wake(all, w);
}

struct agent_wait *
waits_take_woken(struct waits *all)
{
	struct agent_wait	*w = TAILQ_FIRST(&all->woken);

	if (w == NULL)
		return NULL;
	TAILQ_REMOVE(&all->woken, w, entry.queue);
	w->entry.woken = false;
	return w;
}
