/*
 * The wait of "maint -disable -node -wait"; see maint_node.h, and for the
 * agent's part common/types/maintenance.h.
 */
#include <bsd/string.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/model/check_kind.h"
#include "common/net/ev.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"
#include "discoctl/cmd/maint_node.h"
#include "discoctl/lib/healthy.h"

#define POLL_US		250000
#define GRACE_NS	(10 * NS_PER_S)	/* for the last responses */

struct node_wait {
	struct ctl			*ctl;
	const struct maint_change	*change;
	uint64_t			 began_ns;
	int64_t				 limit_ns;
	char				*check_id;	/* of the wait */
	struct strs			 services;	/* that must return */
	bool				 sent;		/* The servers have it. */
	bool				 refused;	/* A retry would fail. */
	char				 obstacle[1024];
	char				*announced;	/* the last obstacle */
};

static int64_t
left_ns(const struct node_wait *w)
{
	return w->limit_ns - (int64_t)(ev_hrtime() - w->began_ns);
}

static bool
is_overdue(void *arg)
{
	return left_ns(arg) < -GRACE_NS;
}

/* Returns false with the obstacle set.  It frees the path. */
static bool
call(struct node_wait *w, const char *method, char *path, struct answer *a)
{
	if (request_any(w->ctl, method, path, NULL, NULL, a) == -1)
		strlcpy(w->obstacle, "the local agent does not respond",
		    sizeof(w->obstacle));
	else if (a->status != 200)
		snprintf(w->obstacle, sizeof(w->obstacle), "the request fails "
		    "with status %ld (%s)", a->status, a->body);
	w->refused = answer_is_refusal(a);
	free(path);
	return a->status == 200;
}

static bool
read_node(struct node_wait *w, const char *prefix, struct answer *a)
{
	char	*path = maint_node_path(w->ctl, prefix, w->change->node);

	add_param(&path, "consistent", "");
	return call(w, "GET", path, a);
}

static bool
send_wait(struct node_wait *w)
{
	const int64_t	 left = left_ns(w);
	struct answer	 response;
	char		*path, lasts[32];

	path = maint_node_path(w->ctl, "/v1/disco/maintenance/",
	    w->change->node);
	add_param(&path, "enable", "until-healthy");
	add_param(&path, "for", dur_format(left > NS_PER_S ? left : NS_PER_S,
	    lasts, sizeof(lasts)));
	if (*w->change->service_id != '\0')
		add_param(&path, "service", w->change->service_id);
	w->sent = call(w, "PUT", path, &response);
	answer_free(&response);
	return w->sent;
}

/*
 * A returning agent deregisters what its host has not started yet, such as a
 * container.  So every service that the wait has seen must be there in the end.
 */
static bool
has_all_services(struct node_wait *w)
{
	const char	*id = w->change->service_id, *missing = NULL;
	struct strs	 present = { 0 };
	struct answer	 node;
	const bool	 known = read_node(w, "/v1/catalog/node/", &node);

	for (const struct json *j = first_of(json_get(node.json, "Services"));
	    j != NULL; j = j->next)
		if (*id == '\0' || strcasecmp(text_of(j, "ID"), id) == 0)
			strs_add(&present, text_of(j, "Service"));
	for (size_t i = 0; known && i < w->services.n; i++)
		if (!strs_has(&present, w->services.item[i]))
			missing = w->services.item[i];
	if (missing != NULL)
		snprintf(w->obstacle, sizeof(w->obstacle), "service \"%s\" is "
		    "no longer registered there", missing);
	else if (w->services.n == 0)
		strs_copy(&w->services, &present);
	strs_clear(&present);
	answer_free(&node);
	return known && missing == NULL;
}

/* Returns false with the obstacle set if a check that counts is critical. */
static bool
none_is_critical(struct node_wait *w, const struct json *checks)
{
	const char	*id = w->change->service_id, *output;

	for (const struct json *j = first_of(checks); j != NULL; j = j->next) {
		if (healthy_check_state(j) != HEALTHY_CRITICAL || (*id != '\0' &&
		    strcasecmp(text_of(j, "ServiceID"), id) != 0))
			continue;
		output = text_of(j, "Output");
		snprintf(w->obstacle, sizeof(w->obstacle), "check \"%s\" is "
		    "critical%s%.*s", text_of(j, "CheckID"),
		    *output == '\0' ? "" : ": ", check_reason_len(output), output);
		return false;
	}
	return true;
}

/* Takes the next step for these checks of the node. */
static bool
advance(struct node_wait *w, const struct answer *checks)
{
	const struct json	*health = maint_node_check(checks, SERF_HEALTH);
	const bool		 pending = w->sent &&
				    maint_node_check(checks, w->check_id) != NULL;
	const bool		 confirmed = w->sent && !pending;

	w->sent = pending;
	if (health == NULL)
		strlcpy(w->obstacle, "the catalog has no such agent, or the "
		    "token may not read it", sizeof(w->obstacle));
	else if (healthy_check_state(health) != HEALTHY_PASSING)
		strlcpy(w->obstacle, healthy_node_failure(health),
		    sizeof(w->obstacle));
	else if (confirmed)
		return none_is_critical(w, checks->json) && has_all_services(w);
	else if ((pending || (has_all_services(w) && send_wait(w))) &&
	    none_is_critical(w, checks->json))
		strlcpy(w->obstacle, "not every check has succeeded in a new "
		    "run", sizeof(w->obstacle));
	return false;
}

static bool
is_ready(struct node_wait *w)
{
	struct answer	checks;
	const bool	ready = read_node(w, "/v1/health/node/", &checks) &&
			    advance(w, &checks);

	answer_free(&checks);
	return ready;
}

static void
print_obstacle(struct node_wait *w, bool last)
{
	const struct maint_change	*m = w->change;
	char				*text, limit[32];
	struct wbuf			 line;

	if (!last && str_equal(w->announced, w->obstacle))
		return;
	str_set(&w->announced, w->obstacle);
	if (!last)
		xasprintf(&text, "Waiting for %s: %s", m->node, w->obstacle);
	else if (w->refused)
		xasprintf(&text, "Cannot wait for %s, so its maintenance was "
		    "not ended: %s", m->node, w->obstacle);
	else
		xasprintf(&text, "%s%s%s is not ready after %s, so its "
		    "maintenance was not ended: %s", m->service_id,
		    *m->service_id == '\0' ? "" : " on ", m->node,
		    dur_format(w->limit_ns, limit, sizeof(limit)), w->obstacle);
	wb_init(&line, 0);
	terminal_line(&line, text);
	fprintf(stderr, "%.*s\n", (int)line.len, (const char *)line.p);
	wb_free(&line);
	free(text);
}

int
maint_node_wait(struct ctl *c, const struct maint_change *m, int64_t limit_ns)
{
	struct node_wait	w = {
		.ctl = c, .change = m, .began_ns = ev_hrtime(),
		.limit_ns = limit_ns,
		.check_id = maintenance_wait_id(m->service_id)
	};
	bool			ready;

	c->target.abandoned = is_overdue;
	c->target.arg = &w;
	(void)has_all_services(&w);
	while (!(ready = is_ready(&w))) {
		const bool	last = w.refused || left_ns(&w) <= 0;

		print_obstacle(&w, last);
		if (last)
			break;
		usleep(POLL_US);
	}
	c->target.abandoned = NULL;
	c->target.arg = NULL;
	strs_clear(&w.services);
	free(w.announced);
	free(w.check_id);
	return ready ? 0 : -1;
}
