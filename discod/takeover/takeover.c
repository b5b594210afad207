/*
 * The vote of a server that follows or has replaced Consul.  See takeover.h.
 *
 * All changes of the vote pass through this process, one at a time.  So a
 * standby cannot both delegate its vote and found the cluster, even if catalogd
 * restarts in between.
 */
#include <sys/file.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "common/privsep/condition.h"
#include "common/takeover/ca_loss.h"
#include "common/takeover/decide.h"
#include "common/takeover/fence.h"
#include "common/takeover/loss.h"
#include "discod/config/config_int.h"
#include "discod/founding.h"
#include "discod/programs.h"
#include "discod/provision/consul_summary.h"
#include "discod/start.h"
#include "discod/takeover/standby.h"
#include "discod/takeover/takeover.h"

#define FENCE_MODE	0644
#define WRITER_BYTES	65536
#define STOP_MS		(TAKEOVER_RELEASE_MS + 2000)

struct ballot {
	struct takeover_state	 state;	/* the state with the vote on disk */
	struct takeover_vote	 next;	/* the vote that is being written */
	bool			 writing;
	struct writer		*writer;	/* NULL until it is needed */
	char			*fence;		/* the path of the fence */
	int			 consul_lock;	/* locks Consul's log, or -1 */
	void			 (*stop)(struct parent *); /* NULL unless due */
	struct ev_timer		*stop_timer;
};

static void
ballot_new(struct parent *p)
{
	p->ballot = xcalloc(1, sizeof(*p->ballot));
	p->ballot->consul_lock = -1;
	p->ballot->fence = fence_path(p->cfg.data_dir);
	p->ballot->state.accept_loss = v_bool(p->cfg.values,
	    KEY_ACCEPT_FEATURE_LOSS);
	strs_copy(&p->ballot->state.accepted_kinds,
	    &p->cfg.values->v[KEY_ACCEPT_FEATURE_LOSS].list);
	str_set(&p->ballot->state.vote.id, p->cfg.agent.node_id);
}

/* ---- at startup ---- */

static bool
has_copy(const struct parent *p)
{
	char	*path;
	bool	 found;

	xasprintf(&path, "%s/" FOLLOWER_PATH "/meta", p->cfg.data_dir);
	found = access(path, F_OK) == 0;
	free(path);
	return found;
}

/* The ports in use would not stop a Consul server in another container. */
static int
lock_consul_log(struct parent *p)
{
	static const char *const names[] = { "raft.db", "wal/wal-meta.db" };
	const char	*data_dir = p->cfg.data_dir;
	char		*path;
	int		 fd = -1;

	for (size_t i = 0; i < NELEM(names) && fd == -1; i++) {
		xasprintf(&path, "%s/raft/%s", data_dir, names[i]);
		fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
		free(path);
	}
	if (fd != -1 && flock(fd, LOCK_SH | LOCK_NB) == -1 &&
	    errno == EWOULDBLOCK)
		start_fail(p, "data_dir: %s: Consul is still using this "
		    "directory; stop it first", data_dir);
	return fd;
}

/*
 * Returns true if no vote is needed.  catalogd then imports the log of a server
 * that was always alone, and refuses a log that is not this server's.
 */
static bool
needs_no_vote(const struct conf_agent *a, const struct consul_summary *s)
{
	bool	named = false;

	for (size_t i = 0; i < s->ids.n; i++)
		named |= strcasecmp(s->ids.item[i], a->node_id) == 0;
	if (s->tail.servers.n == 0 || (a->bootstrap && !named))
		return true;
	return s->ids.n == 1 && a->bootstrap_expect <= 1 &&
	    tail_votes_alone(&s->tail, a->node_id);
}

/*
 * Warns of features that disco lacks.  One of several voters refuses them, but
 * only while Consul can still run.  A single server refuses only to lose a file
 * for Vault.
 */
