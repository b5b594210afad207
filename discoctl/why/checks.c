/*
 * Describes the health checks of an instance or a node that do not pass.  Pure:
 * see diagnose.h.
 */
#include <string.h>
#include <strings.h>
#include <time.h>

#include "common/base/duration.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/types/names.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/healthy.h"
#include "discoctl/lib/installation.h"
#include "discoctl/why/diagnose.h"

#define OUTPUT_MAX	200	/* bytes of a check's first line */
#define CHECKS_MAX	8	/* that are described for one instance */

/* What this agent knows of its own check; another's is NULL. */
static const struct json *
run_of(const struct why_facts *f, const struct json *check)
{
	if (f->name->datacenter != NULL ||
	    strcasecmp(text_of(check, "Node"), f->node) != 0)
		return NULL;
	return why_row(f->runs, "CheckID", text_of(check, "CheckID"));
}

/* Without a history, an agent still knows when its own check last changed. */
static void
put_since(struct wbuf *b, const struct why_facts *f, const struct json *check)
{
	const struct json	*j = NULL;
	int64_t			 last = since_check(&f->since, check);

	if (last == 0)
		j = first(json_get(run_of(f, check), "Changes"));
	for (; j != NULL; j = j->next)
		if (since_parse(text_of(j, "At")) > last)
			last = since_parse(text_of(j, "At"));
	since_put(b, last);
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

	wb_printf(b, "%s is in maintenance", service == NULL ? node :
	    f->name->kind == WHY_NODE ? service : "it");
	put_since(b, f, check);
	wb_printf(b, ": %s",
	    str_or(text_of(check, "Notes"), "no reason given"));
	if (run != NULL && put_end(b, f, run))
		return;
	wb_printf(b, installation_format(
	    "; %sto end it, run \"discoctl maint -disable%s%s\" on %s"),
	    run != NULL ? "no end time is set; " : "", service == NULL ? "" :
	    " -service=", service == NULL ? "" : shell_word(service).text,
	    why_check_is_shared(check) ? "a server" : node);
}

static void
put_check(struct wbuf *b, const struct why_facts *f, const struct json *check)
{
	const char		*id = text_of(check, "CheckID");
	const char		*output = text_of(check, "Output");
	const struct json	*run = run_of(f, check);
	size_t			 n;

	if (strcmp(id, SERF_HEALTH) == 0) {
		wb_printf(b, "%s has failed: %s", text_of(check, "Node"),
		    healthy_node_failure(check));
		if (since_check(&f->since, check) != 0) {
			wb_str(b, "; it has been down");
			put_since(b, f, check);
		}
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
	put_since(b, f, check);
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

/* A check that explains others ranks above them. */
enum rank {
	RANK_NONE, RANK_WARNING, RANK_CRITICAL, RANK_SERVICE_MAINTENANCE,
	RANK_NODE_MAINTENANCE, RANK_NODE_FAILED
};

static enum rank
rank_of(const struct json *check, enum why_checks which)
{
	const char	*id = text_of(check, "CheckID");
	const char	*status = text_of(check, "Status");
	const bool	 of_node = *text_of(check, "ServiceID") == '\0';

	if (strcmp(status, HEALTH_PASSING) == 0 ||
	    which == (of_node ? WHY_SERVICE_CHECKS : WHY_NODE_CHECKS))
		return RANK_NONE;
	if (strcmp(status, HEALTH_CRITICAL) != 0)
		return RANK_WARNING;
	if (strcmp(id, SERF_HEALTH) == 0)
		return RANK_NODE_FAILED;
	if (strcmp(id, NODE_MAINTENANCE) == 0)
		return RANK_NODE_MAINTENANCE;
	return strstr(id, SERVICE_MAINTENANCE) == id ?
	    RANK_SERVICE_MAINTENANCE : RANK_CRITICAL;
}

size_t
why_failing(const struct why_facts *f, const struct json *checks,
    enum why_checks which, char **why)
{
	const struct json	*c;
	struct wbuf		 b;
	size_t			 n = 0, excluding = 0;

	wb_init(&b, 0);
	for (enum rank rank = RANK_NODE_FAILED; rank > RANK_NONE; rank--) {
		for (c = first(checks); c != NULL; c = c->next) {
			if (rank_of(c, which) != rank)
				continue;
			excluding += rank > RANK_WARNING || f->only_passing;
			if (++n > CHECKS_MAX)
				continue;
			wb_str(&b, n > 1 ? "; also, " : "");
			put_check(&b, f, c);
		}
		/* The other results of a failed node are out of date. */
		if (rank == RANK_NODE_FAILED && n > 0)
			break;
	}
	if (n > CHECKS_MAX)
		wb_printf(&b, " (and %zu more)", n - CHECKS_MAX);
	*why = wb_detach_str(&b);
	return excluding;
}
