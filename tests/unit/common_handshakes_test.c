/*
 * The queue of handshakes: its order, its share of a turn, and its refusals.
 */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/net/handshakes.h"
#include "common/net/stream.h"
#include "tests/unit/common_unit.h"

#define STEP_US		25000	/* longer than any share */

static struct ev		*ev;
static struct handshakes	*queue;
static struct handshake		 all[HANDSHAKES_MAX];
static char			 order[16];

static void
note(char c)
{
	order[strlen(order)] = c;
}

static void
on_step(void *arg)
{
	note((char)('0' + ((struct handshake *)arg - all)));
	if (handshakes_waiting(queue) == 0)
		ev_stop(ev);
}

static void
add(size_t i, enum handshake_rank rank, void (*step)(void *))
{
	all[i] = (struct handshake){ .step = step, .arg = &all[i],
	    .rank = rank };
	handshake_wait(queue, &all[i]);
}

static void
begin(void)
{
	ev = ev_new();
	queue = handshakes_new(ev);
	memset(order, 0, sizeof(order));
}

static void
end(void)
{
	for (size_t i = 0; i < HANDSHAKES_MAX; i++)
		handshake_cancel(&all[i]);
	handshakes_free(queue);
	ev_free(ev);
}

START_TEST(urgent_goes_before_begun_and_begun_before_new)
{
	begin();
	add(0, HANDSHAKE_NEW, on_step);
	unit_await(ev);
	add(1, HANDSHAKE_NEW, on_step);
	add(2, HANDSHAKE_NEW, on_step);
	add(3, HANDSHAKE_NEW, on_step);
	handshake_wait(queue, &all[0]);
	handshake_wait(queue, &all[1]);
	add(4, HANDSHAKE_URGENT, on_step);
	handshake_cancel(&all[2]);
	unit_await(ev);
	ck_assert_str_eq(order, "04013");
	end();
}
END_TEST

START_TEST(owners_take_turns)
{
	begin();
	for (size_t i = 0; i < 6; i++) {
		all[i] = (struct handshake){ .step = on_step, .arg = &all[i],
		    .rank = i % 4 < 2 ? HANDSHAKE_NEW : HANDSHAKE_BEGUN,
		    .owner = i / 4 };
		handshake_wait(queue, &all[i]);
	}
	unit_await(ev);
	ck_assert_str_eq(order, "243501");
	end();
}
END_TEST

START_TEST(a_full_queue_refuses)
{
	begin();
	for (size_t i = 0; i < HANDSHAKES_MAX; i++) {
		ck_assert(handshakes_admit(queue));
		add(i, HANDSHAKE_NEW, on_step);
	}
	ck_assert(!handshakes_admit(queue));
	ck_assert_uint_eq(handshakes_refused(queue), 1);
	handshake_cancel(&all[7]);
	ck_assert(handshakes_admit(queue));
	end();
}
END_TEST

START_TEST(a_queue_that_is_behind_refuses_sooner)
{
	begin();
	add(0, HANDSHAKE_NEW, on_step);
	all[0].since_ms -= 1000;
	ck_assert(handshakes_admit(queue));
	for (size_t i = 1; i < HANDSHAKES_MAX / 2; i++)
		add(i, HANDSHAKE_NEW, on_step);
	ck_assert(!handshakes_admit(queue));
	handshake_cancel(&all[0]);
	ck_assert(handshakes_admit(queue));
	end();
}
END_TEST

/* ---- streams ---- */

static int	open_pair[2];

static void
ignore_fd(void *layer, int fd)
{
	(void)layer;
	(void)fd;
}

static void
ignore_layer(void *layer)
{
	(void)layer;
}

/* Notes whether the last request got its response, and sends another. */
static int
slow_handshake(void *layer)
{
	char	c;

	(void)layer;
	note(recv(open_pair[1], &c, 1, MSG_DONTWAIT) == 1 ? 'y' : 'n');
	ck_assert_int_eq(write(open_pair[1], "?", 1), 1);
	usleep(STEP_US);
	if (handshakes_waiting(queue) == 0)
		ev_stop(ev);
	return LAYER_READ;
}

static size_t
echo(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	(void)arg;
	stream_write(s, p, n);
	return n;
}

START_TEST(an_open_stream_is_served_between_handshakes)
{
	static const struct stream_ops		 ops = { .data = echo };
	static const struct stream_layer	 layer = { .attach = ignore_fd,
	    .handshake = slow_handshake, .free = ignore_layer };
	struct stream				*old, *fresh[5];
	int					 pairs[5][2];

	begin();
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, open_pair), 0);
	old = stream_new(ev, open_pair[0], &ops, NULL);
	for (int i = 0; i < 5; i++) {
		ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, pairs[i]),
		    0);
		fresh[i] = stream_new(ev, pairs[i][0], &ops, NULL);
		stream_secure(fresh[i], &layer, NULL, NULL);
		stream_queue_handshake(fresh[i], queue, false);
	}
	stream_free(fresh[2]);
	fresh[2] = NULL;
	unit_await(ev);
	/* The first handshake finds no response, because nothing was sent. */
	ck_assert_str_eq(order, "nyyy");
	for (int i = 0; i < 5; i++) {
		stream_free(fresh[i]);
		close(pairs[i][1]);
	}
	stream_free(old);
	close(open_pair[1]);
	end();
}
END_TEST

UNIT_MAIN("common_handshakes",
    urgent_goes_before_begun_and_begun_before_new,
    owners_take_turns,
    a_full_queue_refuses,
    a_queue_that_is_behind_refuses_sooner,
    an_open_stream_is_served_between_handshakes)
