/*
 * Tests of the size limits of streams and snapshots, at small values.
 */
#include "gossipd/serf/snapshot.h"
#include "gossipd/swim/packet.h"
#include "tests/unit/common_unit.h"

/* Returns true if a reader with that limit accepts a state of 3,000 bytes. */
static bool
fits(size_t frame_max, bool compress, bool encrypt)
{
	static const uint8_t	 zero[3000], key[16];
	struct ml_header	 h = { .user_len = sizeof(zero) };
	struct keyring		*ring = keyring_new();
	struct layers		 l;
	struct frame		 f;
	struct wbuf		 msg, wire;
	bool			 done;

	if (encrypt)
		ck_assert_ptr_null(keyring_add(ring, key, sizeof(key)));
	layers_init(&l, ring);
	l.compress = compress;
	wb_init(&msg, 0);
	wb_init(&wire, 0);
	wb_u8(&msg, ML_PUSHPULL);
	body_encode(&ml_header_body, &h, &msg);
	wb_bytes(&msg, zero, sizeof(zero));
	ck_assert_int_eq(frame_seal(&l, zero, false, msg.p, msg.len, &wire), 0);
	l.frame_max = frame_max;
	frame_init(&f, false);
	done = frame_read(&f, &l, wire.p, wire.len) == FRAME_DONE;
	ck_assert(done != f.too_large);
	wb_free(&msg);
	wb_free(&wire);
	layers_clear(&l);
	keyring_free(ring);
	return done;
}

START_TEST(a_state_is_limited_on_the_wire_and_after_decompression)
{
	int	encrypt;

	crypt_init();
	for (encrypt = 0; encrypt < 2; encrypt++) {
		ck_assert(!fits(2000, false, encrypt));
		ck_assert(fits(4000, false, encrypt));
		ck_assert(!fits(1000, true, encrypt));
		ck_assert(fits(2000, true, encrypt));
	}
}
END_TEST

START_TEST(a_snapshot_is_replayed_up_to_the_limit)
{
	static const char	 text[] = "alive: a 10.0.0.1:1\n"
				    "alive: b 10.0.0.2:1\n"
				    "alive: c 10.0.0.3:1\n";
	struct snapshot		*s = snapshot_new();

	snapshot_limit(s, 2);
	snapshot_replay(s, text, sizeof(text) - 1, false);
	ck_assert_uint_eq(snapshot_count(s), 2);
	snapshot_free(s);
}
END_TEST

UNIT_MAIN("gossipd_limits",
    a_state_is_limited_on_the_wire_and_after_decompression,
    a_snapshot_is_replayed_up_to_the_limit)
