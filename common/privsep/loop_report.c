/*
 * Collecting a process's figures.  See loop_report.h.
 */
#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "common/privsep/loop_report.h"

#define PEAK_MS	3600000

struct loop_report
loop_report_take(struct ev *ev)
{
	struct writer_load	disk = writer_take_load();

	log_report_dropped();
	return (struct loop_report){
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
