/*
 * The states and the timer that detect silence; see silence.h.
 *
 *	IDLE --overdue call--> ASKING_ONE --> ASKING_ALL --> SILENT
 *
 * Any response leads back to IDLE.  So does a state in which no call is left
 * waiting, because a caller whose connection is refused gets an error anyway.
 */
#include <stdlib.h>

#include "rpcd/silence.h"

/*
 * The other servers are not probed at once, or a short pause of one server
 * would make all its clients open new connections.
 */
#define ASKING_ONE_MS	1000
#define ASKING_ALL_MS	2000

enum state {
	IDLE,
	ASKING_ONE,	/* The preferred server is being probed. */
	ASKING_ALL,	/* All servers are being probed. */
	SILENT,
	SILENT_RETRY	/* All calls had failed, and new probes were sent. */
};

struct silence {
	struct pool	*pool;
	struct servers	*servers;
	struct probes	*probes;
	struct ev_timer	*timer;
	struct rng	 rng;
	enum state	 state;
	silence_fn	*fn;
	void		*arg;
};

bool
silence_observed(const struct silence *s)
{
	return s != NULL && (s->state == SILENT || s->state == SILENT_RETRY);
}

static void
probe_all(struct silence *s)
{
	struct strs	names;

	servers_shuffled(s->servers, &s->rng, &names);
	for (size_t i = 0; i < names.n; i++)
		probes_hurry(s->probes, servers_find(s->servers,
		    names.item[i]));
	strs_clear(&names);
}

static void
set_state(struct silence *s, enum state state)
{
	const struct server_id	*first;
	bool			 before = silence_observed(s);

	s->state = state;
	switch (state) {
	case IDLE:
		ev_timer_stop(s->timer);
		break;
	case ASKING_ONE:
		if ((first = servers_first(s->servers)) != NULL)
			probes_hurry(s->probes, first);
		ev_timer_set(s->timer, ASKING_ONE_MS);
		break;
	case ASKING_ALL:
		probe_all(s);
		ev_timer_set(s->timer, ASKING_ALL_MS);
		break;
	case SILENT:
	case SILENT_RETRY:
		probe_all(s);
		ev_timer_set(s->timer, servers_probe_ms(s->servers, &s->rng));
		break;
	}
	if (silence_observed(s) != before)
		s->fn(!before, s->arg);
}

/* A dial that has just timed out must not end the silence. */
static void
on_timer(void *arg)
{
	struct silence	*s = arg;

	if (pool_is_busy(s->pool, NULL))
		set_state(s, s->state == ASKING_ONE ? ASKING_ALL : SILENT);
	else
		set_state(s, s->state == SILENT ? SILENT_RETRY : IDLE);
}

static void
on_heard(void *arg)
{
	struct silence	*s = arg;

	if (s->state != IDLE)
		set_state(s, IDLE);
}

void
silence_suspect(struct silence *s)
{
	if (s != NULL && s->state == IDLE)
		set_state(s, ASKING_ONE);
}

void
silence_new_server(struct silence *s)
{
	if (s != NULL && s->state != IDLE)
		set_state(s, ASKING_ONE);
}

struct silence *
silence_new(struct ev *ev, struct pool *pool, struct servers *servers,
    struct probes *probes, silence_fn *fn, void *arg)
{
	struct silence	*s = xcalloc(1, sizeof(*s));

	s->pool = pool;
	s->servers = servers;
	s->probes = probes;
	s->timer = ev_timer_new(ev, on_timer, s);
	s->fn = fn;
	s->arg = arg;
	rng_seed_os(&s->rng);
	pool_set_heard(pool, on_heard, s);
	return s;
}

void
silence_free(struct silence *s)
{
	if (s == NULL)
		return;
	pool_set_heard(s->pool, NULL, NULL);
	ev_timer_free(s->timer);
	free(s);
}