static void
check_features(struct parent *p, struct consul_summary *s, bool votes)
{
	const struct takeover_state	*state = &p->ballot->state;
	const char			*gap = s->doubts != NULL ? " " : "";
	char				*list;
	bool				 loses_vault;

	loses_vault = ca_loss_note(s, &p->cfg.catalog.ca) &&
	    !loss_is_accepted(state, LOSS_CA);
	list = loss_describe(&s->losses, state);
	if (list != NULL && !state->vote.fenced && !has_copy(p) &&
	    (loses_vault || (votes &&
	    !tail_votes_alone(&s->tail, p->cfg.agent.node_id))))
		start_fail(p, "data_dir: the Consul data in %s uses features "
		    "that disco lacks. %s%s%s Put Consul back and stop using "
		    "them, or set accept_feature_loss to a list of their "
		    "kinds.", p->cfg.data_dir, list, gap, str_or(s->doubts, ""));
	free(list);
	if ((list = loss_describe(&s->losses, NULL)) != NULL)
		warning(&p->cfg.warnings, NULL, "data_dir: Consul's data uses "
		    "features that disco lacks. %s%s%s", list, gap,
		    str_or(s->doubts, ""));
	free(list);
	/* A follower's notices come from its trials. */
	for (size_t i = 0; !votes && i < s->losses.n; i++)
		condition_set(CONDITION_ACCEPTED_LOSS, s->losses.item[i].key,
		    "%s", s->losses.item[i].val);
}

static void
warn_of_variables(struct parent *p, const struct consul_summary *s)
{
	struct strmap	found = { 0 };

	loss_find_variables(s, &p->cfg.catalog, &found);
	for (size_t i = 0; i < found.n; i++)
		warning(&p->cfg.warnings, NULL, "This server ignores the "
		    "variable %s. %s", found.item[i].key, found.item[i].val);
	strmap_clear(&found);
}

/* Returns true if the log gives this server a vote. */
static bool
use_consul_log(struct parent *p, struct consul_summary *s)
{
	struct takeover_vote	*vote = &p->ballot->state.vote;
	bool			 votes;

	if (!str_empty(s->error) && !vote->follower)
		start_fail(p, "data_dir: %s: %s", p->cfg.data_dir, s->error);
	votes = vote->follower || vote->fenced ||
	    !needs_no_vote(&p->cfg.agent, s);
	if (!vote->follower)
		check_features(p, s, votes);
	warn_of_variables(p, s);
	schema_copy(&consul_tail_schema, &vote->tail, &s->tail);
	return votes;
}

/* The last process may have crashed before the fence was durable. */
static void
renew_fence(struct parent *p, bool spent)
{
	struct ballot	*b = p->ballot;
	char		*text;
	int		 rc;

	if (b->state.vote.spent || !spent)
		rc = file_sync_dir_of(b->fence);
	else {
		b->state.vote.fenced = b->state.vote.spent = true;
		text = fence_text(&b->state.vote);
		rc = file_write_atomic(b->fence, text, strlen(text),
		    FENCE_MODE);
		free(text);
	}
	if (rc == -1)
		start_fail(p, "data_dir: cannot write %s: %s", b->fence,
		    strerror(errno));
}

/* Without its copy, a follower has forgotten what it has promised. */
static void
check_copy(struct parent *p)
{
	if (p->ballot->state.vote.follower && !has_copy(p))
		start_fail(p, "data_dir: %s/" FOLLOWER_PATH " is missing, but "
		    "this server has voted in Consul's Raft with it; empty the "
		    "data directory, so that this host joins as a new server",
		    p->cfg.data_dir);
}

/* Returns true if this server has a vote, or may still get one. */
static bool
find_vote(struct parent *p)
{
	struct provision	 pv = programs_provision(p);
	struct takeover_vote	*vote = &p->ballot->state.vote;
	struct consul_summary	 s;
	bool			 votes;

	votes = vote->follower || (has_copy(p) && !vote->fenced);
	if (!p->cfg.restore_found)
		return votes;
	p->ballot->consul_lock = lock_consul_log(p);
	consul_summarize(&pv, &s);
	if (s.unused && !vote->fenced) {
		str_set(&p->cfg.restore, NULL);
		p->cfg.restore_found = false;
	} else
		votes = use_consul_log(p, &s);
	schema_clear(&consul_summary_schema, &s);
	return votes;
}

