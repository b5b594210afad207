/*
 * The reports of a standalone proxy; see report.h.
 */
#include <stdlib.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "discoctl/lib/mesh.h"
#include "discoctl/proxy/report.h"

#define REPORT_PATH	"/v1/disco/sidecar-report"
#define GAP_MS		2000	/* between reports of changes */
#define REPEAT_MS	20000	/* The agent forgets a report after a minute. */
#define BACKOFF_MAX_MS	60000

/* While a request runs, its thread owns the body and the error. */
struct reporter {
	struct ev	*ev;
	struct tasks	*tasks;
	struct ev_timer	*timer;
	report_fn	*describe;
	void		*arg;
	char		*body, *error;
	uint64_t	 repeat_at, gap_ms;
};

/* A transparent sidecar can have more paths.  The failing ones are kept. */
static void
limit_paths(struct sidecar_path_vec *paths)
{
	size_t excess, n = 0;

	if (paths->n <= SIDECAR_REPORT_PATHS_MAX)
		return;
	excess = paths->n - SIDECAR_REPORT_PATHS_MAX;
	for (size_t i = 0; i < paths->n; i++)
		if (excess > 0 && (n == SIDECAR_REPORT_PATHS_MAX ||
		    !paths->item[i].failing)) {
			schema_clear(&sidecar_path_schema, &paths->item[i]);
			excess--;
		} else
			paths->item[n++] = paths->item[i];
	paths->n = n;
}

/* Returns the body of a report, which the caller frees, or NULL. */
static char *
encode(const struct reporter *r)
{
	struct sidecar_status	 status = { 0 };
	struct jw		*w;
	char			*body = NULL;

	if (r->describe(&status, r->arg)) {
		limit_paths(&status.paths);
		w = jw_new(false);
		schema_json_encode(&sidecar_status_schema, &status, w);
		body = xstrdup(jw_text(w, NULL));
		jw_free(w);
	}
	schema_clear(&sidecar_status_schema, &status);
	return body;
}

static void
send_report(struct ctl *c, void *arg)
{
	struct reporter	*r = arg;
	struct answer	 answer;

	r->error = mesh_request(c, "PUT", REPORT_PATH, r->body, &answer);
	answer_free(&answer);
}

static void
on_sent(void *arg)
{
	struct reporter *r = arg;

	if (r->error == NULL) {
		r->gap_ms = GAP_MS;
		r->repeat_at = ev_now(r->ev) + REPEAT_MS;
	} else {
		log_debug("the agent did not take the status: %s", r->error);
		r->gap_ms = r->gap_ms < BACKOFF_MAX_MS / 2 ? 2 * r->gap_ms :
		    BACKOFF_MAX_MS;
		r->repeat_at = 0;
	}
	str_set(&r->error, NULL);
	ev_timer_set(r->timer, r->gap_ms);
}

static void
on_due(void *arg)
{
	struct reporter	*r = arg;
	char		*body = encode(r);

	if (body == NULL ||
	    (str_equal(body, r->body) && ev_now(r->ev) < r->repeat_at)) {
		free(body);
		ev_timer_set(r->timer, GAP_MS);
		return;
	}
	free(r->body);
	r->body = body;
	task_start(r->tasks, send_report, on_sent, r);
}

void
report_start(struct ev *ev, struct tasks *tasks, report_fn *describe, void *arg)
{
	struct reporter *r = xmalloc(sizeof(*r));

	*r = (struct reporter){
		.ev = ev, .tasks = tasks, .describe = describe, .arg = arg,
		.timer = ev_timer_new(ev, on_due, r), .gap_ms = GAP_MS
	};
	ev_timer_set(r->timer, GAP_MS);
}
