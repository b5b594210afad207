/*
 * The relay of hints; see hints.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/hints.h"
#include "catalogd/node/dns.h"
#include "catalogd/node/hints.h"

/* A worker that has more than this waiting gets the list after RETRY_MS. */
#define BACKLOG_BYTES	(1u << 20)
#define RETRY_MS	100

struct hint_relay {
	struct own_hints own;
	struct wbuf	 sent;		/* gossipd has these of ours */
	struct wbuf	 all;		/* as gossipd has sent them */
	bool		 resend;	/* to gossipd, which may have others */
	bool		 enabled;
	bool		 behind[DNS_WORKERS_MAX];
};

void
hints_start(struct catalogd *c)
{
	c->hints = xcalloc(1, sizeof(*c->hints));
	wb_init(&c->hints->sent, 0);
	wb_init(&c->hints->all, 0);
}

void
hints_stop(struct catalogd *c)
{
	if (c->hints == NULL)
		return;
	own_hints_clear(&c->hints->own);
	wb_free(&c->hints->sent);
	wb_free(&c->hints->all);
	free(c->hints);
	c->hints = NULL;
}

static void
mark_workers(struct catalogd *c)
{
	for (unsigned i = 0; i < c->dns->n; i++)
		c->hints->behind[i] = true;
}

void
hints_link(struct catalogd *c, enum proc peer, struct ipc *link)
{
	if (peer == PROC_CHECKD && link == NULL) {
		own_hints_checkd_lost(c->agent);
		catalogd_wake(c);
	}
	if (peer != PROC_GOSSIPD && peer != PROC_DNSD)
		return;
	if (peer == PROC_GOSSIPD) {
		wb_reset(&c->hints->all);
		c->hints->resend = link != NULL;
	}
	mark_workers(c);
	catalogd_wake(c);
}

void
hints_result(struct catalogd *c, const char *check_id)
{
	const struct local_check *check = agent_check_find(c->agent, check_id);

	if (check != NULL)
		own_hints_add(&c->hints->own, check);
	if (c->hints->own.n > 0)
		catalogd_wake(c);
}

void
hints_heard(struct catalogd *c, const struct imsg *m)
{
	wb_reset(&c->hints->all);
	wb_bytes(&c->hints->all, m->body, m->len);
	mark_workers(c);
	catalogd_wake(c);
}

const struct wbuf *
hints_list(void *arg)
{
	const struct catalogd	*c = arg;

	return c->hints == NULL ? NULL : &c->hints->all;
}

static uint64_t
send_own(struct catalogd *c, uint64_t now)
{
	struct hint_relay	*r = c->hints;
	struct wbuf		 w;
	uint64_t		 at;

	wb_init(&w, 0);
	at = own_hints_write(&r->own, c->agent, now, &w);
	if (!r->enabled)
		wb_reset(&w);
	if (r->resend || w.len != r->sent.len ||
	    (w.len > 0 && memcmp(w.p, r->sent.p, w.len) != 0))
		ipc_send(child_link(c->child, PROC_GOSSIPD), IMSG_HINTS, 0, w.p,
		    w.len, -1);
	r->resend = false;
	wb_free(&r->sent);
	r->sent = w;
	return at;
}

/* Returns false if a worker still lacks the list. */
static bool
send_all(struct catalogd *c)
{
	struct hint_relay	*r = c->hints;
	bool			 done = true;

	for (unsigned i = 0; i < c->dns->n; i++) {
		if (!r->behind[i] || c->dns->link[i] == NULL)
			continue;
		r->behind[i] = ipc_queued(c->dns->link[i]) > BACKLOG_BYTES;
		if (r->behind[i])
			done = false;
		else
			ipc_send(c->dns->link[i], IMSG_HINTS, 0, r->all.p,
			    r->enabled ? r->all.len : 0, -1);
	}
	return done;
}

uint64_t
hints_run(struct catalogd *c, uint64_t now)
{
	const bool	enabled = c->cat.hints && c->cat.serve_gossip;
	uint64_t	at;

	if (enabled != c->hints->enabled)
		mark_workers(c);
	c->hints->enabled = enabled;
	at = send_own(c, now);
	return !send_all(c) && at > now + RETRY_MS ? now + RETRY_MS : at;
}