void
takeover_init(struct parent *p)
{
	struct takeover_vote	*vote;
	struct config		*cfg = &p->cfg;
	bool			 has_state;
	char			 err[256];

	if (!cfg->agent.server || cfg->data_dir == NULL)
		return;
	ballot_new(p);
	vote = &p->ballot->state.vote;
	if (fence_read(p->ballot->fence, vote, err, sizeof(err)) == -1)
		start_fail(p, "data_dir: cannot read %s, which has this "
		    "server's vote in the takeover from Consul: %s; if the "
		    "other servers have a leader, move the data directory "
		    "aside, so that this host joins as a new server",
		    p->ballot->fence, err);
	has_state = standby_has_log(p) || (!cfg->restore_found &&
	    (cfg->restore != NULL || founding_has_new_keys(p)));
	if (!has_state)
		check_copy(p);
	/* A restore can still fail, so it spends the vote only afterwards. */
	if (vote->fenced || vote->follower) {
		renew_fence(p, standby_has_log(p) ||
		    (!has_state && !cfg->restore_found && !vote->follower));
		if (has_state && !vote->spent)
			return;
	}
	if (!vote->spent && (has_state || !find_vote(p))) {
		takeover_clear(p);
		return;
	}
	if (!has_state) {
		p->follower = !vote->spent && (vote->follower || !vote->fenced);
		p->copies_consul = p->follower && !vote->follower &&
		    cfg->restore_found;
		str_set(&cfg->restore, NULL);
		cfg->restore_found = false;
		p->standby = p->was_standby = true;
	}
	standby_configure(p);
}

void
takeover_clear(struct parent *p)
{
	struct ballot	*b = p->ballot;

	if (b == NULL)
		return;
	b->stop = NULL;
	writer_free(b->writer);
	ev_timer_free(b->stop_timer);
	if (b->consul_lock != -1)
		close(b->consul_lock);
	schema_clear(&takeover_state_schema, &b->state);
	free(b->fence);
	free(b);
	p->ballot = NULL;
}

/* ---- while the agent runs ---- */

static void
publish_vote(struct parent *p)
{
	if (p->standby && p->phase == SUITE_RUNNING &&
	    p->kids[PROC_CATALOGD].state == KID_RUNNING)
		ipc_send_schema(p->kids[PROC_CATALOGD].ipc, IMSG_VOTE, 0,
		    &takeover_state_schema, &p->ballot->state);
}

static void
on_stored(void *arg, int error)
{
	struct parent		*p = arg;
	struct ballot		*b = p->ballot;
	struct takeover_vote	*vote = &b->state.vote;

	b->writing = false;
	if (error != 0) {
		log_errorx("standby: cannot write %s: %s", b->fence,
		    writer_strerror(error));
		schema_clear(&takeover_vote_schema, &b->next);
		return;
	}
	if (!b->next.fenced)
		log_info("follower: created %s, which keeps Consul from "
		    "starting here until a clean stop removes it", b->fence);
	else if (!vote->fenced)
		log_info("standby: recorded the takeover in %s; Consul can no "
		    "longer start on this data directory", b->fence);
	else if (!b->next.spent)
		log_info("standby: gave this server's vote to %s, which has "
		    "the newest log", b->next.successor);
	schema_clear(&takeover_vote_schema, vote);
	*vote = b->next;
	memset(&b->next, 0, sizeof(b->next));
	p->copies_consul = false;
	if (vote->spent)
		standby_promote(p, "a disco server is the leader");
	else
		publish_vote(p);
}

static void
change_fence(struct parent *p, const char *text, writer_done_fn *done)
{
	struct ballot		*b = p->ballot;
	struct writer_file	 file = {
		.op = text != NULL ? WRITER_REPLACE : WRITER_REMOVE,
		.path = b->fence, .mode = FENCE_MODE, .data = text,
		.len = text != NULL ? strlen(text) : 0
	};
	int			 error;

	if (b->writer == NULL)
		b->writer = writer_new(p->ev, WRITER_BYTES);
	b->writing = true;
	if ((error = writer_change(b->writer, &file, done, p)) != 0)
		done(p, error);
}

static void
store_vote(struct parent *p, enum takeover_action step, const char *successor)
{
	struct ballot	*b = p->ballot;
	char		*text;

	schema_copy(&takeover_vote_schema, &b->next, &b->state.vote);
	b->next.follower = p->follower;
	b->next.fenced = step != TAKEOVER_FOLLOW;
	b->next.spent = step == TAKEOVER_JOIN;
	str_set(&b->next.successor, successor);
	text = fence_text(&b->next);
	change_fence(p, text, on_stored);
	free(text);
}

/* Turns a server without a log into a follower, once the agent is up. */
static void
begin_following(struct parent *p)
{
	if (!p->consul_seen || p->ballot != NULL || p->phase != SUITE_RUNNING ||
	    standby_has_log(p))
		return;
	log_info("follower: this datacenter has a Consul server; joining its "
	    "Raft instead of creating a cluster");
	ballot_new(p);
	standby_demote(p);
}

