/*
 * The connections on which other servers speak to us.
 *
 * Happy path: a hello within its time, then messages.
 *
 * Failures.  A hello is of another datacenter or cluster, or meant for another
 * server, or a message is malformed or impossible: the connection is closed,
 * and that is logged.
 *
 * Each server of the membership has a place of its own, for one connection.
 * All others, and those that have not said hello, are guests.  They share a few
 * places, of which a host has fewer still; when there are too many the oldest
 * goes, so that one who connects always gets to say who it is.
 */
#include "catalogd/server/raft/raft_conns_i.h"

#include <bsd/string.h>

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"

#define HELLO_MS 5000
#define GUESTS_MAX 32
#define GUESTS_PER_HOST 4	/* of servers on one host, all starting */
#define GUEST_QUIET_MS 60000	/* without a message */
#define KNOWNS_MAX 64
#define REFUSED_MS 60000	/* between two log lines about refusals */
#define SNAP_MAX ((uint64_t)1 << 40)	/* memory is the real limit */

static void
in_snap_drop(struct in *i)
{
	if (i->snap != NULL)
		i->peers->ops.snap_drop(i->snap);
	i->snap = NULL;
}

void
conns_in_free(struct in *i)
{
	TAILQ_REMOVE(&i->peers->ins, i, entry);
	in_snap_drop(i);
	stream_free(i->stream);
	free(i);
}

static bool
is_member(const struct conns *p, uint64_t id)
{
	return p->ops.member(id, p->ops.arg);
}

/* Makes room: false if all are of the membership. */
static bool
forget_one(struct conns *p)
{
	struct known *k, *oldest = NULL;

	LIST_FOREACH(k, &p->knowns, entry)
		if (!is_member(p, k->id))
			oldest = k;
	if (oldest == NULL)
		return false;
	LIST_REMOVE(oldest, entry);
	free(oldest);
	p->nknown--;
	return true;
}

static void
learn(struct conns *p, const struct peer_hello *h)
{
	struct known *k;

	LIST_FOREACH(k, &p->knowns, entry)
		if (k->id == h->from)
			break;
	if (k == NULL) {
		if (p->nknown == KNOWNS_MAX && !forget_one(p))
			return;
		k = xcalloc(1, sizeof(*k));
		k->id = h->from;
		LIST_INSERT_HEAD(&p->knowns, k, entry);
		p->nknown++;
	}
	(void)strlcpy(k->address, h->address, sizeof(k->address));
}

/* NULL, or why a server with that hello is refused. */
static const char *
refusal(const struct conns *p, const struct peer_hello *h)
{
	if (strcmp(h->datacenter, p->self.datacenter) != 0)
		return "the peer is in another datacenter";
	if (h->to != p->self.from)
		return "the peer expects the server that previously had this "
		    "address";
	if (h->from == p->self.from)
		return "the peer has the same Raft ID as this server";
	if (h->cluster != 0 && p->self.cluster != 0 &&
	    h->cluster != p->self.cluster)
		return "the peer belongs to a cluster that was bootstrapped "
		    "separately";
	if (h->cluster == 0 && p->self.cluster != 0 && !is_member(p, h->from))
		return "the peer has no log and is not in the Raft "
		    "configuration";
	return NULL;
}

/* A refused server tries again and again, so this is logged rarely. */
static void
say_refused(struct conns *p, const char *who, const char *why)
{
	uint64_t now = ev_now(p->ev);

	if (p->refused_ms != 0 && now - p->refused_ms < REFUSED_MS)
		return;
	p->refused_ms = now;
	log_warnx("raft: closed the connection from %s: %s", who, why);
}

/* A server of the membership may be silent: it speaks up when it must. */
static void
set_deadline(struct in *i)
{
	stream_deadline(i->stream, is_member(i->peers, i->from) ? 0 :
	    GUEST_QUIET_MS);
}

void
conns_in_review(struct conns *p)
{
	struct in *i;

	TAILQ_FOREACH(i, &p->ins, entry)
		if (i->from != 0)
			set_deadline(i);
}

static int
on_hello(struct in *i, const uint8_t *p, size_t n)
{
	struct conns *peers = i->peers;
	struct peer_hello h;
	struct in *j, *next;
	const char *why;
	int took;

	if ((took = peer_hello_decode(p, n, &h)) == 0)
		return 0;
	why = took == -1 ? "the peer is not a disco server, or uses an "
	    "incompatible protocol version" : refusal(peers, &h);
	if (why != NULL) {
		say_refused(peers, i->text, why);
		return -1;
	}
	TAILQ_FOREACH_SAFE(j, &peers->ins, entry, next)
		if (j != i && j->from == h.from)
			conns_in_free(j);
	i->from = h.from;
	i->cluster = h.cluster;
	learn(peers, &h);
	set_deadline(i);
	stream_limit(i->stream, PEER_MSG_MAX + 64);
	return took;
}

