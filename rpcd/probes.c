/*
 * The calls and timers of the probes; see probes.h.
 *
 * The method is Status.Leader, which every version of Consul and disco answers
 * from its own state and without a token.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/log_retry.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/types/errors.h"
#include "rpcd/probes.h"

/* A server has failed a probe if it sends no response of any kind this long. */
#define SILENCE_MS	3000

/* A server that is being probed.  It ends soon after gossip drops it. */
struct probe {
	LIST_ENTRY(probe)	 entry;
	struct probes		*all;
	char			*name, *dc;
	struct ev_timer		*timer;
	struct pool_call	*call;		/* NULL: none is under way */
	uint64_t		 sent_ms;
	bool			 wanted;	/* even if it is not busy */
};

struct probes {
	LIST_HEAD(, probe)	 list;
	struct ev		*ev;
	struct pool		*pool;
	struct servers		*servers;
	const struct probes_ops	*ops;
	void			*arg;
	struct rng		 rng;
};

static void	on_timer(void *);

static void
probe_free(struct probe *p)
{
	LIST_REMOVE(p, entry);
	if (p->call != NULL)
		pool_cancel(p->call);
	ev_timer_free(p->timer);
	free(p->name);
	free(p->dc);
	free(p);
}

static struct probe *
probe_get(struct probes *all, const struct server_id *id)
{
	struct probe	*p;

	LIST_FOREACH(p, &all->list, entry)
		if (strcmp(p->name, id->name) == 0 &&
		    strcmp(str_or(p->dc, ""), str_or(id->dc, "")) == 0)
			return p;
	p = xcalloc(1, sizeof(*p));
	p->all = all;
	p->name = xstrdup(id->name);
	p->dc = xstrdup(id->dc);
	p->timer = ev_timer_new(all->ev, on_timer, p);
	ev_timer_set(p->timer, servers_probe_ms(all->servers, &all->rng));
	LIST_INSERT_HEAD(&all->list, p, entry);
	return p;
}

static void
report(struct probe *p, enum probe_result result)
{
	struct probes		*all = p->all;
	struct probe		*other;
	struct probe_plan	 plan;

	servers_probed(all->servers, p->dc, p->name, result, ev_now(all->ev),
	    &all->rng, &plan);
	p->wanted = plan.again;
	ev_timer_set(p->timer, plan.delay_ms);
	if (plan.other != NULL) {
		other = probe_get(all, plan.other);
		other->wanted = true;
		ev_timer_set(other->timer, 0);
	}
	if (plan.successor != NULL)
		log_retry(LOG_L_WARN, "server %s %s; using server %s instead",
		    p->name, result == PROBE_SILENT ? "does not respond" :
		    "has no leader", plan.successor->name);
	if (plan.changed)
		all->ops->changed(all->arg);
}

static void
on_result(enum pool_result res, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct probe	*p = arg;
	struct rbuf	 r;
	size_t		 address_len = 0;

	p->call = NULL;
	if (res == POOL_OK) {
		rb_init(&r, body, len);
		(void)mp_get_raw(&r, &address_len);
		report(p, rb_ok(&r) && address_len > 0 ? PROBE_LEADER :
		    PROBE_NO_LEADER);
	} else if (err_is_overloaded(error))
		report(p, PROBE_REFUSED);
	else
		report(p, res == POOL_ERROR ? PROBE_NO_LEADER : PROBE_SILENT);
}

/* On a slow link, the response can be far behind those of other calls. */
static void
check_silence(struct probe *p)
{
	uint64_t	 since_ms = pool_call_heard_ms(p->call);
	uint64_t	 now_ms = ev_now(p->all->ev);

	if (since_ms < p->sent_ms)
		since_ms = p->sent_ms;
	if (now_ms - since_ms < SILENCE_MS) {
		ev_timer_set(p->timer, since_ms + SILENCE_MS - now_ms);
		return;
	}
	report(p, PROBE_SILENT);
	p->all->ops->overdue(p->all->arg);
}

static void
send_probe(struct probe *p, const struct server_id *id)
{
	static const uint8_t	 empty_map = 0x80;

	p->sent_ms = ev_now(p->all->ev);
	p->call = pool_call(p->all->pool, id, "Status.Leader", NULL,
	    &empty_map, 1, on_result, p);
	ev_timer_set(p->timer, SILENCE_MS);
}

static void
on_timer(void *arg)
{
	struct probe		*p = arg;
	struct probes		*all = p->all;
	const struct server_id	*id;

	id = servers_find_in(all->servers, p->dc, p->name);
	if (id != NULL && p->call != NULL)
		check_silence(p);
	else if (id == NULL || !servers_have_choice(all->servers, p->dc) ||
	    (!p->wanted && !all->ops->busy(id, all->arg)))
		probe_free(p);
	else
		send_probe(p, id);
}

void
probes_hurry(struct probes *all, const struct server_id *id)
{
	struct probe	*p = probe_get(all, id);

	if (p->call == NULL)
		send_probe(p, id);
}

void
probes_use(struct probes *all, const struct server_id *id, bool read)
{
	if (all != NULL)
		probe_get(all, id)->wanted |= read;
}

struct probes *
probes_new(struct ev *ev, struct pool *pool, struct servers *servers,
    const struct probes_ops *ops, void *arg)
{
	struct probes	*all = xcalloc(1, sizeof(*all));

	LIST_INIT(&all->list);
	all->ev = ev;
	all->pool = pool;
	all->servers = servers;
	all->ops = ops;
	all->arg = arg;
	rng_seed_os(&all->rng);
	return all;
}

void
probes_free(struct probes *all)
{
	struct probe	*p, *next;

	if (all == NULL)
		return;
	LIST_FOREACH_SAFE(p, &all->list, entry, next)
		probe_free(p);
	free(all);
}
