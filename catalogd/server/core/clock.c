/*
 * The server's trusted time, and the file that keeps it.  See clock.h.
 */
#include <errno.h>
#include <stdlib.h>

#include "catalogd/server/core/clock.h"
#include "catalogd/server/core/clock_trust.h"
#include "catalogd/server/core/state.h"
#include "common/base/file.h"
#include "common/base/log.h"

/* After a crash, the other half of a small step is left for the restart. */
#define SAVE_MS	(CLOCK_STEP_NS / NS_PER_MS / 2)

struct server_clock {
	struct clock_trust	 trust;
	bool			 known;		/* trust has a value */
	uint64_t		 advanced_ms;	/* by ev_now() */
	bool			 doubt_logged;
	char			*path;		/* NULL: nothing is saved */
	struct ev_timer		*timer;
};

static void
log_doubt(struct server_clock *c)
{
	int64_t	lead_ns = c->trust.lead_ns;
	char	text[32];

	if ((lead_ns != 0) == c->doubt_logged)
		return;
	c->doubt_logged = lead_ns != 0;
	if (lead_ns == 0) {
		log_info("clock: the system clock is trusted again");
		return;
	}
	log_info("clock: the system clock is %s %s than expected; deleting "
	    "expired data waits until that has lasted for a day",
	    dur_format(llabs(lead_ns) / NS_PER_S * NS_PER_S, text,
	    sizeof(text)), lead_ns > 0 ? "later" : "earlier");
}

struct clock_range
server_clock(const struct server *srv)
{
	struct server_clock	*c = srv->clock;
	uint64_t		 now_ms = ev_now(srv->ev);
	int64_t			 wall_ns = ev_wall_ns();

	if (c == NULL || !c->known)
		return (struct clock_range){ wall_ns, wall_ns };
	clock_trust_advance(&c->trust,
	    (int64_t)(now_ms - c->advanced_ms) * NS_PER_MS, wall_ns);
	c->advanced_ms = now_ms;
	log_doubt(c);
	if (c->trust.trusted_ns < wall_ns)
		return (struct clock_range){ c->trust.trusted_ns, wall_ns };
	return (struct clock_range){ wall_ns, c->trust.trusted_ns };
}

static void
save(struct server *srv)
{
	struct server_clock	*c = srv->clock;
	char			 text[CLOCK_TRUST_TEXT_MAX];

	(void)server_clock(srv);
	clock_trust_format(&c->trust, text, sizeof(text));
	if (c->path != NULL)
		srv->env.save_file(c->path, text, srv->env.arg);
}

static void
on_timer(void *arg)
{
	struct server	*srv = arg;

	save(srv);
	ev_timer_set(srv->clock->timer, SAVE_MS);
}

static void
begin(struct server *srv)
{
	srv->clock->known = true;
	srv->clock->advanced_ms = ev_now(srv->ev);
	on_timer(srv);
}

void
server_clock_start(struct server *srv)
{
	struct server_clock	*c = xcalloc(1, sizeof(*c));
	size_t			 len;
	char			*text;

	srv->clock = c;
	c->timer = ev_timer_new(srv->ev, on_timer, srv);
	if (str_empty(srv->dir) || srv->env.save_file == NULL)
		return;
	xasprintf(&c->path, "%s/clock", srv->dir);
	text = file_read(c->path, CLOCK_TRUST_TEXT_MAX, &len);
	if (text != NULL && clock_trust_parse(&c->trust, text))
		begin(srv);
	else if (text != NULL || errno != ENOENT)
		log_warnx("clock: cannot read catalog/clock in the data "
		    "directory; it will be replaced");
	free(text);
}

static bool
note_time(const struct history_row *row, void *arg)
{
	*(int64_t *)arg = gotime_ns(&row->time);
	return true;
}

void
server_clock_seed(struct server *srv)
{
	int64_t	last_ns = ev_wall_ns();

	if (srv->clock == NULL || srv->clock->known)
		return;
	store_each_history(srv->store, note_time, &last_ns);
	clock_trust_init(&srv->clock->trust, last_ns);
	begin(srv);
}

void
server_clock_free(struct server *srv)
{
	if (srv->clock == NULL)
		return;
	if (srv->clock->known)
		save(srv);
	ev_timer_free(srv->clock->timer);
	free(srv->clock->path);
	free(srv->clock);
	srv->clock = NULL;
}
