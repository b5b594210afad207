/*
 * Describes the health checks that exclude an instance or a node.  Pure: see
 * diagnose.h.
 */
#include <string.h>
#include <strings.h>
#include <time.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/names.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

#define OUTPUT_MAX	200	/* bytes of a check's first line */

/* What this agent knows of its own check; another's is NULL. */
static const struct json *
run_of(const struct why_facts *f, const struct json *check)
{
	if (f->name->datacenter != NULL ||
	    strcasecmp(text_of(check, "Node"), f->node) != 0)
		return NULL;
	return why_row(f->runs, "CheckID", text_of(check, "CheckID"));
}

void
why_put_since(struct wbuf *b, const char *at)
{
	if (strlen(at) >= 19)
		wb_printf(b, " since %.10s %.8s%s", at, at + 11,
		    at[strlen(at) - 1] == 'Z' ? " UTC" : "");
}

static void
put_last_change(struct wbuf *b, const struct json *run)
{
	const struct json	*j, *last = NULL;

	for (j = first(json_get(run, "Changes")); j != NULL; j = j->next)
		if (last == NULL || strcmp(text_of(j, "At"),
		    text_of(last, "At")) > 0)
			last = j;
	why_put_since(b, text_of(last, "At"));
}

/* Does the catalog have another status than the agent that runs the check? */
static bool
is_outdated(const struct json *check, const struct json *run)
{
	const char	*status = text_of(run, "Status");

	return *status != '\0' && strcmp(status, text_of(check, "Status")) != 0;
}

/* To the minute: the same maintenance has the same end each time. */
static bool
put_end(struct wbuf *b, const struct why_facts *f, const struct json *run)
{
	struct tm	tm;
	time_t		end;
	int64_t		ns;
	char		text[32];

	if (dur_parse(text_of(run, "NextRunIn"), &ns) == -1 || ns <= 0)
		return false;
	end = f->now + (time_t)(ns / NS_PER_S) + 30;
	if (gmtime_r(&end, &tm) == NULL ||
	    strftime(text, sizeof(text), "%Y-%m-%d %H:%M", &tm) == 0)
		return false;
	wb_printf(b, ", until %s UTC", text);
	return true;
}

/* service: its ID, or NULL for the whole node. */
static void
put_maintenance(struct wbuf *b, const struct why_facts *f,
    const struct json *check, const char *service)
{
	const char		*node = text_of(check, "Node");
	const struct json	*run = run_of(f, check);

	wb_printf(b, "%s is in maintenance: %s", service == NULL ? node : "it",
	    str_or(text_of(check, "Notes"), "no reason given"));
	if (run != NULL && put_end(b, f, run))
		return;
	wb_printf(b, "; %sto end it, run \"discoctl maint -disable%s%s\" on %s",
	    run != NULL ? "no end time is set; " : "", service == NULL ? "" :
	    " -service=", service == NULL ? "" : service, node);
}

static void
put_check(struct wbuf *b, const struct why_facts *f, const struct json *check)
{
	const char		*id = text_of(check, "CheckID");
	const char		*output = text_of(check, "Output");
	const struct json	*run = run_of(f, check);
	size_t			 n;

	if (strcmp(id, SERF_HEALTH) == 0) {
		wb_printf(b,
		    "%s has failed: the other nodes cannot reach its agent",
		    text_of(check, "Node"));
		return;
	}
	if (strcmp(id, NODE_MAINTENANCE) == 0) {
		put_maintenance(b, f, check, NULL);
		return;
	}
	if (strncmp(id, SERVICE_MAINTENANCE,
	    strlen(SERVICE_MAINTENANCE)) == 0) {
		put_maintenance(b, f, check, id + strlen(SERVICE_MAINTENANCE));
		return;
	}
	wb_printf(b, "check \"%s\" on %s is %s", id, text_of(check, "Node"),
	    text_of(check, "Status"));
	if (run != NULL && is_outdated(check, run)) {
		wb_printf(b, " in the catalog, which has not accepted the "
		    "agent's current status (%s)", text_of(run, "Status"));
		return;
	}
	if (run != NULL)
		put_last_change(b, run);
	output += strspn(output, " \t\r\n");
	n = strcspn(output, "\r\n");
	if (n > 0)
		wb_printf(b, ": %.*s", n > OUTPUT_MAX ? OUTPUT_MAX : (int)n,
		    output);
	else if (why_check_not_run(check))
		wb_str(b, ": it has a definition, but has not been run since "
		    "it was registered");
	else
		wb_str(b, " (no output)");
}

/* What explains the others comes first: a dead node's checks say nothing. */
static int
weight(const struct json *check)
{
	const char	*id = text_of(check, "CheckID");

	return strcmp(id, SERF_HEALTH) == 0 ? 4 :
	    strcmp(id, NODE_MAINTENANCE) == 0 ? 3 :
	    strncmp(id, SERVICE_MAINTENANCE, strlen(SERVICE_MAINTENANCE)) == 0 ?
	    2 : 1;
}

size_t
why_failing(const struct why_facts *f, const struct json *checks, bool of_node,
    char **why)
{
	const struct json	*c, *worst = NULL;
	struct wbuf		 b;
	size_t			 n = 0;

	for (c = first(checks); c != NULL; c = c->next) {
		if (of_node && *text_of(c, "ServiceID") != '\0')
			continue;
		if (strcmp(text_of(c, "Status"), HEALTH_CRITICAL) != 0 &&
		    (!f->only_passing ||
		    strcmp(text_of(c, "Status"), HEALTH_PASSING) == 0))
			continue;
		n++;
		if (worst == NULL || weight(c) > weight(worst))
			worst = c;
	}
	wb_init(&b, 0);
	if (worst != NULL)
		put_check(&b, f, worst);
	if (n > 1 && weight(worst) < 4)
		wb_printf(&b, " (and %zu more)", n - 1);
	*why = wb_detach_str(&b);
	return n;
}
