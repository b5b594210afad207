/*
 * The connections between servers: see raft_conns.h.  Here are those that we
 * dialled, and the whole.
 *
 * Happy path.  There is a message to send; dial, hello, the message and those
 * after it.  While we dial small messages wait, since a lost vote costs the
 * time of an election; entries do not, for the consensus repeats them.
 *
 * Failures.  There is no connection: the next dial comes after a growing pause.
 * A server does not read: it gets no more entries until it does.  It says
 * something: closed, for it has a connection of its own for that.
 */
#include "catalogd/server/raft/raft_conns_i.h"
#include "common/base/log_retry.h"
#include "common/query/query_loop.h"

#include <bsd/string.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/raft_disk.h"
#include "common/base/log.h"

#define UP_MS 3000		/* a connection that lasted so long worked */
#define DIAL_MAX_MS 15000	/* rpcd answers sooner */
#define WAITING_MAX 4096	/* bytes */
#define OUT_HIGH (8u << 20)	/* bytes queued: no more entries */
#define SNAP_LOW (1u << 20)	/* bytes queued: room for the next piece */
#define SNAP_AGAIN_MS 5000	/* pause before the same one is sent again */
#define SNAP_USUAL 2		/* in a row, because the first can be old */
#define SNAP_ROW_MS 120000	/* the longest pause between two in a row */

static const struct query_pace dial_pace = { 0, 50, 1000, false };

struct conns *
conns_new(struct ev *ev, uint64_t self, const char *datacenter,
    const char *address, const struct conns_ops *ops)
{
	struct conns *p;

	p = xcalloc(1, sizeof(*p));
	p->ev = ev;
	p->ops = *ops;
	p->self.from = self;
	(void)strlcpy(p->self.datacenter, datacenter,
	    sizeof(p->self.datacenter));
	(void)strlcpy(p->self.address, address, sizeof(p->self.address));
	LIST_INIT(&p->outs);
	TAILQ_INIT(&p->ins);
	LIST_INIT(&p->knowns);
	return p;
}

void
conns_set_cluster(struct conns *p, uint64_t cluster)
{
	p->self.cluster = cluster;
}

/* ---- out ---- */

static struct out *
out_find(struct conns *p, uint64_t id)
{
	struct out *o;

	LIST_FOREACH(o, &p->outs, entry)
		if (o->id == id)
			return o;
	return NULL;
}

static struct out *
out_get(struct conns *p, uint64_t id)
{
	struct out *o;

	if ((o = out_find(p, id)) != NULL)
		return o;
	o = xcalloc(1, sizeof(*o));
	o->peers = p;
	o->id = id;
	wb_init(&o->waiting, 0);
	LIST_INSERT_HEAD(&p->outs, o, entry);
	return o;
}

static void
snap_end(struct out *o)
{
	disk_reader_free(o->reader);
	o->reader = NULL;
}

/* There is no connection: sets the time of the next try. */
static void
out_down(struct out *o, const char *why)
{
	if (!o->said)
		log_warnx("raft: no connection to server %s: %s", o->address,
		    why);
	o->said = true;
	o->state = OUT_IDLE;
	o->sent_ms = 0;
	wb_reset(&o->waiting);
	snap_end(o);
	o->retry_ms = ev_now(o->peers->ev) +
	    query_backoff_ms(&dial_pace, ++o->failures, NULL);
}

static void
out_free(struct out *o)
{
	snap_end(o);
	stream_free(o->stream);
	wb_free(&o->waiting);
	LIST_REMOVE(o, entry);
	free(o);
}

static bool
known_where(const struct conns *p, uint64_t id, char *buf, size_t len)
{
	struct known *k;

	LIST_FOREACH(k, &p->knowns, entry)
		if (k->id == id) {
			(void)strlcpy(buf, k->address, len);
			return true;
		}
	return false;
}

static void
out_dial(struct out *o)
{
	struct conns *p = o->peers;

	if (ev_now(p->ev) < o->retry_ms)
		return;
	if (!p->ops.where(o->id, o->address, sizeof(o->address),
	    p->ops.arg) && !known_where(p, o->id, o->address,
	    sizeof(o->address)))
		return;
	o->state = OUT_DIALING;
	/* An exchange's ids have the highest bit. */
	p->dials = p->dials % 0x7fffffff + 1;
	o->dial = p->dials;
	o->dialed_ms = ev_now(p->ev);
	p->ops.dial(o->dial, o->address, p->ops.arg);
}

