/*
 * The guard against a start on an outdated log.  See consul_guard.h.
 *
 * Versions before 0.8 fenced only the voters of a takeover, and recorded no
 * import.  But disco's log continues the indexes of the log that it imported,
 * and begins with a configuration.  If Consul's log extends beyond the oldest
 * configuration that disco has, Consul has therefore run since the import.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/takeover/fence.h"
#include "discod/dirs.h"
#include "discod/programs.h"
#include "discod/provision/consul_summary.h"
#include "discod/start.h"
#include "discod/takeover/consul_guard.h"
#include "discod/takeover/standby.h"

#define FENCE_MODE	0644

static bool
has_entry(const struct parent *p, const char *name)
{
	char	*path;
	bool	 found;

	xasprintf(&path, "%s/%s", p->cfg.data_dir, name);
	found = access(path, F_OK) == 0;
	free(path);
	return found;
}

static bool
has_consul_log(const struct parent *p)
{
	return has_entry(p, "raft/raft.db") || has_entry(p, "raft/wal");
}

/* Returns true if Consul has had a state here, and could start again. */
static bool
lacks_fence(const struct parent *p)
{
	char	*path;
	bool	 missing;

	if (!p->cfg.agent.server || p->cfg.agent.dev || p->cfg.data_dir == NULL)
		return false;
	path = fence_path(p->cfg.data_dir);
	missing = access(path, F_OK) == -1;
	free(path);
	return missing && (has_consul_log(p) ||
	    has_entry(p, "raft/snapshots") || has_entry(p, "raft.old"));
}

/* Returns NULL, or an error message that the caller frees. */
static char *
write_fence(const struct parent *p, bool spent)
{
	struct takeover_vote	 vote = { .spent = spent };
	char			*path = fence_path(p->cfg.data_dir);
	char			*text = fence_text(&vote), *error = NULL;

	if (file_write_atomic(path, text, strlen(text), FENCE_MODE) == -1)
		xasprintf(&error, "data_dir: cannot write %s, which keeps "
		    "Consul from starting on its old log: %s", path,
		    strerror(errno));
	free(text);
	free(path);
	return error;
}

/* Returns NULL, or why Consul's log may be newer.  The caller frees that. */
static char *
find_newer_writes(const struct provision *pv, const struct log_outline *ours)
{
	struct consul_summary	 s;
	char			*why = NULL;

	consul_summarize(pv, &s);
	if (!str_empty(s.error) && !s.unused)
		xasprintf(&why, "cannot compare Consul's log with disco's: %s",
		    s.error);
	else if (s.tail.index > ours->conf_index)
		xasprintf(&why, "Consul has written to its log since disco "
		    "imported it, up to term %llu and index %llu",
		    (unsigned long long)s.tail.term,
		    (unsigned long long)s.tail.index);
	schema_clear(&consul_summary_schema, &s);
	return why;
}

void
consul_guard_check(struct parent *p)
{
	struct provision	 pv = programs_provision(p);
	struct log_outline	 ours;
	const char		*dir = p->cfg.data_dir;
	char			*why = NULL, *text;

	if (!lacks_fence(p) || !standby_has_log(p))
		return;
	if (has_consul_log(p)) {
		/* catalogd reports a damaged log when it starts. */
		if (log_outline_read(&pv, dirs_user(p, PROC_CATALOGD),
		    &ours) == -1)
			return;
		why = find_newer_writes(&pv, &ours);
	}
	if (why == NULL)
		text = write_fence(p, true);
	else {
		xasprintf(&text, "data_dir: %s: %s. To continue with Consul's "
		    "data, move %s/catalog/raft away. To continue with "
		    "disco's data, rename %s/raft to raft.old.%s", dir, why,
		    dir, dir, ours.votes_alone ? "" : " This server has other "
		    "voters, so it uses disco's data for now.");
		if (ours.votes_alone)
			start_fail(p, "%s", text);
	}
	if (text != NULL)
		strs_add(&p->cfg.warnings, text);
	free(text);
	free(why);
}

/* The fence is not spent yet, so a start after a crash repeats the import. */
void
consul_guard_begin(struct parent *p)
{
	char	*error;

	if (p->cfg.restore == NULL || !lacks_fence(p) || standby_has_log(p))
		return;
	p->import_fenced = true;
	if ((error = write_fence(p, false)) != NULL)
		start_fail(p, "%s", error);
}

void
consul_guard_commit(struct parent *p)
{
	char	*error;

	if (!p->import_fenced || !standby_has_log(p))
		return;
	p->import_fenced = false;
	/* If this fails, takeover_init() spends the fence at the next start. */
	if ((error = write_fence(p, true)) != NULL)
		log_warnx("%s", error);
	else
		log_info("data_dir: Consul can no longer start on %s; the "
		    "migration guide has the way back", p->cfg.data_dir);
	free(error);
}

void
consul_guard_end(struct parent *p)
{
	char	*path;

	consul_guard_commit(p);
	if (!p->import_fenced)
		return;
	path = fence_path(p->cfg.data_dir);
	if (file_remove(path) == -1 && errno != ENOENT)
		log_warn("data_dir: cannot remove %s", path);
	free(path);
}
