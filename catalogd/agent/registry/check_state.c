/*
 * The state of a check; see check_state.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/alias_index.h"
#include "catalogd/agent/registry/check_state.h"
#include "catalogd/agent/registry/touch.h"
#include "common/base/duration.h"
#include "common/base/log_output.h"
#include "common/types/names.h"

void
agent_past_free(struct local_check *c)
{
	size_t	 i;

	for (i = 0; c->past != NULL && i < c->past->n; i++) {
		free(c->past->change[i].status);
		free(c->past->change[i].output);
	}
	free(c->past);
	c->past = NULL;
}

static void
past_add(struct local_check *c, const char *status, const char *output,
    uint64_t now)
{
	struct check_past	*p = c->past;

	if (p == NULL)
		p = c->past = xcalloc(1, sizeof(*p));
	if (p->n == AGENT_PAST_MAX) {
		free(p->change[0].status);
		free(p->change[0].output);
		memmove(&p->change[0], &p->change[1],
		    (AGENT_PAST_MAX - 1) * sizeof(p->change[0]));
		p->n--;
	}
	p->change[p->n].at_ms = now;
	p->change[p->n].status = xstrdup(status);
	p->change[p->n++].output = xstrndup(output, AGENT_PAST_OUTPUT);
}

static void
set_critical(struct local_check *c, bool critical, uint64_t now)
{
	if (critical && !c->critical)
		c->critical_ms = now;
	c->critical = critical;
}

static uint64_t
defer_ms(struct agent *a)
{
	uint64_t	 ms = (uint64_t)(a->cat.check_update_interval /
			    NS_PER_MS);

	return ms / 2 + (uint64_t)(rng_double(&a->rng) * (double)ms);
}

/*
 * A new status is synced at once. A change of only the output is delayed,
 * because some checks have new output in every run. The first result is not
 * delayed, because it explains why a check that began as critical still is.
 */
static bool
set_state(struct agent *a, struct local_check *c, const char *status,
    const char *output, uint64_t now)
{
	bool	 same = strcmp(str_or(c->chk.status, ""), status) == 0;
	bool	 first = !c->found;

	c->found = true;
	c->unconfirmed = false;
	set_critical(c, strcmp(status, HEALTH_CRITICAL) == 0, now);
	if (a->cat.discard_check_output)
		output = "";
	if (same && strcmp(str_or(c->chk.output, ""), output) == 0)
		return false;
	str_set(&c->chk.output, output);
	alias_check_changed(a, c);
	if (same && !first && a->cat.check_update_interval > 0) {
		/* A sync in flight has the old output, so repeat it. */
		if (!c->in_sync)
			c->gen = ++a->gen;
		else if (c->defer_at == AGENT_NEVER) {
			c->defer_at = now + defer_ms(a);
			agent_check_schedule(a, c);
		}
		return false;
	}
	str_set(&c->chk.status, status);
	if (!same)
		past_add(c, status, output, now);
	if (!same && check_kind_probed(c->kind))
		a->ops.save_state(c->chk.check_id, status, output, 0,
		    a->ops.arg);
	agent_check_touch(a, c);
	return !same;
}

/* checkd logs the results of its own checks, so only the others are logged. */
void
agent_set_state(struct agent *a, struct local_check *c, const char *status,
    const char *output, uint64_t now)
{
	if (set_state(a, c, status, output, now) && !check_kind_probed(c->kind))
		agent_log(a, c->owner, false, "check %s: %s%s%.*s",
		    c->chk.check_id, status, *output == '\0' ? "" : LOG_OUTPUT,
		    check_reason_len(output), output);
}

void
agent_ttl_expired(struct agent *a, struct local_check *c, uint64_t now)
{
	char	*text = check_expired_output(c->chk.output);

	c->ttl_at = AGENT_NEVER;
	agent_log(a, c->owner, true, "check %s: critical: TTL expired",
	    c->chk.check_id);
	(void)set_state(a, c, HEALTH_CRITICAL, text, now);
	a->ops.drop_state(c->chk.check_id, a->ops.arg);
	free(text);
}

void
agent_ttl_start(struct agent *a, struct local_check *c, bool update, uint64_t now)
{
	c->ttl_at = now + (uint64_t)(c->def.ttl / NS_PER_MS);
	agent_check_schedule(a, c);
	/* A check without a saved state restarts as critical anyway. */
	if (!update && strcmp(c->chk.status, HEALTH_CRITICAL) == 0)
		return;
	a->ops.save_state(c->chk.check_id, c->chk.status,
	    str_or(c->chk.output, ""), c->def.ttl, a->ops.arg);
}
