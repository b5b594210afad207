/*
 * The notifications of "health -follow".  See health_notify.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/query/query_loop.h"
#include "common/schema/walk.h"
#include "discoctl/cmd/health_notify.h"
#include "discoctl/cmd/subprocess.h"
#include "discoctl/lib/since.h"

#define QUEUE_MAX	10000
#define COMMAND_MS	60000
#define GIVE_UP_NS	(3600 * NS_PER_S)	/* after a change's first run */

static const struct query_pace retry_pace = { 0, 1000, 60000, false };

struct notice {
	TAILQ_ENTRY(notice)	 entry;
	char			*service, *text, *json;
	uint64_t		 tried_ns;	/* first; 0 if never */
};

/* ---- formats ---- */

static void
put_service_text(struct wbuf *b, const struct health_change *ch,
    const char *lasted)
{
	terminal_line(b, ch->service);
	if (ch->verdict == HEALTHY_YES)
		wb_printf(b, " is up after %s", lasted);
	else
		wb_str(b, ch->verdict == HEALTHY_NO ? " is down" :
		    " may be down");
	wb_printf(b, ": %zu of %zu", ch->healthy, ch->total);
	if (!str_empty(ch->reason))
		wb_str(b, "; ");
	if (!str_empty(ch->node)) {
		terminal_line(b, ch->node);
		wb_str(b, ": ");
	}
	terminal_line(b, str_or(ch->reason, ""));
	if (ch->verdict == HEALTHY_UNKNOWN)
		wb_str(b, "; ACLs may hide instances from the token");
}

/* Returns one line without its end.  The caller frees it. */
static char *
text_of_change(const struct health_change *ch, int64_t now_ns)
{
	struct wbuf b;
	char age[32];
	const char *lasted = since_age(now_ns - ch->lasted_ns, now_ns, age,
	    sizeof(age));

	wb_init(&b, 0);
	if (*ch->service != '\0')
		put_service_text(&b, ch, lasted);
	else if (ch->verdict == HEALTHY_YES)
		wb_printf(&b, "The servers respond again after %s", lasted);
	else {
		wb_str(&b, "The health of services is unknown: ");
		terminal_line(&b, ch->reason);
	}
	return wb_detach_str(&b);
}

static void
put_text(struct jw *jw, const char *key, const char *text)
{
	jw_key(jw, key);
	jw_str(jw, text);
}

static void
put_number(struct jw *jw, const char *key, uint64_t number)
{
	jw_key(jw, key);
	jw_uint(jw, number);
}

/* Returns one line with its end.  The caller frees it. */
static char *
json_of_change(const struct health_change *ch, const char *text, int64_t now_ns)
{
	const struct gotime now = gotime_of(now_ns / NS_PER_S * NS_PER_S);
	struct jw *jw = jw_new(false);
	char time[64], *line;

	time_text(&now, time, sizeof(time));
	jw_obj(jw);
	put_text(jw, "Time", time);
	put_text(jw, "Service", ch->service);
	put_text(jw, "Status", ch->verdict == HEALTHY_YES ? "up" :
	    ch->verdict == HEALTHY_NO ? "down" : "unknown");
	put_number(jw, "Healthy", ch->healthy);
	put_number(jw, "Total", ch->total);
	put_text(jw, "Node", ch->node);
	put_text(jw, "Reason", ch->reason);
	put_number(jw, "DownSeconds", (uint64_t)(ch->lasted_ns / NS_PER_S));
	put_text(jw, "Text", text);
	jw_end_obj(jw);
	xasprintf(&line, "%s\n", jw_text(jw, NULL));
	jw_free(jw);
	return line;
}

/* ---- the queue ---- */

static void
discard(struct health_notifier *n, struct notice *notice)
{
	TAILQ_REMOVE(&n->queue, notice, entry);
	n->queued--;
	free(notice->service);
	free(notice->text);
	free(notice->json);
	free(notice);
}

/* Moves a service's changes to the end of the queue. */
static void
postpone(struct health_notifier *n, const char *service)
{
	struct notice *notice = TAILQ_FIRST(&n->queue), *next;

	for (size_t i = 0; i < n->queued; i++, notice = next) {
		next = TAILQ_NEXT(notice, entry);
		if (strcmp(notice->service, service) != 0)
			continue;
		TAILQ_REMOVE(&n->queue, notice, entry);
		TAILQ_INSERT_TAIL(&n->queue, notice, entry);
	}
}

void
health_notifier_init(struct health_notifier *n, char **command, bool json)
{
	*n = (struct health_notifier){ .command = command, .json = json };
	TAILQ_INIT(&n->queue);
}

void
health_notifier_clear(struct health_notifier *n)
{
	struct notice *notice, *next;

	TAILQ_FOREACH_SAFE(notice, &n->queue, entry, next)
		discard(n, notice);
}

void
health_notify(struct health_notifier *n, const struct health_change *ch)
{
	const int64_t now_ns = ev_wall_ns();
	struct notice *notice = xcalloc(1, sizeof(*notice));

	notice->service = xstrdup(ch->service);
	notice->text = text_of_change(ch, now_ns);
	notice->json = json_of_change(ch, notice->text, now_ns);
	if (n->json)
		fputs(notice->json, stdout);
	else
		puts(notice->text);
	fflush(stdout);
	TAILQ_INSERT_TAIL(&n->queue, notice, entry);
	if (++n->queued > QUEUE_MAX) {
		notice = TAILQ_FIRST(&n->queue);
		fprintf(stderr, "Error: %d changes are waiting for the command; "
		    "dropping \"%s\"\n", QUEUE_MAX, notice->text);
		discard(n, notice);
	} else if (n->command == NULL)
		discard(n, notice);
}

/* ---- the command ---- */

/* Prints the start of an error, and returns false, unless it succeeds. */
static bool
run_command(const struct health_notifier *n, const struct notice *notice)
{
	const uint64_t began_ns = ev_hrtime();
	const int status = subprocess_run(&(struct subprocess){
	    .argv = n->command, .input = notice->json, .what = "Error",
	    .timeout_ms = COMMAND_MS });
	const char *error = strerror(errno);

	if (status == 0)
		return true;
	fprintf(stderr, "Error: the command failed for \"%s\": ", notice->text);
	if (status == -1)
		fputs(error, stderr);
	else if ((ev_hrtime() - began_ns) / NS_PER_MS + 1 >= COMMAND_MS)
		fprintf(stderr, "it took over %d seconds", COMMAND_MS / 1000);
	else if (WIFSIGNALED(status))
		fputs(strsignal(WTERMSIG(status)), stderr);
	else
		fprintf(stderr, "exit status %d", WEXITSTATUS(status));
	return false;
}

bool
health_notify_next(struct health_notifier *n)
{
	struct notice *notice = TAILQ_FIRST(&n->queue);

	if (notice == NULL || ev_hrtime() < n->retry_ns)
		return false;
	if (notice->tried_ns == 0)
		notice->tried_ns = ev_hrtime();
	if (run_command(n, notice)) {
		n->failures = 0;
		discard(n, notice);
		return true;
	}
	n->retry_ns = ev_hrtime() + NS_PER_MS *
	    query_backoff_ms(&retry_pace, ++n->failures, NULL);
	if (ev_hrtime() - notice->tried_ns >= GIVE_UP_NS) {
		fprintf(stderr, "; giving up after an hour\n");
		discard(n, notice);
	} else {
		fprintf(stderr, "; will retry\n");
		postpone(n, notice->service);
	}
	return true;
}
