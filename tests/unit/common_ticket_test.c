/*
 * A ticket's line: what is written is read again, and what is no whole line is
 * refused.
 */
#include <stdlib.h>
#include <string.h>

#include "common/pki/ticket.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static char *
line(void)
{
	struct ticket	 t = { 0 };
	char		*text;

	memset(t.ca, 0xab, sizeof(t.ca));
	memset(t.secret, 0xfb, sizeof(t.secret));
	strs_add(&t.servers, "10.0.0.1:8300");
	strs_add(&t.servers, "[fd00::2]:8400");
	strs_add(&t.servers, "no address");
	text = ticket_text(&t);
	ticket_clear(&t);
	return text;
}

START_TEST(is_read_as_it_was_written)
{
	struct ticket	 t;
	char		*text = line(), *padded, err[128];

	ck_assert_uint_eq(strspn(text, "abcdefghijklmnopqrstuvwxyz"
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"), strlen(text));
	xasprintf(&padded, " \n%s\r\n", text);
	ck_assert_int_eq(ticket_parse(padded, &t, err, sizeof(err)), 0);
	ck_assert_uint_eq(t.servers.n, 2);
	ck_assert_str_eq(t.servers.item[0], "10.0.0.1:8300");
	ck_assert_str_eq(t.servers.item[1], "[fd00::2]:8400");
	ck_assert_uint_eq(t.ca[31], 0xab);
	ck_assert_uint_eq(t.secret[15], 0xfb);
	ticket_clear(&t);
	free(padded);
	free(text);
}
END_TEST

START_TEST(can_name_a_new_datacenter)
{
	struct ticket	 t = { .founds = "dc-2" }, back;
	char		*text, err[128];

	strs_add(&t.servers, "10.0.0.1:8300");
	text = ticket_text(&t);
	ck_assert_int_eq(ticket_parse(text, &back, err, sizeof(err)), 0);
	ck_assert_str_eq(back.founds, "dc-2");
	ck_assert_uint_eq(back.servers.n, 1);
	ticket_clear(&back);
	free(text);
	t.founds[2] = '.';
	text = ticket_text(&t);
	ck_assert_int_eq(ticket_parse(text, &back, err, sizeof(err)), -1);
	free(text);
	ticket_clear(&t);
}
END_TEST

START_TEST(any_other_character_is_noticed)
{
	struct ticket	 t;
	char		*text = line(), err[128], was;
	size_t		 i, n = strlen(text);

	for (i = strlen(TICKET_MARK); i < n; i++) {
		was = text[i];
		text[i] = was == 'A' ? 'B' : 'A';
		ck_assert_int_eq(ticket_parse(text, &t, err, sizeof(err)), -1);
		ck_assert_ptr_nonnull(strstr(err, "truncated or mistyped"));
		text[i] = was;
	}
	for (i = 0; i < n; i++) {
		was = text[i];
		text[i] = '\0';
		ck_assert_int_eq(ticket_parse(text, &t, err, sizeof(err)), -1);
		text[i] = was;
	}
	ck_assert_int_eq(ticket_parse("/root/ticket", &t, err, sizeof(err)),
	    -1);
	ck_assert_ptr_nonnull(strstr(err, "this is not a ticket"));
	free(text);
}
END_TEST

START_TEST(servers_know_the_hash_of_the_secret)
{
	uint8_t	 secret[TICKET_SECRET_LEN + 1] = "0123456789abcdef";
	char	 hash[TICKET_HASH_TEXT];

	ticket_hash(secret, hash);
	ck_assert_str_eq(hash, "9f9f5111f7b27a781f1f1ddde5ebc2dd"
	    "2b796bfc7365c9c28b548e564176929f");
}
END_TEST

UNIT_MAIN("common_ticket", is_read_as_it_was_written, can_name_a_new_datacenter,
    any_other_character_is_noticed, servers_know_the_hash_of_the_secret)