bool
takeover_consul_seen(struct parent *p)
{
	if (p->cfg.data_dir == NULL || p->cfg.agent.dev)
		return false;
	if (p->ballot != NULL || p->was_standby || p->cfg.restore != NULL ||
	    standby_has_log(p))
		return true;
	p->consul_seen = p->was_standby = true;
	standby_configure(p);
	begin_following(p);
	return true;
}

void
takeover_catalogd_ready(struct parent *p)
{
	struct ballot	*b = p->ballot;

	if (b == NULL || p->phase != SUITE_RUNNING) {
		begin_following(p);
		return;
	}
	publish_vote(p);
	/* The founder must never import Consul's log a second time. */
	if (!p->standby && !b->state.vote.spent && !b->writing &&
	    standby_has_log(p)) {
		str_set(&p->cfg.restore, NULL);
		store_vote(p, TAKEOVER_JOIN, NULL);
	}
}

static void
found_cluster(struct parent *p)
{
	bool	replica = p->cfg.agent.read_replica;

	/* The founder must vote, so a read replica votes until it restarts. */
	p->cfg.agent.read_replica = false;
	free(p->cfg.restore);
	xasprintf(&p->cfg.restore, "%s%s", p->cfg.data_dir,
	    p->follower ? "/" FOLLOWER_PATH : "");
	standby_promote(p, "taking over with Consul's log");
	if (p->standby) {
		p->cfg.agent.read_replica = replica;
		str_set(&p->cfg.restore, NULL);
	}
}

/* ---- a clean stop ---- */

static void
end_stop(void *arg)
{
	struct parent	*p = arg;
	void		 (*stop)(struct parent *) = p->ballot->stop;

	p->ballot->stop = NULL;
	if (stop != NULL)
		stop(p);
}

static void
on_released(void *arg, int error)
{
	struct parent	*p = arg;

	if (error != 0)
		log_errorx("follower: cannot remove %s: %s", p->ballot->fence,
		    writer_strerror(error));
	else
		log_info("follower: removed %s; Consul can start on this data "
		    "directory again", p->ballot->fence);
	end_stop(p);
}

void
takeover_stop(struct parent *p, void (*stop)(struct parent *))
{
	struct ballot		*b = p->ballot;
	const struct kid	*k = &p->kids[PROC_CATALOGD];

	if (b == NULL || !p->follower || !b->state.vote.follower ||
	    b->state.vote.fenced || b->writing || k->state != KID_RUNNING) {
		stop(p);
		return;
	}
	b->stop = stop;
	b->stop_timer = ev_timer_new(p->ev, end_stop, p);
	ev_timer_set(b->stop_timer, STOP_MS);
	b->state.stopping = true;
	ipc_send_schema(k->ipc, IMSG_VOTE, 0, &takeover_state_schema,
	    &b->state);
}

/* ---- catalogd's requests ---- */

static void
take_step(struct parent *p, enum takeover_action step, const char *successor)
{
	const struct takeover_vote	*vote = &p->ballot->state.vote;
	bool				 held = vote->fenced && !vote->spent &&
					    str_empty(vote->successor);

	if ((step == TAKEOVER_FOLLOW || step == TAKEOVER_FENCE) &&
	    !vote->fenced)
		store_vote(p, step, NULL);
	else if (step == TAKEOVER_DELEGATE && held && uuid_valid(successor))
		store_vote(p, step, successor);
	else if (step == TAKEOVER_FOUND && held)
		found_cluster(p);
	else if (step == TAKEOVER_JOIN)
		store_vote(p, step, vote->successor);
}

void
takeover_step(struct parent *p, const struct imsg *m)
{
	enum takeover_action	 step = (enum takeover_action)m->body[0];
	char			*successor;

	if (p->ballot == NULL || p->ballot->writing || !p->standby)
		return;
	successor = xmemdup_str(m->body + 1, m->len - 1);
	if (p->phase == SUITE_RUNNING)
		take_step(p, step, successor);
	else if (p->ballot->stop != NULL && step == TAKEOVER_RELEASE)
		change_fence(p, NULL, on_released);
	else if (step == TAKEOVER_WAIT)
		end_stop(p);
	free(successor);
}
