/*
 * The wait for a service to become healthy; see maint_wait.h.
 */
#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/model/check_kind.h"
#include "common/net/ev.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"
#include "discoctl/cmd/maint_wait.h"
#include "discoctl/lib/socket.h"

#define POLL_US		100000
#define GRACE_NS	(3 * NS_PER_S)	/* for the last response */

/* The request that makes the agent wait too. */
enum handover {
	HANDOVER_DUE,
	HANDOVER_ACCEPTED,
	HANDOVER_REFUSED	/* The agent is too old, or has denied it. */
};

struct health_wait {
	struct ctl	*ctl;
	struct target	 given;		/* by the options and the environment */
	const char	*service_id;
	uint64_t	 began_ns;
	int64_t		 limit_ns;
	char		*check_id;	/* the one that is awaited, or NULL */
	bool		 restart;
	enum handover	 handover;	/* only for a restart */
	pid_t		 main_pid;	/* of the application, or 0 */
	bool		 exited;	/* That process has ended the wait. */
	char		 obstacle[1024];
	char		*announced;	/* the last obstacle that was printed */
};

static int64_t
elapsed_ns(const struct health_wait *w)
{
	return (int64_t)(ev_hrtime() - w->began_ns);
}

/* Returns the time left, which is none once the application has exited. */
static int64_t
left_ns(struct health_wait *w)
{
	if (w->main_pid != 0 && !w->exited && kill(w->main_pid, 0) == -1 &&
	    errno == ESRCH) {
		w->exited = true;
		w->limit_ns = elapsed_ns(w);
	}
	return w->limit_ns - elapsed_ns(w);
}

static bool
is_overdue(void *arg)
{
	return left_ns(arg) < -GRACE_NS;
}

/* Returns the first row of a list, or NULL.  The caller frees the response. */
static const struct json *
get_rows(struct health_wait *w, const char *path, struct answer *response)
{
	if (request_any(w->ctl, "GET", path, NULL, NULL, response) == -1)
		strlcpy(w->obstacle, "the agent does not respond",
		    sizeof(w->obstacle));
	else if (response->status != 200)
		snprintf(w->obstacle, sizeof(w->obstacle), "the agent responds "
		    "with status %ld (%s)", response->status, response->body);
	if (response->json != NULL)
		return response->json->child;
	/* An agent that restarts forgets its wait. */
	w->handover = HANDOVER_DUE;
	return NULL;
}

static bool
is_registered(struct health_wait *w)
{
	const struct json	*row;
	struct answer		 response;
	bool			 found = false;

	strlcpy(w->obstacle, "it is not registered on this agent, or the token "
	    "may not read it", sizeof(w->obstacle));
	for (row = get_rows(w, "/v1/disco/services", &response); row != NULL;
	    row = row->next)
		found |= str_equal(text_of(row, "ID"), w->service_id);
	answer_free(&response);
	return found;
}

/* Returns why the check is not ready, or NULL. */
static const char *
check_obstacle(const struct json *check, int64_t max_age_ns)
{
	struct agent_check_run	 run = { 0 };
	const char		*why;

	str_set(&run.id, text_of(check, "CheckID"));
	str_set(&run.type, text_of(check, "Type"));
	str_set(&run.status, text_of(check, "Status"));
	str_set(&run.found, text_of(check, "LastFound"));
	if (dur_parse(text_of(check, "ResultAge"), &run.result_age) == -1)
		run.result_age = -1;
	why = maintenance_wait_obstacle(&run, max_age_ns);
	schema_clear(&agent_check_run_schema, &run);
	return why;
}

static void
await_check(struct health_wait *w, const struct json *check, const char *why)
{
	const char *output = "";

	/* Below a threshold, the output is still that of a success. */
	if (str_equal(text_of(check, "Status"), HEALTH_CRITICAL))
		output = text_of(check, "Output");
	str_set(&w->check_id, text_of(check, "CheckID"));
	snprintf(w->obstacle, sizeof(w->obstacle), "check \"%s\" %s%s%.*s",
	    w->check_id, why, *output == '\0' ? "" : ": ",
	    check_reason_len(output), output);
}

