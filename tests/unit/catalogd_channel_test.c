/*
 * A client's gRPC connection to a real server: resets, GOAWAY, and the order in
 * which a grant ends.
 */
#include <sys/socket.h>

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/agent/mirror/channel.h"
#include "catalogd/server/core/propose.h"
#include "common/grpc/grpc.h"
#include "catalogd/server/stream/listener.h"
#include "catalogd/server/stream/subscription.h"
#include "tests/unit/catalogd_random_catalog.h"

#define WAVE 2000	/* streams that end together */

struct link {
	struct stage	 t;
	struct channel	*channel;
	uint32_t	 dial_id;	/* 0: no dial is in progress */
	size_t		 dials;
};

struct watch {
	struct channel_call	*call;		/* NULL once it has ended */
	const struct watch	*grant;		/* must end before a secret */
	size_t			 messages;
	enum grpc_status	 status;
	bool			 has_secret, went_away;
};

static bool
on_dial(uint32_t id, void *arg)
{
	struct link	*l = arg;

	l->dial_id = id;
	l->dials++;
	return true;
}

/* Completes the dial, and returns the server's end of the connection. */
static int
link_connect(struct link *l)
{
	int	fd[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0,
	    fd), 0);
	channel_dialed(l->channel, l->dial_id, fd[0], NULL);
	l->dial_id = 0;
	return fd[1];
}

static void
link_turn(struct link *l)
{
	if (l->dial_id != 0)
		listener_accept(l->t.w.srv, link_connect(l), "10.0.0.1:1");
	world_run(&l->t.w, 1);
}

static void
link_setup(struct link *l)
{
	memset(l, 0, sizeof(*l));
	stage_setup(&l->t, "");
	l->channel = channel_new(l->t.w.ev, on_dial, l, 1);
}

static void
link_clear(struct link *l)
{
	channel_free(l->channel);
	stage_clear(&l->t);
}

static void
on_message(const uint8_t *p, size_t n, void *arg)
{
	struct watch	*w = arg;

	w->messages++;
	if (memmem(p, n, "secret", 6) == NULL)
		return;
	ck_assert_ptr_null(w->grant->call);
	w->has_secret = true;
}

static void
on_end(enum grpc_status status, const char *why, void *arg)
{
	struct watch	*w = arg;

	w->went_away = strstr(why, "GOAWAY") != NULL;
	w->call = NULL;
	w->status = status;
}

static void
watch_start(struct link *l, struct watch *w, char *token, bool grant)
{
	static const struct channel_call_ops ops = {
		.message = on_message, .end = on_end
	};
	struct subscribe_request req = { .topic = TOPIC_KEYS, .token = token,
	    .grant = grant };

	memset(w, 0, sizeof(*w));
	w->call = channel_subscribe(l->channel, &req, &ops, w);
}

/* Returns true after the summary and EndOfSnapshot, or false if it ends. */
static bool
watch_await(struct link *l, const struct watch *w)
{
	while (w->call != NULL && w->messages < 2)
		link_turn(l);
	return w->call != NULL;
}

/* Starts many streams, and cancels them together. */
static void
wave(struct link *l)
{
	static struct watch	w[WAVE];

	for (size_t i = 0; i < WAVE; i++)
		watch_start(l, &w[i], l->t.secret, false);
	for (size_t i = 0; i < WAVE; i++)
		(void)watch_await(l, &w[i]);
	for (size_t i = 0; i < WAVE; i++)
		if (w[i].call != NULL)
			channel_cancel(w[i].call);
}

START_TEST(many_streams_can_end_together)
{
	struct watch	stays, later;
	struct link	l;

	link_setup(&l);
	watch_start(&l, &stays, l.t.secret, false);
	wave(&l);
	watch_start(&l, &later, l.t.secret, false);
	ck_assert(watch_await(&l, &later) && watch_await(&l, &stays));
	ck_assert_uint_eq(l.dials, 1);
	channel_cancel(stays.call);
	channel_cancel(later.call);
	link_clear(&l);
}
END_TEST

static bool
refuse_stream(void *arg)
{
	(void)arg;
	return false;
}

/* Returns false once the server has closed the connection. */
static bool
open_and_reset(struct grpc *g, uint32_t id)
{
	/* POST, http, the path / and an authority. */
	static const char	 headers[] = "\x83\x86\x84\x01\x01x";
	const uint8_t		*p;
	struct wbuf		 w;
	ssize_t			 n;

	wb_init(&w, 0);
	wb_bytes(&w, "\0\0\6\1\4", 5);
	wb_u32(&w, id);
	wb_str(&w, headers);
	wb_bytes(&w, "\0\0\4\3\0", 5);
	wb_u32(&w, id);
	wb_u32(&w, 8);
	ck_assert_pstr_eq(grpc_input(g, w.p, w.len), NULL);
	wb_free(&w);
	while ((n = grpc_output(g, &p)) > 0)
		continue;
	return n == 0;
}

