/*
 * Autopilot's decisions about votes: promotion, removal and read replicas.
 */
#include <stdio.h>
#include <string.h>

#include "catalogd/server/cluster/suffrage.h"
#include "tests/unit/common_unit.h"

#define PEERS_MAX 8

/*
 * Parses one word per peer.  The first peer is the leader.  V, R and U are the
 * roles of voters; v, r and u those of non-voters.  A peer is stable, unless a
 * suffix says otherwise:
 *
 *	+ only just healthy	- unhealthy	> ahead of the others
 *	x only just dead	X dead for long
 */
static size_t
parse(const char *text, struct suffrage_peer *peers)
{
	struct suffrage_peer *p;
	size_t n = 0;

	while (*text != '\0') {
		ck_assert_uint_lt(n, PEERS_MAX);
		p = memset(&peers[n], 0, sizeof(*p));
		p->leader = n++ == 0;
		p->voter = strchr("VRU", *text) != NULL;
		p->role = strchr("Vv", *text) != NULL ? ROLE_VOTER :
		    strchr("Rr", *text) != NULL ? ROLE_REPLICA :
		    ROLE_UNCONFIRMED;
		text++;
		p->dead = *text == 'x' || *text == 'X';
		p->healthy = !p->dead && *text != '-';
		p->settled = *text != '+' && *text != 'x';
		p->match = *text == '>';
		text += strcspn(text, " ");
		text += strspn(text, " ");
	}
	return n;
}

static void
decides_under(struct suffrage_policy policy, const char *text, const char *want)
{
	static const char *const names[] = {
		[SUFFRAGE_PROMOTE] = "promote", [SUFFRAGE_REMOVE] = "remove",
		[SUFFRAGE_TRANSFER] = "transfer", [SUFFRAGE_DEMOTE] = "demote",
		[SUFFRAGE_WAIT] = "wait"
	};
	struct suffrage_peer peers[PEERS_MAX];
	struct suffrage_step s;
	char got[32] = "none";

	s = suffrage_next(peers, parse(text, peers), &policy);
	if (s.action != SUFFRAGE_NONE)
		snprintf(got, sizeof(got), "%s %zu", names[s.action], s.peer);
	ck_assert_msg(strcmp(got, want) == 0, "%s: %s, not %s", text, got,
	    want);
	ck_assert((s.why != NULL) == (s.action == SUFFRAGE_WAIT));
}

static void
decides(const char *text, const char *want)
{
	decides_under((struct suffrage_policy){ true, 0 }, text, want);
}

START_TEST(only_a_stable_server_that_is_no_replica_is_promoted)
{
	decides("V r v", "promote 2");
	decides("V r v+", "none");
	decides("V r v-", "none");
	decides("V V V- r r", "none");
	decides("V u", "none");
}
END_TEST

START_TEST(dead_replica_is_removed_whatever_the_number_of_voters)
{
	decides("V rX rX", "remove 1");
	decides("V rx", "none");
	decides_under((struct suffrage_policy){ true, 3 }, "V V VX rX",
	    "remove 3");
	decides_under((struct suffrage_policy){ false, 0 }, "V rX", "none");
}
END_TEST

START_TEST(replicas_do_not_count_when_a_voter_is_removed)
{
	decides("V VX r r r", "none");
	decides("V V VX rx rx", "remove 2");
	decides_under((struct suffrage_policy){ true, 3 }, "V V VX r", "none");
}
END_TEST

START_TEST(voter_is_demoted_only_while_all_others_are_stable)
{
	decides("V V R", "demote 2");
	decides("V R", "demote 1");
	decides("V V R r-", "demote 2");
	decides("V V- R", "wait 2");
	decides("V V+ R", "wait 2");
	decides("V Vx R r r", "wait 2");
	/* Demoting the healthy one would leave a quorum that needs the other. */
	decides("V R R-", "demote 2");
	decides("V V U", "none");
}
END_TEST

START_TEST(demotion_keeps_the_minimum_of_voters)
{
	struct suffrage_policy three = { true, 3 };

	decides_under(three, "V V R r", "wait 2");
	decides_under(three, "V V R v", "promote 3");
	decides_under(three, "V V R V", "demote 2");
}
END_TEST

START_TEST(replica_that_leads_hands_over_to_the_most_current_voter)
{
	decides("R V V>", "transfer 2");
	decides("R R> V+", "transfer 2");
	decides("R V- r> U", "wait 0");
	decides("R v", "promote 1");
}
END_TEST

START_TEST(voters_that_are_all_replicas_keep_their_votes)
{
	decides("R", "wait 0");
	decides("R R R", "wait 0");
}
END_TEST

UNIT_MAIN("catalogd_suffrage",
    only_a_stable_server_that_is_no_replica_is_promoted,
    dead_replica_is_removed_whatever_the_number_of_voters,
    replicas_do_not_count_when_a_voter_is_removed,
    voter_is_demoted_only_while_all_others_are_stable,
    demotion_keeps_the_minimum_of_voters,
    replica_that_leads_hands_over_to_the_most_current_voter,
    voters_that_are_all_replicas_keep_their_votes)
