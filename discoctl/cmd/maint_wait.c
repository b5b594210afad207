/*
 * The wait for a service to become healthy; see maint_wait.h.
 */
#include <bsd/string.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/model/check_kind.h"
#include "common/net/ev.h"
#include "common/types/names.h"
#include "discoctl/cmd/maint_wait.h"
#include "discoctl/lib/socket.h"

#define POLL_US		100000
#define GRACE_NS	(3 * NS_PER_S)	/* for the last response */

struct health_wait {
	struct ctl	*ctl;
	const char	*service_id;
	uint64_t	 began_ns;
	int64_t		 limit_ns;
	char		*check_id;	/* the one that is awaited, or NULL */
	char		 obstacle[1024];
};

static int64_t
elapsed_ns(const struct health_wait *w)
{
	return (int64_t)(ev_hrtime() - w->began_ns);
}

static bool
is_overdue(void *arg)
{
	const struct health_wait *w = arg;

	return elapsed_ns(w) - GRACE_NS > w->limit_ns;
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
	return response->json == NULL ? NULL : response->json->child;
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
	const char	*type = text_of(check, "Type");
	int64_t		 age_ns;

	if (strncmp(text_of(check, "CheckID"), SERVICE_MAINTENANCE,
	    strlen(SERVICE_MAINTENANCE)) == 0)
		return NULL;
	if (str_equal(text_of(check, "Status"), HEALTH_CRITICAL))
		return "is critical";
	if (str_equal(text_of(check, "LastFound"), HEALTH_CRITICAL))
		return "failed in its last run";
	if (str_equal(type, "alias"))
		return NULL;
	if (dur_parse(text_of(check, "ResultAge"), &age_ns) == -1)
		return "runs on an agent that is too old for -wait";
	if (age_ns == 0 || age_ns > max_age_ns)
		return str_equal(type, "ttl") ? "has not been updated" :
		    "has not run; -wait must exceed its interval";
	return NULL;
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

static bool
is_ready(struct health_wait *w)
{
	if (w->check_id != NULL && !checks_are_ready(w))
		return false;
	if (is_registered(w))
		return checks_are_ready(w);
	/* An agent that is starting may not have had its socket yet. */
	socket_forget(w->ctl);
	return false;
}

int
maint_wait(struct ctl *c, const char *service_id, int64_t limit_ns)
{
	struct health_wait	 w = { .ctl = c, .service_id = service_id,
				    .began_ns = ev_hrtime(),
				    .limit_ns = limit_ns };
	const struct target	 given = c->target;
	char			 limit[32], *token = NULL;
	bool			 ready;

	/* Each request would report this error again. */
	if (!str_empty(given.token_file) &&
	    (token = token_of_file(given.token_file)) == NULL)
		return -1;
	free(token);
	c->target.abandoned = is_overdue;
	c->target.arg = &w;
	while (!(ready = is_ready(&w)) && elapsed_ns(&w) < limit_ns)
		usleep(POLL_US);
	c->target = given;
	free(w.check_id);
	if (!ready)
		fprintf(stderr, "Service \"%s\" is not ready after %s, so its "
		    "maintenance was not ended: %s\n", service_id,
		    dur_format(limit_ns, limit, sizeof(limit)), w.obstacle);
	return ready ? 0 : -1;
}