START_TEST(reset_flood_closes_the_connection)
{
	static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
	    "\0\0\0\4\0\0\0\0\0";
	static const struct grpc_ops ops = {
		.admit = refuse_stream, .streams_max = GRPC_STREAMS_MAX
	};
	struct grpc	*g = grpc_new(&ops, NULL);
	uint32_t	 n = 0;

	ck_assert_pstr_eq(grpc_input(g, (const uint8_t *)preface,
	    sizeof(preface) - 1), NULL);
	while (open_and_reset(g, 2 * n + 1))
		ck_assert_uint_lt(++n, 32 * GRPC_STREAMS_MAX);
	ck_assert_uint_ge(n, GRPC_STREAMS_MAX);
	grpc_free(g);
}
END_TEST

/* This server keeps the stream and the connection, as one of 0.5 does. */
START_TEST(client_moves_to_a_new_connection_after_goaway)
{
	static const char frames[] = "\0\0\0\4\0\0\0\0\0"
	    "\0\0\10\7\0\0\0\0\0" "\0\0\0\1" "\0\0\0\2";
	struct watch	w;
	struct link	l;
	uint8_t		byte;
	int		fd;

	link_setup(&l);
	watch_start(&l, &w, l.t.secret, false);
	fd = link_connect(&l);
	ck_assert_int_eq(unit_recv(l.t.w.ev, fd, &byte, 1), 1);
	ck_assert_int_eq(write(fd, frames, sizeof(frames) - 1),
	    sizeof(frames) - 1);
	ck_assert(!watch_await(&l, &w));
	ck_assert(w.status == GRPC_UNAVAILABLE && w.went_away);
	watch_start(&l, &w, l.t.secret, false);
	ck_assert(watch_await(&l, &w));
	ck_assert_uint_eq(l.dials, 2);
	channel_cancel(w.call);
	close(fd);
	link_clear(&l);
}
END_TEST

static void
propose_key(struct server *srv, const char *key)
{
	struct kvs_request	req = { .op = S("set"), .entry.key = S(key) };
	struct wbuf		entry;

	wb_init(&entry, 0);
	store_entry_kv(&entry, &req);
	server_propose(srv, &entry);
	wb_free(&entry);
}

/* The entries are applied together, so the rows are waiting for the socket. */
START_TEST(grant_ends_before_a_row_that_follows_its_revocation)
{
	struct acl_tokens_delete gone = { 0 };
	struct watch		 grant, rows;
	struct wbuf		 entry;
	struct link		 l;
	char			*token, *accessor;

	link_setup(&l);
	say(&l.t, &TOKEN_SET, json_of("{'ACLToken':{'Policies':[{'ID':'%s'}]}}",
	    ACL_POLICY_MANAGEMENT));
	token = member_of(&l.t, "SecretID");
	accessor = member_of(&l.t, "AccessorID");
	watch_start(&l, &rows, l.t.secret, false);
	watch_start(&l, &grant, token, true);
	rows.grant = &grant;
	ck_assert(watch_await(&l, &rows) && watch_await(&l, &grant));

	propose_key(l.t.w.srv, "public");
	strs_add(&gone.ids, accessor);
	wb_init(&entry, 0);
	store_entry_acl(&entry, ENTRY_ACL_TOKENS_DELETE,
	    &acl_tokens_delete_schema, &gone);
	server_propose(l.t.w.srv, &entry);
	propose_key(l.t.w.srv, "secret");
	while (!rows.has_secret)
		link_turn(&l);
	ck_assert_int_eq(grant.status, GRPC_ABORTED);
	ck_assert_uint_eq(subscriptions_topics(l.t.w.srv)->nsubscribers, 1);
	channel_cancel(rows.call);
	wb_free(&entry);
	schema_clear(&acl_tokens_delete_schema, &gone);
	free(token);
	free(accessor);
	link_clear(&l);
}
END_TEST

UNIT_MAIN("catalogd_channel",
    many_streams_can_end_together,
    reset_flood_closes_the_connection,
    client_moves_to_a_new_connection_after_goaway,
    grant_ends_before_a_row_that_follows_its_revocation)
