/*
 * The status of a daemon's process; see process_status.h.
 *
 * For smaps_rollup the kernel visits every page of the process, and each scrape
 * of the metrics would pay for that.  Only the share of the files needs it.
 */
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/privsep/sandbox_omit.h"
#include "common/types/msg.h"
#include "discod/process_status.h"
#include "discod/procstat.h"

#define PROC_TEXT_MAX	65536
/* A sample ends after this time, or if the files' pages change by this part. */
#define SAMPLE_MS	300000
#define SAMPLE_PART	32

static char *
proc_file(pid_t pid, const char *name)
{
	char	path[64];

	(void)snprintf(path, sizeof(path), "/proc/%ld/%s", (long)pid, name);
	return file_read(path, PROC_TEXT_MAX, NULL);
}

static bool
sample_is_current(const struct process_sample *s,
    const struct process_sample *now)
{
	return s->pid == now->pid && s->uid == now->uid &&
	    now->at_ms - s->at_ms < SAMPLE_MS &&
	    now->file_rss <= s->file_rss + s->file_rss / SAMPLE_PART &&
	    now->file_rss >= s->file_rss - s->file_rss / SAMPLE_PART;
}

/* An ordinary user cannot read smaps_rollup, and then gets the resident size. */
static void
sample_complete(struct process_sample *s)
{
	const struct passwd	*pw = getpwuid(s->uid);
	char			*text = proc_file(s->pid, "smaps_rollup");
	uint64_t		 pss, anonymous;

	if (pw != NULL)
		(void)snprintf(s->user, sizeof(s->user), "%s", pw->pw_name);
	else
		(void)snprintf(s->user, sizeof(s->user), "%lu",
		    (unsigned long)s->uid);
	s->file_share = s->file_rss;
	/* A forked child takes a share of the anonymous pages for a moment. */
	if (text != NULL && smaps_parse(text, &pss, &anonymous) == 0)
		s->file_share = pss > anonymous ? pss - anonymous : 0;
	free(text);
}

void
process_status_read(struct daemon_status *d, struct process_sample *sample,
    bool chrooted, bool landlock, uint64_t now_ms)
{
	struct process_sample	now = { .pid = (pid_t)d->pid, .at_ms = now_ms };
	struct proc_status	st;
	struct proc_stat	times;
	char			buf[64], *text;

	if ((text = proc_file(now.pid, "status")) != NULL &&
	    status_parse(text, &st) == 0) {
		now.uid = st.uid;
		now.file_rss = st.rss > st.anonymous ? st.rss - st.anonymous : 0;
		if (!sample_is_current(sample, &now)) {
			sample_complete(&now);
			*sample = now;
		}
		str_set(&d->user, sample->user);
		d->memory = st.anonymous + sample->file_share;
		d->anonymous = st.anonymous;
		d->mapped = st.mapped;
		st.landlock = landlock;
		/* The kernel also shows a filter of the host. */
		if (sandbox_omits(SANDBOX_SECCOMP))
			st.seccomp = 0;
		str_set(&d->sandbox, sandbox_text(&st, chrooted, buf,
		    sizeof(buf)));
	}
	free(text);
	if ((text = proc_file(now.pid, "stat")) != NULL &&
	    stat_parse(text, &times) == 0 && sysconf(_SC_CLK_TCK) > 0)
		d->cpu = times.ticks *
		    (NS_PER_S / (uint64_t)sysconf(_SC_CLK_TCK));
	free(text);
}
