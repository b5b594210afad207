/*
 * The conditions of a watch; see watch_health.h.
 */
#include <bsd/sys/queue.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/log_output.h"
#include "common/base/url_redact.h"
#include "common/base/util.h"
#include "common/model/watch_report.h"
#include "common/privsep/condition.h"
#include "execd/watch_health.h"

#define OUTPUT_MAX	400	/* bytes that are kept, from the end */

struct watch_health {
	LIST_ENTRY(watch_health) entry;
	char			 subject[CONDITION_SUBJECT_MAX];
	char			*origin;	/* of the webhook */
	char			 output[OUTPUT_MAX + 1]; /* since a report */
};

static LIST_HEAD(, watch_health) all;

static bool
is_taken(const char *subject)
{
	const struct watch_health	*h;

	LIST_FOREACH(h, &all, entry)
		if (strcmp(h->subject, subject) == 0)
			return true;
	return false;
}

/* Watches with one title are numbered, so none clears another's condition. */
struct watch_health *
watch_health_new(const char *title, const char *url)
{
	struct watch_health	*h = xcalloc(1, sizeof(*h));

	(void)snprintf(h->subject, sizeof(h->subject), "%.200s", title);
	for (unsigned n = 2; is_taken(h->subject); n++)
		(void)snprintf(h->subject, sizeof(h->subject), "%.200s (%u)",
		    title, n);
	h->origin = url_origin(str_or(url, ""));
	LIST_INSERT_HEAD(&all, h, entry);
	return h;
}

void
watch_health_free(struct watch_health *h)
{
	if (h == NULL)
		return;
	condition_clear(CONDITION_WATCH_FAILING, h->subject);
	condition_clear(CONDITION_HANDLER_FAILING, h->subject);
	condition_clear(CONDITION_WEBHOOK_FAILING, h->subject);
	condition_clear(CONDITION_HANDLER_SLOW, h->subject);
	LIST_REMOVE(h, entry);
	free(h->origin);
	free(h);
}

static void
keep_output(struct watch_health *h, const char *line)
{
	char	*text, *tail;
	size_t	 len;

	xasprintf(&text, "%s%s%s", h->output, *h->output == '\0' ? "" : " | ",
	    line);
	len = strlen(text);
	tail = text + (len > OUTPUT_MAX ? len - OUTPUT_MAX : 0);
	while (((unsigned char)*tail & 0xc0) == 0x80)	/* inside a character */
		tail++;
	(void)snprintf(h->output, sizeof(h->output), "%s", tail);
	free(text);
}

static void __attribute__((format(printf, 3, 4)))
fail(const struct watch_health *h, enum condition_kind kind, const char *fmt,
    ...)
{
	va_list	 ap;
	char	*text;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	condition_fail(kind, h->subject, "%s%s%s", text,
	    *h->output == '\0' ? "" : CONDITION_OUTPUT, h->output);
	free(text);
	if (kind == CONDITION_HANDLER_FAILING && *h->output != '\0')
		log_warnx("watch %s: the handler has failed" LOG_OUTPUT "%s",
		    h->subject, h->output);
}

static void
take_report(const struct watch_health *h, enum watch_event event, int number)
{
	condition_clear(CONDITION_HANDLER_SLOW, h->subject);
	switch (event) {
	case WATCH_QUERY_WORKED:
		condition_clear(CONDITION_WATCH_FAILING, h->subject);
		break;
	case WATCH_QUERY_FAILED:
		/* Quick retries are not counted, or an election would show. */
		condition_set(CONDITION_WATCH_FAILING, h->subject,
		    "Its queries fail." CONDITION_OUTPUT "%s", h->output);
		break;
	case WATCH_HANDLER_BEGAN:
		condition_set(CONDITION_HANDLER_SLOW, h->subject,
		    "The handler has been running for more than a minute.");
		break;
	case WATCH_HANDLER_WORKED:
		condition_clear(CONDITION_HANDLER_FAILING, h->subject);
		condition_clear(CONDITION_WEBHOOK_FAILING, h->subject);
		break;
	case WATCH_HANDLER_EXITED:
		fail(h, CONDITION_HANDLER_FAILING,
		    "The last run ended with exit status %d.", number);
		break;
	case WATCH_HANDLER_KILLED:
		fail(h, CONDITION_HANDLER_FAILING,
		    "The last run was killed by signal %d.", number);
		break;
	case WATCH_HANDLER_NOT_RUN:
		fail(h, CONDITION_HANDLER_FAILING,
		    "The handler could not be started: %s.", strerror(number));
		break;
	case WATCH_WEBHOOK_FAILED:
		if (number == 0)
			fail(h, CONDITION_WEBHOOK_FAILING, "The last request "
			    "to %s got no response.", h->origin);
		else
			fail(h, CONDITION_WEBHOOK_FAILING, "The last request "
			    "to %s got status %d.", h->origin, number);
		break;
	}
}

bool
watch_health_line(struct watch_health *h, const char *line)
{
	enum watch_event	event;
	int			number;

	if (h == NULL || *line == '\0')
		return false;
	if (!watch_report_parse(line, &event, &number)) {
		keep_output(h, line);
		return false;
	}
	take_report(h, event, number);
	*h->output = '\0';
	return true;
}

void
watch_health_down(struct watch_health *h)
{
	if (h == NULL)
		return;
	condition_clear(CONDITION_HANDLER_SLOW, h->subject);
	fail(h, CONDITION_WATCH_FAILING, "Its process is not running, and the "
	    "log of execd has the reason.");
	*h->output = '\0';
}