static void snap_pump(struct out *);

static void
on_snap_read(const uint8_t *p, size_t n, int error, void *arg)
{
	struct out *o = arg;
	struct peer_msg m = { .type = PEER_SNAP_DATA, .offset = o->offset,
	    .data = p, .len = n };

	if (error != 0) {
		log_warnx("raft: server %s: cannot read the snapshot to send: "
		    "%s", o->address, error == EBADMSG ? "the file is corrupt" :
		    strerror(error));
		snap_end(o);
		return;
	}
	conns_send(o->peers, o->id, &m);
	if (o->state != OUT_UP)
		return;
	if ((o->offset += n) < o->size) {
		snap_pump(o);
		return;
	}
	snap_end(o);
	o->sent_ms = ev_now(o->peers->ev);
	o->snapshots++;
	log_info("raft: server %s: sent the snapshot at index %llu",
	    o->address, (unsigned long long)o->snap_index);
}

/* Requests the next piece of a snapshot if there is room for it. */
static void
snap_pump(struct out *o)
{
	if (o->reader != NULL && stream_queued(o->stream) < SNAP_LOW)
		disk_reader_next(o->reader, PEER_CHUNK, on_snap_read, o);
}

static void
on_out_drained(struct stream *s, void *arg)
{
	(void)s;
	snap_pump(arg);
}

static void
on_out_closed(struct stream *s, const char *why, void *arg)
{
	struct out *o = arg;

	stream_free(s);
	o->stream = NULL;
	/* The connection had worked, so the next try need not wait. */
	if (ev_now(o->peers->ev) - o->up_ms > UP_MS) {
		o->failures = 0;
		o->said = o->said_up = false;
	} else if (why == NULL)
		why = "closed by the peer immediately; see the peer's log for "
		    "the cause";
	out_down(o, why == NULL ? "closed by the peer" : why);
}

static size_t
on_out_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	(void)p;
	on_out_closed(s, "the peer sent unexpected data", arg);
	return n;
}

static const struct stream_ops out_ops = {
	.data = on_out_data, .drained = on_out_drained, .closed = on_out_closed
};

static void
out_redial(struct out *o, const char *why)
{
	log_retry(LOG_L_INFO, "raft: server %s: reconnecting: %s", o->address,
	    why);
	stream_free(o->stream);
	o->stream = NULL;
	o->said = true;		/* it is no failure */
	out_down(o, why);
	o->said = o->said_up = false;
	o->failures = 0;
	o->retry_ms = 0;
	out_dial(o);
}

/* Dials anew what goes out without TLS, and ends what came in so. */
static void
end_clear(struct conns *p, const char *why)
{
	struct out *o;

	conns_in_end_clear(p);
	LIST_FOREACH(o, &p->outs, entry)
		if (o->state == OUT_UP && conns_is_clear(o->stream))
			out_redial(o, why);
}

static uint8_t
hello_version(const struct out *o, uint8_t current)
{
	const struct conns_ops *ops = &o->peers->ops;

	return ops->version != NULL ? ops->version(current, ops->arg) : 0;
}

void
conns_dialed(struct conns *p, uint32_t id, int fd, const char *why)
{
	struct peer_hello h = p->self;
	struct out *o;
	struct wbuf w;

	if (id == CONNS_DIAL_CLEAR && fd == -1) {
		end_clear(p, why);
		return;
	}
	LIST_FOREACH(o, &p->outs, entry)
		if (o->state == OUT_DIALING && o->dial == id)
			break;
	if (o == NULL) {
		if (fd != -1)
			close(fd);
		return;
	}
	if (fd == -1) {
		out_down(o, why);
		return;
	}
	o->state = OUT_UP;
	o->stream = stream_new(p->ev, fd, &out_ops, o);
	h.to = o->id;
	h.version = o->version = hello_version(o, 0);
	wb_init(&w, 0);
	peer_hello_encode(&w, &h);
	stream_write(o->stream, w.p, w.len);
	wb_free(&w);
	stream_write(o->stream, o->waiting.p, o->waiting.len);
	wb_reset(&o->waiting);
	o->up_ms = ev_now(p->ev);
	if (!o->said_up)
		log_info("raft: server %s: connected", o->address);
	o->said_up = true;
}

