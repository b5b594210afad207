/*
 * A leader that cannot reach a quorum may have been replaced, so it responds to
 * no write.  The writes are those of method.def.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/raft/raft.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/state.h"
#include "common/codec/msgpack.h"
#include "common/types/errors.h"
#include "tests/unit/catalogd_acl_stage.h"

#define UNKNOWN		"22222222-2222-4222-8222-222222222222"
#define MULTIPLIER	1000	/* the leader must not step down */

static const char *const exempt[] = {
	"Coordinate.Update",
	/* These do not need the leader. */
	"Agent.RaftRecover", "Internal.EventFire", "Internal.KeyringOperation",
	"Internal.KeyringRotate",
	/* These pass the decision to Ticket.Use and AutoConfig.Authorize. */
	"Ticket.Join", "AutoConfig.InitialConfiguration"
};

static bool
is_tested(const struct method *m)
{
	for (size_t i = 0; i < NELEM(exempt); i++)
		if (strcmp(m->name, exempt[i]) == 0)
			return false;
	return !m->read &&
	    (m->by == METHOD_BY_STORE || m->by == METHOD_BY_POOLS);
}

static void
dial_nobody(uint32_t id, const char *address, void *arg)
{
	(void)id;
	(void)address;
	(void)arg;
}

static void
prepare(struct stage *t, char *dir, size_t len)
{
	unit_dir_make(dir, len);
	stage_init(t, dir);
	t->w.env.dial = dial_nobody;
	t->w.conf.raft_multiplier = MULTIPLIER;
	t->w.conf.ca.enabled = t->w.conf.ca.for_agents = true;
}

/* Adds a second voter, which never responds. */
static void
lose_quorum(struct stage *t)
{
	struct replica		*replica = t->w.srv->replica;
	struct replica_server	 s[2] = {
		[1] = { .id = 2, .node_id = UNKNOWN, .voter = true,
		    .address = "10.77.0.2:8300" }
	};

	ck_assert_uint_eq(replica_servers(replica, s, 1), 1);
	while (replica_change(replica, s, NELEM(s)) == -1)
		world_run(&t->w, 1);
	ck_assert(replica_established(replica) && !replica_alone(replica));
}

/* The request names one unknown object, in the fields that a method has. */
static void
send_write(struct stage *t, const char *method, const char *token,
    struct answer *a)
{
	const char	*fields[] = {
		"Datacenter", t->w.agent.datacenter, "Token", token,
		"Op", "deregister", "ID", UNKNOWN, "TokenID", UNKNOWN
	};
	struct wbuf	 body;

	wb_init(&body, 0);
	mp_map(&body, NELEM(fields) / 2);
	for (size_t i = 0; i < NELEM(fields); i++)
		mp_str(&body, fields[i]);
	begin_bytes(&t->w, method, body.p, body.len, a);
	wb_free(&body);
	while (!TAILQ_EMPTY(&t->w.srv->list[CALL_QUEUED]))
		world_run(&t->w, 1);
}

static void
confirm_leader(struct stage *t)
{
	calls_confirmed(UINT64_MAX, t->w.srv);
	while (!TAILQ_EMPTY(&t->w.srv->list[CALL_QUEUED]))
		world_run(&t->w, 1);
}

/* The first round has a management token, and the second an unknown one. */
START_TEST(no_write_ends_without_a_quorum)
{
	static struct answer	 answers[METHODS];
	const struct method	*m;
	struct stage		 t;
	char			 dir[64];

	prepare(&t, dir, sizeof(dir));
	stage_start(&t);
	stage_bootstrap(&t);
	lose_quorum(&t);
	for (size_t i = 0; i < METHODS; i++) {
		if (!is_tested(m = &method_list[i]))
			continue;
		send_write(&t, m->name, _i == 0 ? t.secret : UNKNOWN,
		    &answers[i]);
		ck_assert_msg(!answers[i].there, "%s: %s", m->name,
		    str_or(answers[i].error, "success"));
	}
	confirm_leader(&t);
	ck_assert(answers[METHOD_acl_token_delete].there);
	ck_assert_pstr_eq(answers[METHOD_acl_logout].error,
	    _i == 0 ? ERR_PERMISSION_DENIED : ERR_ACL_NOT_FOUND);
	stage_clear(&t);
	unit_dir_remove(dir);
	for (size_t i = 0; i < METHODS; i++)
		answer_clear(&answers[i]);
}
END_TEST

START_TEST(a_coordinate_needs_no_quorum)
{
	struct stage	 t;
	struct answer	 a;
	char		 dir[64];

	prepare(&t, dir, sizeof(dir));
	stage_start(&t);
	lose_quorum(&t);
	send_write(&t, "Coordinate.Update", "", &a);
	ck_assert(a.there);
	answer_clear(&a);
	stage_clear(&t);
	unit_dir_remove(dir);
}
END_TEST

static const char *
replication_token(void *arg)
{
	(void)arg;
	return UNKNOWN;
}

/* A secondary passes the deletion of a token that it lacks to the primary. */
START_TEST(a_write_is_redirected_only_with_a_quorum)
{
	struct stage	 t;
	struct answer	 a;
	char		 dir[64];

	prepare(&t, dir, sizeof(dir));
	str_set(&t.w.agent.primary_datacenter, "primary");
	t.w.conf.acl.replicate_tokens = true;
	t.w.env.replication_token = replication_token;
	stage_start(&t);
	lose_quorum(&t);
	send_write(&t, "ACL.TokenDelete", "", &a);
	ck_assert(!a.there && TAILQ_EMPTY(&t.w.srv->list[CALL_REMOTE]));
	confirm_leader(&t);
	await(&a);
	ck_assert_pstr_eq(a.error, ERR_NO_DC_PATH);
	answer_clear(&a);
	stage_clear(&t);
	unit_dir_remove(dir);
}
END_TEST

int
main(void)
{
	TCase	*c = unit_case("catalogd_deposed");

	tcase_add_loop_test(c, no_write_ends_without_a_quorum, 0, 2);
	tcase_add_test(c, a_coordinate_needs_no_quorum);
	tcase_add_test(c, a_write_is_redirected_only_with_a_quorum);
	return unit_case_run("catalogd_deposed", c);
}