/* Reads only the awaited check if there is one, because the list can be long. */
static bool
checks_are_ready(struct health_wait *w)
{
	const int64_t		 max_age_ns = elapsed_ns(w);
	const struct json	*row;
	const char		*why = NULL;
	struct answer		 response;
	char			*path, *id = escape(str_or(w->check_id, ""));
	bool			 ready;

	xasprintf(&path, "/v1/disco/checks%s%s", *id == '\0' ? "" : "/", id);
	str_set(&w->check_id, NULL);
	for (row = get_rows(w, path, &response); row != NULL && why == NULL;
	    row = row->next)
		if (str_equal(text_of(row, "ServiceID"), w->service_id) &&
		    (why = check_obstacle(row, max_age_ns)) != NULL)
			await_check(w, row, why);
	ready = response.json != NULL && why == NULL;
	answer_free(&response);
	free(path);
	free(id);
	return ready;
}

/* An agent that is starting may not have had its socket yet. */
static void
choose_address(struct health_wait *w)
{
	w->ctl->target = w->given;
	w->ctl->target.abandoned = is_overdue;
	w->ctl->target.arg = w;
	w->handover = HANDOVER_DUE;
	socket_forget(w->ctl);
	if (w->restart)
		socket_override_environment(w->ctl);
}

static void
hand_over(struct health_wait *w)
{
	struct answer	 response;
	char		*path, *id = escape(w->service_id);

	/* The agent may have started since the command last chose its address. */
	choose_address(w);
	xasprintf(&path, "/v1/agent/service/maintenance/%s"
	    "?enable=until-healthy&restart=true", id);
	if (request_any(w->ctl, "PUT", path, NULL, NULL, &response) == 0) {
		if (response.status == 200)
			w->handover = HANDOVER_ACCEPTED;
		else if (response.status == 400 || response.status == 403)
			w->handover = HANDOVER_REFUSED;
	}
	answer_free(&response);
	free(path);
	free(id);
}

/* A wrong ID or a stopped agent would otherwise look like a slow start. */
static void
announce_obstacle(struct health_wait *w)
{
	if (str_equal(w->announced, w->obstacle) || left_ns(w) <= 0)
		return;
	str_set(&w->announced, w->obstacle);
	fprintf(stderr, "Waiting for service \"%s\": %s\n", w->service_id,
	    w->obstacle);
}

static bool
is_ready(struct health_wait *w)
{
	const bool due = w->restart && w->handover == HANDOVER_DUE;

	if (due)
		str_set(&w->check_id, NULL);
	if (w->check_id != NULL && !checks_are_ready(w))
		return false;
	if (!is_registered(w)) {
		announce_obstacle(w);
		choose_address(w);
		return false;
	}
	if (due)
		hand_over(w);
	return checks_are_ready(w);
}

static void
print_failure(const struct health_wait *w)
{
	const bool	 continues = w->handover == HANDOVER_ACCEPTED;
	char		 limit[32];

	fprintf(stderr, "Service \"%s\" is not ready ", w->service_id);
	if (w->exited)
		fprintf(stderr, "and its process %ld has exited",
		    (long)w->main_pid);
	else
		fprintf(stderr, "after %s", dur_format(w->limit_ns, limit,
		    sizeof(limit)));
	fprintf(stderr, "%s: %s\n", continues ? "" :
	    ", so its maintenance was not ended", w->obstacle);
	if (continues)
		fprintf(stderr, "The agent will end the restart's maintenance "
		    "when the checks pass.\n");
}

/* Each request would report an unreadable token file again. */
static bool
can_read_token(const struct target *t)
{
	char	*token = NULL;

	if (!str_empty(t->token_file) &&
	    (token = token_of_file(t->token_file)) == NULL)
		return false;
	free(token);
	return true;
}

int
maint_wait(struct ctl *c, const char *service_id, int64_t limit_ns,
    bool restart)
{
	struct health_wait	 w = { .ctl = c, .given = c->target,
				    .service_id = service_id,
				    .began_ns = ev_hrtime(),
				    .limit_ns = limit_ns, .restart = restart };
	bool			 ready = false;

	/* systemd sets this variable for the commands of a unit. */
	if (restart)
		w.main_pid = (pid_t)strtonum(str_or(getenv("MAINPID"), ""), 1,
		    INT_MAX, NULL);
	choose_address(&w);
	while (can_read_token(&c->target) && !(ready = is_ready(&w))) {
		if (left_ns(&w) <= 0) {
			print_failure(&w);
			break;
		}
		usleep(POLL_US);
	}
	c->target.abandoned = NULL;
	c->target.arg = NULL;
	free(w.check_id);
	free(w.announced);
	return ready ? 0 : -1;
}
