/*
 * The side effects of the local agent: its files, its checks and its log.
 */
#include <stdlib.h>
#include <time.h>

#include "catalogd/node/maintenance.h"
#include "catalogd/node/notes.h"
#include "catalogd/agent/registry/overrides.h"
#include "catalogd/node/handlers.h"
#include "common/base/duration.h"
#include "common/base/log_retry.h"
#include "common/privsep/condition.h"
#include "common/privsep/log_budget.h"
#include "common/types/history.h"

static void
stage_service(const char *id, const struct local_service *s, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_stage_service(c->files, id, s);
}

static void
stage_check(const char *id, const struct local_check *chk, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_stage_check(c->files, id, chk, ev_now(c->ev), ev_wall_ns());
}

static void
stage_tokens(const char *text, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_stage_tokens(c->files, text);
}

static void
drop_service(const char *id, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_drop_service(c->files, id);
}

static void
drop_check(const char *id, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_drop_check(c->files, id);
}

static void
save_state(const char *id, const char *status, const char *output,
    int64_t ttl_ns, void *arg)
{
	struct catalogd	*c = arg;
	int64_t		 expires = 0;

	if (ttl_ns > 0)
		expires = (int64_t)(((uint64_t)ev_wall_ns() +
		    (uint64_t)ttl_ns) / NS_PER_S);
	agent_files_save_state(c->files, id, status, output, expires);
}

static void
drop_state(const char *id, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_drop_state(c->files, id);
}

/* conditions.c clears these conditions when the service is back. */
static void
reaped(const struct local_service *s, const struct local_check *chk, void *arg)
{
	struct catalogd	*c = arg;
	const time_t	 now = (time_t)(ev_wall_ns() / NS_PER_S);
	struct tm	 tm;
	char		 at[32] = "", limit[32], *why;

	if (gmtime_r(&now, &tm) != NULL)
		(void)strftime(at, sizeof(at), "%F %T UTC", &tm);
	xasprintf(&why, "At %s, the check \"%.200s\" had been critical for "
	    "longer than its " AUTHOR_CRITICAL " of %s.", at, chk->chk.check_id,
	    dur_format((int64_t)chk->reap_ms * NS_PER_MS, limit,
	    sizeof(limit)));
	if (s->source == AGENT_FILE) {
		overrides_add(c->agent, ID_OF_SERVICE, s->svc.id, why);
		condition_set(CONDITION_DEFINITION_DEREGISTERED, s->svc.id,
		    "%s", why);
	} else
		condition_set(CONDITION_SERVICE_DEREGISTERED, s->svc.service,
		    "%s", why);
	free(why);
}

static void
agent_changed(void *arg)
{
	struct catalogd	*c = arg;

	if (c->sync != NULL)
		sync_changed(c->sync);
	notes_changed(c);
	catalogd_wake(c);
}

void
catalogd_log(bool warning, const char *owner, const char *text, void *arg)
{
	struct catalogd	*c = arg;

	if (owner != NULL)
		log_owned(LOG_ACCEPTED, owner, ev_now(c->ev),
		    warning ? LOG_L_WARN : LOG_L_INFO, "%s", text);
	else if (warning)
		log_retry(LOG_L_WARN, "%s", text);
	else
		log_info("%s", text);
}

const struct agent_ops catalogd_agent_ops = {
	.check_set = catalogd_send_check,
	.check_remove = catalogd_remove_check,
	.stage_service = stage_service,
	.stage_check = stage_check,
	.stage_tokens = stage_tokens,
	.drop_service = drop_service,
	.drop_check = drop_check,
	.save_state = save_state,
	.drop_state = drop_state,
	.reaped = reaped,
	.overridden = catalogd_carryover_add,
	.maintained = maint_requests_overrule,
	.compared = maint_requests_compared,
	.changed = agent_changed,
	.log = catalogd_log,
};
