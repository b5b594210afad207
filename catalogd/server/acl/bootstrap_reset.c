/*
 * The file acl-bootstrap-reset.  See bootstrap_reset.h.
 *
 * A bootstrap needs no token, so the rate of discod's looks is bounded.  All
 * calls that have arrived before a look begins share it.
 */
#include "catalogd/server/acl/bootstrap_reset.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

#include "catalogd/server/core/call.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "common/base/charset.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define FILE_BYTES_MAX	4096
#define PAUSE_MS	100	/* between two looks */

struct bootstrap_reset {
	uint64_t	 wanted, begun, ended;	/* the numbers of looks */
	struct ev_timer	*pause;
	char		*dev_text;		/* -dev has no directory. */
};

/* A call's job is the number of the look that it waits for. */
static void
free_job(void *number)
{
	free(number);
}

static void
look_if_due(void *arg)
{
	struct server		*srv = arg;
	struct bootstrap_reset	*b = srv->reset;

	if (b->wanted == b->begun || b->begun > b->ended ||
	    ev_timer_pending(b->pause))
		return;
	b->begun++;
	srv->env.look_for_reset(srv->env.arg);
}

bool
bootstrap_reset_await(struct server *srv, struct reply *r)
{
	uint64_t	*number;

	if (srv->env.look_for_reset == NULL)
		return true;
	if (srv->reset == NULL) {
		srv->reset = xcalloc(1, sizeof(*srv->reset));
		srv->reset->pause = ev_timer_new(srv->ev, look_if_due, srv);
	}
	if ((number = r->call->job) == NULL) {
		r->call->job = number = xmalloc(sizeof(*number));
		r->call->job_free = free_job;
		*number = srv->reset->wanted = srv->reset->begun + 1;
		look_if_due(srv);
	}
	r->waits = srv->reset->ended < *number;
	return !r->waits;
}

void
bootstrap_reset_looked(struct server *srv, const void *text, size_t len)
{
	struct bootstrap_reset	*b = srv->reset;
	struct server_call	*c, *next;

	if (b == NULL)
		return;
	if (len > 0) {
		free(b->dev_text);
		b->dev_text = xmemdup_str(text, len);
	}
	b->ended = b->begun;
	ev_timer_set(b->pause, PAUSE_MS);
	TAILQ_FOREACH_SAFE(c, &srv->list[CALL_HELD], entry, next)
		if (c->job_free == free_job)
			call_move(c, CALL_QUEUED);
}

/* Returns the file's text, which the caller frees, or NULL. */
static char *
read_text(const struct server *srv)
{
	char	*path, *text;
	size_t	 len;

	if (str_empty(srv->dir))
		return srv->reset != NULL ? xstrdup(srv->reset->dev_text) :
		    NULL;
	xasprintf(&path, "%s/" BOOTSTRAP_RESET_FILE, srv->dir);
	text = text_read(path, FILE_BYTES_MAX, &len, NULL);
	if (text == NULL && errno != ENOENT)
		log_warn("acl: cannot read " BOOTSTRAP_RESET_FILE);
	free(path);
	return text;
}

uint64_t
bootstrap_reset_index(const struct server *srv)
{
	char		*text = read_text(srv);
	const char	*p = text;
	uint64_t	 index = 0;

	if (text == NULL)
		return 0;
	while (isspace((unsigned char)*p))
		p++;
	if (isdigit((unsigned char)*p))
		index = strtoull(p, NULL, 10);
	else
		log_warnx("acl: " BOOTSTRAP_RESET_FILE " does not contain a "
		    "reset index");
	free(text);
	return index;
}

void
bootstrap_reset_remove(const struct server *srv)
{
	char	*path;

	if (str_empty(srv->dir))
		return;
	xasprintf(&path, "%s/" BOOTSTRAP_RESET_FILE, srv->dir);
	srv->env.remove_file(path, srv->env.arg);
	free(path);
}

void
bootstrap_reset_free(struct server *srv)
{
	if (srv->reset == NULL)
		return;
	ev_timer_free(srv->reset->pause);
	free(srv->reset->dev_text);
	free(srv->reset);
	srv->reset = NULL;
}