static const char *
on_snap_begin(struct in *i, const struct peer_msg *m)
{
	struct conns *p = i->peers;
	const char *why;
	struct in *j;

	if (m->size == 0 || m->size > SNAP_MAX)
		return "invalid snapshot size";
	if ((why = p->ops.refuses(i->from, m->term, p->ops.arg)) != NULL)
		return why;
	/*
	 * Only one snapshot is received at a time, that of the newest leader:
	 * it began last.
	 */
	TAILQ_FOREACH(j, &i->peers->ins, entry)
		in_snap_drop(j);
	i->snap = i->peers->ops.snap_begin(m->size, i->peers->ops.arg);
	if (i->snap == NULL)
		return "cannot store the peer's snapshot";
	i->snap_size = m->size;
	i->snap_len = 0;
	i->snap_term = m->term;
	log_info("raft: receiving the snapshot at index %llu from %s: %llu "
	    "bytes", (unsigned long long)m->index, i->text,
	    (unsigned long long)m->size);
	return NULL;
}

static const char *
on_snap_data(struct in *i, const struct peer_msg *m)
{
	void *whole = i->snap;

	if (i->snap == NULL || m->offset != i->snap_len ||
	    m->len > i->snap_size - i->snap_len)
		return "snapshot chunk is out of order";
	if (i->peers->ops.snap_add(i->snap, m->data, m->len) == -1)
		return "cannot write the peer's snapshot";
	i->snap_len += m->len;
	if (i->snap_len < i->snap_size)
		return NULL;
	i->snap = NULL;
	i->peers->ops.snap_done(i->from, i->snap_term, whole,
	    i->peers->ops.arg);
	return NULL;
}

static const char *
on_message(struct in *i, const struct peer_msg *m)
{
	struct conns *p = i->peers;

	/* A server without a log joins the cluster that sends it one. */
	if (p->self.cluster == 0 && i->cluster != 0 &&
	    (m->n > 0 || m->type == PEER_SNAP_BEGIN))
		p->ops.cluster(i->cluster, p->ops.arg);
	if (m->type == PEER_SNAP_BEGIN)
		return on_snap_begin(i, m);
	if (m->type == PEER_SNAP_DATA)
		return on_snap_data(i, m);
	return p->ops.receive(i->from, m, p->ops.arg);
}

static size_t
on_in_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct in *i = arg;
	struct peer_msg m;
	const char *why = NULL;
	long took;

	(void)s;
	if (i->from == 0) {
		if ((took = on_hello(i, p, n)) >= 0)
			return (size_t)took;
		conns_in_free(i);
		return n;
	}
	took = peer_msg_decode(p, n, &m, &why);
	if (took == 0)
		return 0;
	if (took > 0) {
		why = on_message(i, &m);
		peer_msg_clear(&m);
	}
	if (took > 0 && why == NULL) {
		set_deadline(i);
		return (size_t)took;
	}
	say_refused(i->peers, i->text, why);
	conns_in_free(i);
	return n;
}

static void
on_in_closed(struct stream *s, const char *why, void *arg)
{
	struct in *i = arg;

	(void)s;
	log_debug("raft: closed the connection from %s: %s", i->text,
	    str_or(why, "EOF"));
	conns_in_free(i);
}

static const struct stream_ops in_ops = {
	.data = on_in_data, .closed = on_in_closed
};

/* Ends the oldest guest, of that host or (NULL) of any, if there are too many. */
static void
make_room(struct conns *p, const struct in *host, size_t max)
{
	struct in *i, *oldest = NULL;
	size_t n = 0;

	TAILQ_FOREACH(i, &p->ins, entry) {
		if ((i->from != 0 && is_member(p, i->from)) ||
		    (host != NULL && (i->nhost != host->nhost ||
		    memcmp(i->text, host->text, i->nhost) != 0)))
			continue;
		if (n++ == 0)
			oldest = i;
	}
	if (n <= max)
		return;
	say_refused(p, oldest->text, "too many connections from hosts that are "
	    "not in the Raft configuration");
	conns_in_free(oldest);
}

void
conns_accept(struct conns *p, int fd, const char *from)
{
	const char *port;
	struct in *i;

	i = xcalloc(1, sizeof(*i));
	i->peers = p;
	(void)strlcpy(i->text, from, sizeof(i->text));
	port = strrchr(i->text, ':');
	i->nhost = port != NULL ? (size_t)(port - i->text) : strlen(i->text);
	TAILQ_INSERT_TAIL(&p->ins, i, entry);
	i->stream = stream_new(p->ev, fd, &in_ops, i);
	stream_deadline(i->stream, HELLO_MS);
	make_room(p, i, GUESTS_PER_HOST);
	make_room(p, NULL, GUESTS_MAX);
}

bool
conns_is_clear(const struct stream *s)
{
	return stream_peer(s)->ss_family != AF_UNIX;
}

void
conns_in_end_clear(struct conns *p)
{
	struct in *i, *next;

	TAILQ_FOREACH_SAFE(i, &p->ins, entry, next)
		if (conns_is_clear(i->stream))
			conns_in_free(i);
}
