/*
 * Connections for Raft, snapshots and change streams.  rpcd opens or accepts
 * them, and passes their descriptors to catalogd.
 */
#include <sys/socket.h>

#include <stdlib.h>
#include <unistd.h>

#include "catalogd/server/follower/links.h"
#include "catalogd/server/follower/voter.h"
#include "catalogd/node/handlers.h"
#include "catalogd/server/stream/listener.h"
#include "catalogd/takeover/takeover.h"

enum { KIND_RAFT = 1, KIND_SNAPSHOT = 5, KIND_GRPC = 8 };

static void
dial(struct catalogd *c, uint8_t kind, uint32_t id, const char *address)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_u8(&w, kind);
	wb_str(&w, address);
	ipc_send(child_link(c->child, PROC_RPCD), IMSG_DIAL, id, w.p, w.len,
	    -1);
	wb_free(&w);
}

void
catalogd_dial(uint32_t id, const char *address, void *arg)
{
	dial(arg, KIND_RAFT, id, address);
}

void
catalogd_dial_snapshot(uint32_t id, const char *address, void *arg)
{
	dial(arg, KIND_SNAPSHOT, id, address);
}

/* A server subscribes to itself, like any client. */
static bool
dial_self(struct catalogd *c, uint32_t id)
{
	int	fd[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0,
	    fd) == -1)
		return false;
	listener_accept(c->server, fd[0], "0.0.0.0:0");
	channel_dialed(lists_channel(c->lists), id, fd[1], NULL);
	return true;
}

bool
catalogd_dial_stream(uint32_t id, void *arg)
{
	struct catalogd	*c = arg;

	if (c->server != NULL)
		return dial_self(c, id);
	dial(c, KIND_GRPC, id, "*");
	return child_link(c->child, PROC_RPCD) != NULL;
}

void
catalogd_on_peer(struct catalogd *c, const struct imsg *im)
{
	struct voter	*voter = takeover_voter(c->takeover);
	char		*from;

	if (im->fd == -1)
		return;
	from = xmemdup_str(im->body + 1, im->len - 1);
	if (c->server != NULL && im->body[0] == KIND_RAFT)
		server_accept_peer(c->server, im->fd, from);
	else if (c->server != NULL && im->body[0] == KIND_SNAPSHOT)
		exchanges_serve(c->exchanges, im->fd, from, NULL, false);
	else if (c->server != NULL && im->body[0] == KIND_GRPC)
		listener_accept(c->server, im->fd, from);
	else if (voter != NULL && im->body[0] == KIND_RAFT)
		voter_accept(voter, im->fd, from);
	else if (voter != NULL && im->body[0] == KIND_GRPC)
		takeover_on_overflow(c->takeover, im->fd, from);
	else
		close(im->fd);
	free(from);
}

void
catalogd_on_dialed(struct catalogd *c, const struct imsg *im)
{
	char	*why = im->type == IMSG_DIALED && im->fd == -1 ?
		    xstrdup("too many open files") :
		    xmemdup_str(im->body, im->len);

	if (im->id & EXCHANGE_DIAL)
		exchanges_dialed(c->exchanges, im->id, im->fd, why);
	else if (c->server != NULL)
		server_dialed(c->server, im->id, im->fd, why);
	else if ((im->id & LINKS_DIAL) != 0 &&
	    takeover_voter(c->takeover) != NULL)
		voter_dialed(takeover_voter(c->takeover), im->id, im->fd);
	else
		channel_dialed(lists_channel(c->lists), im->id, im->fd, why);
	free(why);
}