void
conns_dials_lost(struct conns *p)
{
	struct out *o;

	LIST_FOREACH(o, &p->outs, entry)
		if (o->state == OUT_DIALING)
			out_down(o, "rpcd is not running");
}

void
conns_send(struct conns *p, uint64_t to, const struct peer_msg *m)
{
	struct out *o = out_get(p, to);
	struct wbuf w;

	if (o->state == OUT_DIALING &&
	    ev_now(p->ev) - o->dialed_ms > DIAL_MAX_MS)
		out_down(o, "timed out");
	if (o->state == OUT_UP && hello_version(o, o->version) != o->version)
		out_redial(o, "the cluster's data now needs a newer version");
	if (o->state == OUT_IDLE)
		out_dial(o);
	if (o->state == OUT_DIALING && m->type != PEER_APPEND &&
	    o->waiting.len < WAITING_MAX)
		peer_msg_encode(&o->waiting, m);
	if (o->state != OUT_UP ||
	    (m->n > 0 && stream_queued(o->stream) > OUT_HIGH))
		return;
	wb_init(&w, 0);
	peer_msg_encode(&w, m);
	stream_write(o->stream, w.p, w.len);
	wb_free(&w);
}

void
conns_push(struct conns *p)
{
	struct out *o;

	LIST_FOREACH(o, &p->outs, entry)
		if (o->state == OUT_UP)
			stream_push(o->stream);
}

void
conns_connect(struct conns *p, uint64_t to)
{
	struct out *o = out_get(p, to);

	if (o->state == OUT_IDLE)
		out_dial(o);
}

bool
conns_snapshot_busy(struct conns *p, uint64_t to, uint64_t index)
{
	struct out *o = out_find(p, to);

	return o == NULL || o->state != OUT_UP || o->reader != NULL ||
	    (o->sent_ms != 0 && o->snap_index == index &&
	    ev_now(p->ev) - o->sent_ms < SNAP_AGAIN_MS);
}

void
conns_send_snapshot(struct conns *p, uint64_t to,
    const struct peer_msg *begin, struct disk_reader *reader)
{
	struct out *o = out_get(p, to);

	if (conns_snapshot_busy(p, to, begin->index)) {
		disk_reader_free(reader);
		return;
	}
	o->snapshots = conns_snapshots_sent(p, to);
	if (o->snapshots == SNAP_USUAL)
		log_warnx("raft: server %s needs a third snapshot in a row; "
		    "its link or its disk may be too slow for the rate of "
		    "writes", o->address);
	log_info("raft: server %s: sending the snapshot at index %llu, %llu "
	    "bytes", o->address, (unsigned long long)begin->index,
	    (unsigned long long)begin->size);
	o->reader = reader;
	o->snap_index = begin->index;
	o->size = begin->size;
	o->offset = 0;
	conns_send(p, to, begin);
	snap_pump(o);
}

unsigned
conns_snapshots_sent(struct conns *p, uint64_t to)
{
	const struct out *o = out_find(p, to);

	if (o == NULL || o->sent_ms == 0 ||
	    (o->reader == NULL && ev_now(p->ev) - o->sent_ms > SNAP_ROW_MS))
		return 0;
	return o->snapshots;
}

void
conns_keep_only(struct conns *p, const uint64_t *server, size_t n)
{
	struct out *o, *next;
	size_t i;

	LIST_FOREACH_SAFE(o, &p->outs, entry, next) {
		for (i = 0; i < n && server[i] != o->id; i++)
			;
		if (i == n)
			out_free(o);
	}
	conns_in_review(p);
}

size_t
conns_count(const struct conns *p)
{
	struct out *o;
	size_t n = 0;

	LIST_FOREACH(o, &p->outs, entry)
		n++;
	return n;
}

void
conns_free(struct conns *p)
{
	struct known *k;

	if (p == NULL)
		return;
	while (!LIST_EMPTY(&p->outs))
		out_free(LIST_FIRST(&p->outs));
	while (!TAILQ_EMPTY(&p->ins))
		conns_in_free(TAILQ_FIRST(&p->ins));
	while ((k = LIST_FIRST(&p->knowns)) != NULL) {
		LIST_REMOVE(k, entry);
		free(k);
	}
	free(p);
}
