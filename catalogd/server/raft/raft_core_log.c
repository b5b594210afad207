/*
 * Entries in memory, from being proposed until neither this server nor a
 * follower needs them.  Which of them count is libraft's to say.
 */
#include "catalogd/server/raft/raft_core_i.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"

struct slot *
rcore_slots_add(struct slots *s)
{
	if (s->head > 0 && s->head == s->n)
		s->head = s->n = 0;
	if (s->n == s->cap) {
		if (s->head > s->cap / 2) {
			memmove(s->item, s->item + s->head,
			    (s->n - s->head) * sizeof(*s->item));
			s->n -= s->head;
			s->head = 0;
		} else {
			s->cap = s->cap == 0 ? 64 : s->cap * 2;
			s->item = xreallocarray(s->item, s->cap,
			    sizeof(*s->item));
		}
	}
	memset(&s->item[s->n], 0, sizeof(*s->item));
	return &s->item[s->n++];
}

size_t
rcore_slots_count(const struct slots *s)
{
	return s->n - s->head;
}

static void
slots_shift(struct slots *s)
{
	s->bytes -= s->item[s->head].len + sizeof(struct slot);
	free(s->item[s->head++].p);
}

void
rcore_slots_free(struct slots *s)
{
	while (s->head < s->n)
		free(s->item[s->head++].p);
	free(s->item);
	memset(s, 0, sizeof(*s));
}

struct slot *
rcore_slot(const struct rcore *c, uint64_t index)
{
	uint64_t first;

	if (rcore_slots_count(&c->log) == 0)
		return NULL;
	first = c->log.item[c->log.head].index;
	if (index < first || index - first >= rcore_slots_count(&c->log))
		return NULL;
	return &c->log.item[c->log.head + (size_t)(index - first)];
}

void
rcore_lose_tag(struct rcore *c, struct slot *s)
{
	void *tag = s->tag;

	s->tag = NULL;
	if (tag != NULL)
		c->ops.lost(tag, true, c->ops.arg);
}

/* Drops all entries from that index on: the leader has others there. */
void
rcore_log_truncate(struct rcore *c, uint64_t index)
{
	struct slot *s;

	while (rcore_slots_count(&c->log) > 0 &&
	    (s = &c->log.item[c->log.n - 1])->index >= index) {
		if (s->index <= c->applied) {
			c->broken = "an applied entry was replaced";
			return;
		}
		rcore_lose_tag(c, s);
		c->log.bytes -= s->len + sizeof(*s);
		free(s->p);
		c->log.n--;
	}
}

/* Takes the memory at p. */
struct slot *
rcore_log_add(struct rcore *c, uint64_t index, uint64_t term, int type, void *p,
    size_t len)
{
	struct slot *s = rcore_slots_add(&c->log);

	s->index = index;
	s->term = term;
	s->type = type;
	s->p = p;
	s->len = len;
	c->log.bytes += len + sizeof(*s);
	return s;
}

void
rcore_extend_window(struct rcore *c, uint64_t bytes)
{
	c->extension = bytes;
}

/*
 * Returns true if this server leads and needs the entry for a member.  The next
 * message to a member also names the term of the last entry that it has.
 */
static bool
is_needed(const struct rcore *c, uint64_t index)
{
	const struct raft_configuration *conf = &c->core.configuration;
	raft_index match;

	for (unsigned i = 0; i < conf->n; i++)
		if (conf->servers[i].id != c->conf.id &&
		    raft_match_index(&c->core, conf->servers[i].id,
		    &match) == 0 && match <= index)
			return true;
	return false;
}

/*
 * Drops the oldest applied entries, once there are more than the window keeps
 * for followers.  The first entry stays until there is a second: libraft takes
 * a snapshot of the first alone for an entry, and never sends it.
 */
void
rcore_log_trim(struct rcore *c)
{
	size_t keep = c->core.configuration.n > 1 ? c->conf.window : 0;

	if (c->applied < RCORE_SNAPSHOT_MIN)
		return;
	while (rcore_slots_count(&c->log) > 0 &&
	    c->log.item[c->log.head].index <= c->applied &&
	    c->log.bytes > keep && (c->log.bytes - keep > c->extension ||
	    !is_needed(c, c->log.item[c->log.head].index)))
		slots_shift(&c->log);
}

void
rcore_forget(struct rcore *c, uint64_t index)
{
	while (rcore_slots_count(&c->log) > 0 &&
	    c->log.item[c->log.head].index <= index)
		slots_shift(&c->log);
}

/* Terms never fall along a log, so an entry need not be in memory for this. */
void
rcore_log_compare(struct rcore *c, uint64_t index, uint64_t term)
{
	const struct slot *s = rcore_slot(c, c->core.commit_index);
	uint64_t commit = s != NULL ? s->index : c->applied;
	uint64_t commit_term = s != NULL ? s->term : c->applied_term;

	if (index < commit && (s = rcore_slot(c, index)) != NULL)
		c->diverged |= term != s->term;
	else
		c->diverged |= (index <= commit && term > commit_term) ||
		    (index >= commit && term < commit_term);
	/* The last entries may have been acknowledged, so they are rescued too. */
	if (c->diverged && rcore_only_replayed(c) && !c->conf.rescued) {
		c->core.commit_index = raft_last_index(&c->core);
		rcore_resume(c, c->now);
	}
}
