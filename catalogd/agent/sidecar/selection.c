/*
 * Selections of instances; see selection.h.  The rows are in an array in random
 * order, so the first ones that a selection can use are a uniform sample, which
 * changes little when the list changes.
 */
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/sidecar/selection.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/proxy/balance.h"

/* The flags that a selection has for each row. */
#define DUE		0x01	/* it waits for the next batch */
#define IN_BATCH	0x02	/* it waits in this batch */
#define USABLE		0x04
#define CHANGED		0x08	/* it was evaluated in this batch */
#define SENT		0x10	/* proxyd's table has it */

struct row {
	RB_ENTRY(row)		 entry;
	struct bytes		 key;		/* in the list */
	uint64_t		 serial;
	size_t			 at;		/* its position in the array */
	struct sidecar_instance	 instance;	/* as last found usable */
};

struct instance_set {
	RB_HEAD(instance_rows, row) by_key;
	struct row		**rows;
	size_t			 n, capacity;
	uint64_t		 last_serial;
	LIST_HEAD(, selection)	 selections;
	size_t			 sample_size;
	struct rng		 rng;
};

struct selection {
	LIST_ENTRY(selection)	 entry;
	struct instance_set	*set;
	uint8_t			*flags;		/* by position */
	size_t			 cursor;	/* a position */
	size_t			 left, usable;	/* rows IN_BATCH and USABLE */
	size_t			 share;		/* when the last batch ended */
	struct wbuf		 removed;	/* serials that proxyd has */
	bool			 is_subset;
	bool			 due, in_batch;
	bool			 filled;	/* a batch has ended */
};

/* A message that is being built.  Its rows borrow their fields. */
struct message {
	struct sidecar_instance_vec	 rows;
	selection_send_fn		*send;
	void				*arg;
};

static int
compare_rows(const struct row *left, const struct row *right)
{
	const struct bytes *a = &left->key, *b = &right->key;

	if (a->n != b->n)
		return a->n < b->n ? -1 : 1;
	return a->n == 0 ? 0 : memcmp(a->p, b->p, a->n);
}

RB_PROTOTYPE(instance_rows, row, entry, compare_rows)
RB_GENERATE(instance_rows, row, entry, compare_rows)

/* ---- the set ---- */

/* Makes room for one more row, and releases the room that is far from used. */
static void
fit_arrays(struct instance_set *set)
{
	struct selection *s;

	if (set->n < set->capacity && set->n >= set->capacity / 4)
		return;
	set->capacity = 2 * set->n + 1;
	set->rows = xreallocarray(set->rows, set->capacity,
	    sizeof(struct row *));
	LIST_FOREACH(s, &set->selections, entry)
		s->flags = xreallocarray(s->flags, set->capacity, 1);
}

static void
move_row(struct instance_set *set, size_t from, size_t to)
{
	struct selection *s;

	if (from == to)
		return;
	set->rows[to] = set->rows[from];
	set->rows[to]->at = to;
	LIST_FOREACH(s, &set->selections, entry)
		s->flags[to] = s->flags[from];
}

static void
add_row(struct instance_set *set, const struct list_row *change)
{
	struct row		*row = xcalloc(1, sizeof(*row));
	struct selection	*s;

	bytes_set(&row->key, change->key, change->key_len);
	row->serial = ++set->last_serial;
	row->at = rng_below(&set->rng, (uint32_t)set->n + 1);
	RB_INSERT(instance_rows, &set->by_key, row);
	move_row(set, row->at, set->n++);
	set->rows[row->at] = row;
	LIST_FOREACH(s, &set->selections, entry)
		s->flags[row->at] = DUE;
	fit_arrays(set);
}

static void
remove_row(struct instance_set *set, struct row *row)
{
	struct selection *s;

	LIST_FOREACH(s, &set->selections, entry) {
		s->left -= (s->flags[row->at] & IN_BATCH) != 0;
		s->usable -= (s->flags[row->at] & USABLE) != 0;
		if (s->flags[row->at] & SENT)
			wb_bytes(&s->removed, &row->serial, sizeof(row->serial));
	}
	move_row(set, --set->n, row->at);
	fit_arrays(set);
	RB_REMOVE(instance_rows, &set->by_key, row);
	schema_clear(&sidecar_instance_schema, &row->instance);
	free(row->key.p);
	free(row);
}

void
instance_set_change(struct instance_set *set, const struct list_row *change)
{
	struct selection	*s;
	struct row		*row, wanted = { .key = {
		.p = (uint8_t *)(uintptr_t)change->key, .n = change->key_len
	} };

	row = RB_FIND(instance_rows, &set->by_key, &wanted);
	LIST_FOREACH(s, &set->selections, entry) {
		s->due = true;
		if (row != NULL)
			s->flags[row->at] |= DUE;
	}
	if (row == NULL && change->data != NULL)
		add_row(set, change);
	else if (row != NULL && change->data == NULL)
		remove_row(set, row);
}

struct instance_set *
instance_set_new(void)
{
	struct instance_set *set = xcalloc(1, sizeof(*set));

	rng_seed_os(&set->rng);
	fit_arrays(set);
	return set;
}

void
instance_set_free(struct instance_set *set)
{
	while (set->n > 0)
		remove_row(set, set->rows[set->n - 1]);
	free(set->rows);
	free(set);
}

/* ---- the budget ---- */

static size_t
share_of(const struct selection *s, size_t sample_size)
{
	return s->is_subset && s->usable > sample_size ? sample_size :
	    s->usable;
}

