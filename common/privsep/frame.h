/*
 * The framing of a link, without its descriptor: bytes and received
 * descriptors in, whole and checked messages out.  common/privsep/ipc.c does the I/O.
 */
#ifndef COMMON_PRIVSEP_FRAME_H
#define COMMON_PRIVSEP_FRAME_H

#include "common/privsep/ipc.h"

enum { IPC_MORE = 1, IPC_FD = 2, IPC_BULK = 4 };	/* frame flags */

struct frame_head {
	uint32_t	type;
	uint32_t	id;
	uint32_t	len;
	uint32_t	flags;
};

#define FRAME_FDS 4	/* received before their frame is whole */

/* A message of several frames that is being received. */
struct chunked {
	bool		 active;
	struct wbuf	 body;		/* so far */
	struct frame_head first;	/* its first frame */
	int		 fd;		/* its descriptor, or -1 */
};

struct frames {
	enum proc	 self, peer;
	struct wbuf	 in;		/* an incomplete frame */
	struct chunked	 usual, bulk;	/* without and with IPC_BULK */
	int		 fds[FRAME_FDS];
	size_t		 nfds;
	size_t		 lost;		/* that did not fit into this process */
	const char	*err;
};

/* Takes m->fd.  False: stop here, the reader is gone (not to be touched). */
typedef bool frame_fn(const struct imsg *m, void *arg);

void frames_init(struct frames *, enum proc self, enum proc peer);
/* Closes descriptors that nobody got. */
void frames_clear(struct frames *);
/* Takes fd.  0, or -1 with err. */
int frames_fd(struct frames *, int fd);
/*
 * Feeds bytes.  0: fine; -1: a violation, err says which; 1: fn said stop.
 */
int frames_feed(struct frames *, const uint8_t *, size_t, frame_fn *,
    void *arg);

#endif
