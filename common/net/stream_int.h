/*
 * Inside stream*.c: what they share.
 *
 *	stream.c	bytes in and out
 *	stream_conn.c	connecting, handshakes, deadlines, owners
 */
#ifndef COMMON_NET_STREAM_INT_H
#define COMMON_NET_STREAM_INT_H

#include "common/net/handshakes.h"
#include "common/net/stream.h"
#include "common/base/buf.h"

#define STREAM_IN_MAX	(1u << 20)	/* default of stream_limit() */

struct stream {
	struct ev			*ev;
	struct ev_io			*io;	/* NULL: not watched any more */
	struct ev_timer			*timer;	/* made at first use */
	struct ev_timer			*rest;	/* the same; see rest() */
	struct ev_job			*job;
	int				 fd;
	const struct stream_ops		*ops;
	void				*arg;
	struct sockaddr_storage		 peer;
	struct wbuf			 in, out;
	size_t				 out_off, limit;
	const char			*fail;	/* to be told by the job */
	const char			*lost;	/* why there is no handshake */
	enum stream_cause		 cause;
	const struct stream_layer	*layer;	/* NULL: the socket itself */
	void				*layer_arg;
	struct handshakes		*handshakes;	/* NULL: no queue */
	struct handshake		 handshake;
	stream_fn			*secured, *on_eof, *on_hangup;
	stream_fn			*on_write_error;
	int				 rd_wants, wr_wants;	/* events */
	unsigned			 reads;	/* since it last waited */
	bool				 shaking;	/* rd_wants is for it */
	bool				 more;	/* may be in the layer */
	bool				 connecting, paused, redeliver;
	bool				 shut;	/* half-close when sent */
	bool				 half_closing;	/* wants wr_wants yet */
	bool				 eof;	/* was told */
	bool				 resets;	/* when it is closed */
	bool				 truncated;	/* EOF would be false */
	bool				 finishing, over, freed;
	unsigned			 depth;
};

bool stream_alive(const struct stream *);
/* Does its owner take bytes? */
bool stream_reading(const struct stream *);
/* Has the loop say what the stream waits for now. */
void stream_watch(struct stream *);
/*
 * Around whatever may call the owner, who may free the stream from there: it is
 * kept until the last stream_leave().
 */
void stream_enter(struct stream *);
void stream_leave(struct stream *);
/* It is over: tells the owner, once. */
void stream_end(struct stream *, const char *why);

/* Records that the socket (see errno) or its layer failed; returns the reason. */
const char *stream_failed(struct stream *);
/* What a layer waits for, as events. */
int stream_wanted(ssize_t);

void stream_flush(struct stream *);
void stream_half_close(struct stream *);
void stream_read_some(struct stream *);
/* Offers what the owner left over again. */
void stream_offer_kept(struct stream *);

#endif
