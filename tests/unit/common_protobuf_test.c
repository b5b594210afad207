/*
 * Messages of protocol buffers: what a server of Consul 1.8.7 answered to a
 * client with a web token, and what is no message.
 */
#include <stdlib.h>
#include <string.h>

#include "common/schema/schema_protobuf.h"
#include "common/types/auto_config.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define ANSWER "tests/vectors/consul/auto-config.pb"

static struct auto_config_answer	answer;

static int
decode(const void *p, size_t n)
{
	return pb_decode(&auto_config_answer_schema, p, n, &answer);
}

static char *
recorded(size_t *n)
{
	char	*p = file_read(ANSWER, 1 << 20, n);

	ck_assert_ptr_nonnull(p);
	return p;
}

static void
has_pem(const char *text)
{
	ck_assert(strncmp(str_or(text, ""), "-----BEGIN CERTIFICATE", 22) == 0);
}

START_TEST(reads_the_settings_that_consul_sends)
{
	size_t					 n;
	char					*p = recorded(&n);
	const struct auto_config_settings	*s = &answer.settings;

	ck_assert_int_eq(decode(p, n), 0);
	ck_assert_str_eq(s->datacenter, "dc1");
	ck_assert_str_eq(s->node, "node2");
	ck_assert(s->acl.enabled && !s->acl.key_list);
	ck_assert_str_eq(s->acl.down_policy, "extend-cache");
	ck_assert_uint_eq(strlen(s->acl.tokens.agent), 36);
	ck_assert_uint_eq(strlen(s->gossip.encryption.key), 44);
	ck_assert(s->gossip.encryption.verify_incoming);
	ck_assert_uint_eq(s->gossip.join.n, 1);
	ck_assert_str_eq(s->gossip.join.item[0], "10.0.0.2:8301");
	ck_assert(s->tls.verify_outgoing && s->tls.verify_name);
	ck_assert_str_eq(s->tls.min_version, "tls12");
	schema_clear(&auto_config_answer_schema, &answer);
	free(p);
}
END_TEST

START_TEST(reads_the_certificates_that_consul_sends)
{
	size_t		 n;
	char		*p = recorded(&n);
	struct wbuf	 w;

	ck_assert_int_eq(decode(p, n), 0);
	ck_assert_uint_eq(answer.roots->roots.n, 1);
	has_pem(answer.roots->roots.item[0].cert);
	ck_assert(answer.roots->roots.item[0].active);
	ck_assert_int_eq(answer.roots->roots.item[0].key_bits, 256);
	has_pem(answer.cert->cert);
	ck_assert_str_eq(answer.cert->agent, "node2");
	/* Three days, from a minute ago. */
	ck_assert_int_eq((gotime_ns(&answer.cert->to) -
	    gotime_ns(&answer.cert->from)) / NS_PER_S, 72 * 3600);
	ck_assert_uint_eq(answer.manual_roots.n, 1);
	has_pem(answer.manual_roots.item[0]);
	/* Written again it has all but the indexes. */
	wb_init(&w, 0);
	pb_encode(&auto_config_answer_schema, &answer, &w);
	ck_assert(w.len < n && w.len > n - 64);
	wb_free(&w);
	schema_clear(&auto_config_answer_schema, &answer);
	free(p);
}
END_TEST

START_TEST(refuses_a_message_that_was_cut)
{
	size_t	 n, i, whole = 0;
	char	*p = recorded(&n);

	/* Only between its four fields is the rest of one a message. */
	for (i = 0; i < n; i++)
		if (decode(p, i) == 0) {
			schema_clear(&auto_config_answer_schema, &answer);
			whole++;
		}
	ck_assert_uint_eq(whole, 4);
	free(p);
}
END_TEST

START_TEST(refuses_what_is_out_of_bounds)
{
	static const struct { const char *bytes; size_t n; } bad[] = {
		{ "\x22\x03" "a\0b", 5 },		/* NUL in a text */
		{ "\x22\x7f" "a", 3 },			/* longer than all */
		{ "\x0a\x02\x0a\x05", 4 },		/* or than its message */
		{ "\x1a\x05\x42\x03\x10\xff\xff", 7 },	/* cut in a time */
		{ "\x1a\x08\x42\x06\x10\x80\x94\xeb\xdc\x03", 10 },
						/* 1,000,000,000 ns */
		{ "\x0b", 1 },				/* a group */
	};
	uint8_t		 many[2 * 257];
	size_t		 i;

	for (i = 0; i < NELEM(bad); i++)
		ck_assert_msg(decode(bad[i].bytes, bad[i].n) == -1, "%zu", i);
	for (i = 0; i < sizeof(many); i += 2)
		memcpy(many + i, "\x22", 2);
	ck_assert_int_eq(decode(many, sizeof(many) - 2), 0);
	ck_assert_uint_eq(answer.manual_roots.n, 256);
	schema_clear(&auto_config_answer_schema, &answer);
	ck_assert_int_eq(decode(many, sizeof(many)), -1);
}
END_TEST

UNIT_MAIN("common_protobuf", reads_the_settings_that_consul_sends,
    reads_the_certificates_that_consul_sends, refuses_a_message_that_was_cut,
    refuses_what_is_out_of_bounds)