static bool
fits_budget(const struct instance_set *set, size_t sample_size)
{
	const struct selection	*s;
	size_t			 rows = 0;

	LIST_FOREACH(s, &set->selections, entry)
		if (s->is_subset)
			rows += share_of(s, sample_size);
	return rows <= SELECTION_FACTOR * set->n;
}

/* Finds the largest size of a sample that fits. */
static void
divide_budget(struct instance_set *set)
{
	size_t low = BALANCE_SAMPLE, high = set->n, middle;

	while (low < high) {
		middle = high - (high - low) / 2;
		if (fits_budget(set, middle))
			low = middle;
		else
			high = middle - 1;
	}
	set->sample_size = low;
}

/* ---- selections ---- */

struct selection *
selection_new(struct instance_set *set, bool is_subset)
{
	struct selection *s = xcalloc(1, sizeof(*s));

	s->set = set;
	s->is_subset = is_subset;
	s->due = true;
	s->flags = memset(xmalloc(set->capacity), DUE, set->capacity);
	wb_init(&s->removed, 0);
	LIST_INSERT_HEAD(&set->selections, s, entry);
	return s;
}

void
selection_free(struct selection *s)
{
	LIST_REMOVE(s, entry);
	divide_budget(s->set);
	wb_free(&s->removed);
	free(s->flags);
	free(s);
}

bool
selection_is_due(const struct selection *s)
{
	return s->due || s->in_batch ||
	    s->share != share_of(s, s->set->sample_size);
}

static void
begin_batch(struct selection *s)
{
	s->due = false;
	s->in_batch = true;
	s->cursor = 0;
	for (size_t i = 0; i < s->set->n; i++)
		if (s->flags[i] & DUE) {
			s->flags[i] ^= DUE | IN_BATCH;
			s->left++;
		}
}

bool
selection_next(struct selection *s, struct list_row *next)
{
	const struct instance_set *set = s->set;

	if (!s->in_batch)
		begin_batch(s);
	if (s->left == 0)
		return false;
	/* A change of the list can move a row behind the cursor. */
	while (s->cursor >= set->n || !(s->flags[s->cursor] & IN_BATCH))
		s->cursor = s->cursor < set->n ? s->cursor + 1 : 0;
	*next = (struct list_row){
		.key = set->rows[s->cursor]->key.p,
		.key_len = set->rows[s->cursor]->key.n
	};
	return true;
}

void
selection_decide(struct selection *s, struct sidecar_instance *instance)
{
	struct row	*row = s->set->rows[s->cursor];
	uint8_t		*flags = &s->flags[s->cursor];

	s->left--;
	s->usable -= (*flags & USABLE) != 0;
	*flags &= SENT;
	if (instance->address == NULL)
		return;
	s->usable++;
	*flags |= USABLE | CHANGED;
	schema_clear(&sidecar_instance_schema, &row->instance);
	row->instance = *instance;
}

/* ---- messages ---- */

static void
send_message(struct message *m)
{
	m->send(&m->rows, m->arg);
	free(m->rows.item);
	m->rows = (struct sidecar_instance_vec){ 0 };
}

/* Without an instance, the row is a removal. */
static void
add_to_message(struct message *m, void *serial,
    const struct sidecar_instance *instance)
{
	struct sidecar_instance *row;

	if (m->rows.n == SELECTION_MESSAGE_ROWS)
		send_message(m);
	row = VEC_ADD(&m->rows);
	if (instance != NULL)
		*row = *instance;
	row->key = (struct bytes){ serial, sizeof(uint64_t), true };
}

/* Adds the row to the message or to the removals, if proxyd needs that. */
static void
update_row(struct selection *s, size_t at, bool wanted, struct message *m)
{
	struct row	*row = s->set->rows[at];
	uint8_t		*flags = &s->flags[at];

	if (wanted && (*flags & (SENT | CHANGED)) != SENT)
		add_to_message(m, &row->serial, &row->instance);
	else if (!wanted && (*flags & SENT))
		wb_bytes(&s->removed, &row->serial, sizeof(row->serial));
	*flags = (*flags & (DUE | USABLE)) | (wanted ? SENT : 0);
}

size_t
selection_end_batch(struct selection *s, selection_send_fn *send, void *arg)
{
	struct instance_set	*set = s->set;
	struct message		 m = { .send = send, .arg = arg };
	size_t			 i, room;
	bool			 wanted, seek_local;

	divide_budget(set);
	room = s->share = share_of(s, set->sample_size);
	seek_local = room < s->usable;
	for (i = 0; i < set->n; i++) {
		wanted = (s->flags[i] & USABLE) && room > 0;
		room -= wanted;
		if (seek_local && (s->flags[i] & USABLE) &&
		    set->rows[i]->instance.local) {
			wanted = true;
			seek_local = false;
		}
		update_row(s, i, wanted, &m);
	}
	for (i = 0; i < s->removed.len; i += sizeof(uint64_t))
		add_to_message(&m, s->removed.p + i, NULL);
	if (m.rows.n > 0 || !s->filled)
		send_message(&m);
	wb_free(&s->removed);
	wb_init(&s->removed, 0);
	s->in_batch = false;
	s->filled = true;
	return set->n;
}

void
selection_send_all(const struct selection *s, selection_send_fn *send,
    void *arg)
{
	struct message m = { .send = send, .arg = arg };

	for (size_t i = 0; i < s->set->n; i++)
		if (s->flags[i] & SENT)
			add_to_message(&m, &s->set->rows[i]->serial,
			    &s->set->rows[i]->instance);
	send_message(&m);
}
