/*
 * The queue of check states that wait for the disk.  See state_queue.h.
 */
#include <bsd/sys/tree.h>

#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/state_queue.h"
#include "common/base/limit.h"
#include "common/base/util.h"

/* The writer gets no further state while it has this much. */
#define WRITING_BYTES	(256u << 10)
#define FILE_BYTES	1024	/* what a file counts besides its text */

struct queued_state {
	RB_ENTRY(queued_state)	 entry;
	struct fair_item	 turn;
	struct state_queue	*queue;
	char			*path;
	struct persisted_state	 state;
	size_t			 cost;		/* while the writer has it */
};

struct state_queue {
	struct writer		*writer;
	writer_done_fn		*done;
	void			*arg;
	RB_HEAD(queued_states, queued_state) waiting;
	struct fair_queue	*turns;
	size_t			 writing;	/* the sum of the costs */
};

static void	feed_writer(struct state_queue *);

static int
path_cmp(const struct queued_state *a, const struct queued_state *b)
{
	return strcmp(a->path, b->path);
}

RB_GENERATE_INTERNAL(queued_states, queued_state, entry, path_cmp,
    static __attribute__((unused)))

static struct queued_state *
find_waiting(struct state_queue *q, const char *path)
{
	struct queued_state	key = { .path = (char *)(uintptr_t)path };

	return RB_FIND(queued_states, &q->waiting, &key);
}

static void
state_free(struct queued_state *s)
{
	schema_clear(&persisted_state_schema, &s->state);
	free(s->path);
	free(s);
}

static void
end_write(struct queued_state *s, int error)
{
	s->queue->writing -= s->cost;
	s->queue->done(s->queue->arg, error);
	state_free(s);
}

static void
on_written(void *arg, int error)
{
	struct queued_state	*s = arg;
	struct state_queue	*q = s->queue;

	end_write(s, error);
	feed_writer(q);
}

/* Without fsync, because a check that loses its state begins as critical. */
static void
begin_write(struct state_queue *q, struct queued_state *s)
{
	struct writer_file	 file = { .op = WRITER_REPLACE_LAZY,
				    .path = s->path, .mode = 0600 };
	char			*text;
	int			 error;

	text = persist_encode(&persisted_state_schema, &s->state, &file.len);
	file.data = text;
	s->cost = FILE_BYTES + file.len;
	q->writing += s->cost;
	if ((error = writer_change(q->writer, &file, on_written, s)) != 0)
		end_write(s, error);
	free(text);
}

static void
feed_writer(struct state_queue *q)
{
	struct fair_item	*turn;

	while (q->writing < WRITING_BYTES &&
	    (turn = fair_queue_take(q->turns)) != NULL) {
		RB_REMOVE(queued_states, &q->waiting, turn->arg);
		begin_write(q, turn->arg);
	}
}

struct state_queue *
state_queue_new(struct writer *writer, writer_done_fn *done, void *arg)
{
	struct state_queue	*q = xcalloc(1, sizeof(*q));

	q->writer = writer;
	q->done = done;
	q->arg = arg;
	RB_INIT(&q->waiting);
	q->turns = limit_turns_new(LIMIT_check_results);
	return q;
}

void
state_queue_free(struct state_queue *q)
{
	if (q == NULL)
		return;
	fair_queue_free(q->turns);
	free(q);
}

void
state_queue_put(struct state_queue *q, const char *owner, const char *path,
    const struct persisted_state *state)
{
	struct queued_state	*s = find_waiting(q, path);

	if (s == NULL) {
		s = xcalloc(1, sizeof(*s));
		s->queue = q;
		s->path = xstrdup(path);
		RB_INSERT(queued_states, &q->waiting, s);
	}
	schema_clear(&persisted_state_schema, &s->state);
	schema_copy(&persisted_state_schema, &s->state, state);
	fair_queue_add(q->turns, &s->turn, owner, s);
	feed_writer(q);
}

void
state_queue_cancel(struct state_queue *q, const char *path)
{
	struct queued_state	*s = find_waiting(q, path);

	if (s == NULL)
		return;
	fair_queue_remove(&s->turn);
	RB_REMOVE(queued_states, &q->waiting, s);
	state_free(s);
}
