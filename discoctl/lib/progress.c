/*
 * The progress line: "Saving the snapshot: 12.5 MB (3s)".
 */
#include <stdarg.h>
#include <stdlib.h>
#include <time.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/progress.h"

#define REDRAW_NS	(100 * NS_PER_MS)
#define BYTES_PER_MB	1e6

static struct {
	char	*label;		/* NULL outside an operation */
	char	 amount[80];
	int64_t	 begun_ns, drawn_ns;
} current;

static int64_t
now_ns(void)
{
	struct timespec	ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return (int64_t)ts.tv_sec * NS_PER_S + ts.tv_nsec;
}

static void
draw(void)
{
	char	*line;

	current.drawn_ns = now_ns();
	xasprintf(&line, "%s%s (%llds)", current.label, current.amount,
	    (long long)((current.drawn_ns - current.begun_ns) / NS_PER_S));
	terminal_status(line);
	free(line);
}

void
progress_begin(const char *fmt, ...)
{
	va_list	ap;

	if (!terminal_has_status())
		return;
	free(current.label);
	va_start(ap, fmt);
	xvasprintf(&current.label, fmt, ap);
	va_end(ap);
	current.amount[0] = '\0';
	current.begun_ns = now_ns();
	draw();
}

void
progress_tick(void)
{
	if (current.label != NULL && now_ns() - current.drawn_ns >= REDRAW_NS)
		draw();
}

/* The first amount is drawn at once, because a long wait can follow it. */
static void __attribute__((format(printf, 1, 2)))
set_amount(const char *fmt, ...)
{
	bool	first = current.amount[0] == '\0';
	va_list	ap;

	if (current.label == NULL)
		return;
	va_start(ap, fmt);
	(void)vsnprintf(current.amount, sizeof(current.amount), fmt, ap);
	va_end(ap);
	if (first)
		draw();
	else
		progress_tick();
}

void
progress_count(uint64_t done, uint64_t total)
{
	if (total == 0)
		set_amount(": %llu", (unsigned long long)done);
	else
		set_amount(": %llu of %llu", (unsigned long long)done,
		    (unsigned long long)total);
}

void
progress_bytes(uint64_t done, uint64_t total)
{
	if (total == 0)
		set_amount(": %.1f MB", (double)done / BYTES_PER_MB);
	else
		set_amount(": %.1f of %.1f MB", (double)done / BYTES_PER_MB,
		    (double)total / BYTES_PER_MB);
}

void
progress_end(void)
{
	free(current.label);
	current.label = NULL;
	terminal_status(NULL);
}
