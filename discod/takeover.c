/*
 * The vote of a server that has replaced a Consul server.  See takeover.h.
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
#include "common/takeover/decide.h"
#include "common/takeover/fence.h"
#include "discod/config/config_int.h"
#include "discod/programs.h"
#include "discod/provision/consul_summary.h"
#include "discod/standby.h"
#include "discod/start.h"
#include "discod/takeover.h"

#define FENCE_MODE	0644
#define WRITER_BYTES	65536

struct ballot {
	struct takeover_state	 state;	/* the state with the vote on disk */
	struct takeover_vote	 next;	/* the vote that is being written */
	bool			 writing;
	struct writer		*writer;	/* NULL until it is needed */
	char			*fence;		/* the path of the fence */
	int			 consul_lock;	/* locks Consul's log, or -1 */
};

/* ---- at startup ---- */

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

/* Refuses features that disco lacks, but only while Consul can still run. */
static void
check_features(struct parent *p, const struct consul_summary *s)
{
	struct wbuf	 w;
	char		*list, *warning;

	if (s->features.n == 0)
		return;
	wb_init(&w, 0);
	for (size_t i = 0; i < s->features.n; i++)
		wb_printf(&w, " %s", s->features.item[i]);
	list = wb_detach_str(&w);
	if (!v_bool(p->cfg.values, KEY_ACCEPT_FEATURE_LOSS) &&
	    !p->ballot->state.vote.fenced &&
	    !tail_votes_alone(&s->tail, p->cfg.agent.node_id))
		start_fail(p, "data_dir: the Consul data in %s uses features "
		    "that disco lacks.%s Put Consul back and stop using them, "
		    "or set accept_feature_loss to true.", p->cfg.data_dir,
		    list);
	xasprintf(&warning, "data_dir: Consul's data uses features that disco "
	    "lacks.%s", list);
	strs_add(&p->cfg.warnings, warning);
	free(warning);
	free(list);
}

/* Returns true if the log gives this server a vote. */
static bool
read_consul_log(struct parent *p)
{
	struct provision	 pv = programs_provision(p);
	struct ballot		*b = p->ballot;
	struct consul_summary	 s;
	bool			 votes;

	b->consul_lock = lock_consul_log(p);
	consul_summarize(&pv, &s);
	if (!str_empty(s.error))
		start_fail(p, "data_dir: %s: %s", p->cfg.data_dir, s.error);
	votes = b->state.vote.fenced || !needs_no_vote(&p->cfg.agent, &s);
	if (votes) {
		check_features(p, &s);
		schema_copy(&consul_tail_schema, &b->state.vote.tail, &s.tail);
		str_set(&b->state.token, s.token);
	}
	schema_clear(&consul_summary_schema, &s);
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
		b->state.vote.spent = true;
		text = fence_text(&b->state.vote);
		rc = file_write_atomic(b->fence, text, strlen(text), FENCE_MODE);
		free(text);
	}
	if (rc == -1)
		start_fail(p, "data_dir: cannot write %s: %s", b->fence,
		    strerror(errno));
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
	p->ballot = xcalloc(1, sizeof(*p->ballot));
	p->ballot->consul_lock = -1;
	p->ballot->fence = fence_path(cfg->data_dir);
	vote = &p->ballot->state.vote;
	str_set(&vote->id, cfg->agent.node_id);
	if (fence_read(p->ballot->fence, vote, err, sizeof(err)) == -1)
		start_fail(p, "data_dir: cannot read %s, which has this "
		    "server's vote in the takeover from Consul: %s",
		    p->ballot->fence, err);
	has_state = standby_has_log(p) ||
	    (cfg->restore != NULL && !cfg->restore_found);
	if (vote->fenced)
		renew_fence(p, !cfg->restore_found);
	if (!vote->spent && (!cfg->restore_found || !read_consul_log(p))) {
		takeover_clear(p);
		return;
	}
	if (!has_state) {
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
	writer_free(b->writer);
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
	if (!vote->fenced)
		log_info("standby: created %s; Consul can no longer start on "
		    "this data directory", b->fence);
	else if (!b->next.spent)
		log_info("standby: gave this server's vote to %s, which has "
		    "the newest log", b->next.successor);
	schema_clear(&takeover_vote_schema, vote);
	*vote = b->next;
	memset(&b->next, 0, sizeof(b->next));
	if (vote->spent)
		standby_promote(p, "a disco server is the leader");
	else
		publish_vote(p);
}

static void
store_vote(struct parent *p, const char *successor, bool spent)
{
	struct ballot		*b = p->ballot;
	struct writer_file	 file = {
		.op = WRITER_REPLACE, .path = b->fence, .mode = FENCE_MODE
	};
	char			*text;
	int			 error;

	schema_copy(&takeover_vote_schema, &b->next, &b->state.vote);
	b->next.fenced = true;
	b->next.spent = spent;
	str_set(&b->next.successor, successor);
	file.data = text = fence_text(&b->next);
	file.len = strlen(text);
	if (b->writer == NULL)
		b->writer = writer_new(p->ev, WRITER_BYTES);
	b->writing = true;
	if ((error = writer_change(b->writer, &file, on_stored, p)) != 0)
		on_stored(p, error);
	free(text);
}

void
takeover_catalogd_ready(struct parent *p)
{
	struct ballot	*b = p->ballot;

	if (b == NULL || p->phase != SUITE_RUNNING)
		return;
	publish_vote(p);
	/* The founder must never import Consul's log a second time. */
	if (!p->standby && !b->state.vote.spent && !b->writing &&
	    standby_has_log(p)) {
		str_set(&p->cfg.restore, NULL);
		store_vote(p, NULL, true);
	}
}

static void
found_cluster(struct parent *p)
{
	bool	replica = p->cfg.agent.read_replica;

	/* The founder must vote, so a read replica votes until it restarts. */
	p->cfg.agent.read_replica = false;
	str_set(&p->cfg.restore, p->cfg.data_dir);
	standby_promote(p, "taking over with Consul's log");
	if (p->standby) {
		p->cfg.agent.read_replica = replica;
		str_set(&p->cfg.restore, NULL);
	}
}

void
takeover_step(struct parent *p, const struct imsg *m)
{
	const struct takeover_vote	*vote;
	char				*successor;
	bool				 held;

	if (p->ballot == NULL || p->ballot->writing || !p->standby ||
	    p->phase != SUITE_RUNNING)
		return;
	vote = &p->ballot->state.vote;
	held = vote->fenced && !vote->spent && str_empty(vote->successor);
	successor = xmemdup_str(m->body + 1, m->len - 1);
	if (m->body[0] == TAKEOVER_FENCE && !vote->fenced)
		store_vote(p, NULL, false);
	else if (m->body[0] == TAKEOVER_DELEGATE && held &&
	    uuid_valid(successor))
		store_vote(p, successor, false);
	else if (m->body[0] == TAKEOVER_FOUND && held)
		found_cluster(p);
	else if (m->body[0] == TAKEOVER_JOIN)
		store_vote(p, vote->successor, true);
	free(successor);
}
