/*
 * Collecting a process's figures.  See loop_report.h.
 */
#include <poll.h>
#include <sys/resource.h>
#include <time.h>

#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "common/privsep/loop_report.h"
#include "common/privsep/metric.h"

#define PEAK_MS	3600000
#define FD_BLOCK 256	/* descriptors that one poll() examines */

static uint64_t
max_files(void)
{
	struct rlimit	rl;

	return getrlimit(RLIMIT_NOFILE, &rl) == -1 ? 0 : rl.rlim_cur;
}

/*
 * Counts the open descriptors without /proc, which the sandbox hides.  New ones
 * get the lowest free number, so the search ends at the first unused block
 * above those that were ever in use.
 */
static uint64_t
open_files(uint64_t limit)
{
	static uint64_t	highest;
	struct pollfd	fds[FD_BLOCK];
	uint64_t	total = 0, before;
	nfds_t		i, n;

	for (uint64_t first = 0; first < limit; first += FD_BLOCK) {
		for (n = 0; n < FD_BLOCK && first + n < limit; n++)
			fds[n] = (struct pollfd){ .fd = (int)(first + n) };
		if (poll(fds, n, 0) == -1)
			break;
		before = total;
		for (i = 0; i < n; i++)
			total += (fds[i].revents & POLLNVAL) == 0;
		if (first > highest && total == before)
			break;
		if (first > highest)
			highest = first;
	}
	return total;
}

static void
count_cpu_time(void)
{
	static double	counted_s;
	struct timespec	ts;
	double		used_s;

	if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &ts) == -1)
		return;
	used_s = (double)ts.tv_sec + (double)ts.tv_nsec / NS_PER_S;
	metric_add(METRIC_CPU, 0, used_s - counted_s, 1);
	counted_s = used_s;
}

struct loop_report
loop_report_take(struct ev *ev)
{
	struct writer_load	disk = writer_take_load();
	uint64_t		limit = max_files();

	log_report_dropped();
	count_cpu_time();
	return (struct loop_report){
		.open_files = open_files(limit), .max_files = limit,
		.longest_turn = (int64_t)ev_take_longest_turn(ev),
		.longest_write = (int64_t)disk.longest_us * 1000,
		.disk_wait = (int64_t)disk.waiting_ms * NS_PER_MS,
		.log_dropped = log_dropped()
	};
}

void
loop_report_limit(struct loop_report *r, const char *name, uint64_t used,
    uint64_t max, uint64_t exceeded)
{
	struct limit_use	*l = VEC_ADD(&r->limits);

	l->name = xstrdup(name);
	l->used = used;
	l->max = max;
	l->exceeded = exceeded;
}

void
loop_report_shared(struct loop_report *r, const struct limit *l)
{
	loop_report_limit(r, limit_name(l), limit_used(l), limit_size(l),
	    limit_refusals(l));
}

static uint64_t
peak_value(const struct limit_peak *p, uint64_t now_ms)
{
	return now_ms - p->at_ms < PEAK_MS ? p->value : 0;
}

void
limit_peak_note(struct limit_peak *p, uint64_t value, uint64_t now_ms)
{
	if (value < peak_value(p, now_ms))
		return;
	p->value = value;
	p->at_ms = now_ms;
}

void
loop_report_peak(struct loop_report *r, const char *name,
    const struct limit_peak *p, uint64_t max, uint64_t now_ms)
{
	loop_report_limit(r, name, peak_value(p, now_ms), max, p->exceeded);
}
