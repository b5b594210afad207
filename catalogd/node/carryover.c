/*
 * What the API has changed against the configuration, saved for the next
 * catalogd: the agent's tokens, and the overrides of definitions.
 *
 * The carry-over file has the number of reloads, and then records of a kind, a
 * name and a value.  It counts only until the next reload.  This module keeps no
 * copy of it, because forked workers would inherit that.
 *
 * A server with -dev has no data directory, and is restarted when it becomes a
 * client.  When it stops, it therefore adds its registrations and their states.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/overrides.h"
#include "catalogd/agent/registry/remembered.h"
#include "catalogd/node/handlers.h"
#include "common/privsep/carryover.h"
#include "common/privsep/condition.h"

enum record_kind {
	RECORD_TOKEN, RECORD_SERVICE, RECORD_CHECK,
	/* These outlast a reload.  A state is "LEFT-MS STATUS OUTPUT". */
	RECORD_SERVICE_FILE, RECORD_CHECK_FILE, RECORD_STATE
};

static void
put_record(struct wbuf *w, enum record_kind kind, const char *name,
    const char *value)
{
	wb_u8(w, (uint8_t)kind);
	wb_bytes(w, name, strlen(name) + 1);
	wb_bytes(w, value, strlen(value) + 1);
}

static void
put_override(struct wbuf *w, const struct override *o)
{
	put_record(w, o->kind == ID_OF_SERVICE ? RECORD_SERVICE : RECORD_CHECK,
	    o->id, str_or(o->reaped, ""));
}

/* The tokens come last, so that few copies of them remain as the buffer grows. */
void
catalogd_carryover_save(struct catalogd *c)
{
	struct override	*o = NULL;
	const char	*secret;
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_u64(&w, c->cat.reloads);
	while ((o = overrides_next(c->agent, o)) != NULL)
		put_override(&w, o);
	for (enum own_token i = 0; i < OWN_TOKENS; i++)
		if ((secret = tokens_from_api(c->tokens, i)) != NULL)
			put_record(&w, RECORD_TOKEN, tokens_name(i), secret);
	carryover_replace(child_carryover(c->child), &w);
	wb_wipe(&w);
}

void
catalogd_carryover_add(const struct override *o, void *arg)
{
	const struct catalogd	*c = arg;
	struct wbuf		 w;

	if (!c->started)
		return;		/* It is being restored. */
	wb_init(&w, 0);
	put_override(&w, o);
	carryover_append(child_carryover(c->child), &w);
	wb_free(&w);
}

static void
put_files(struct wbuf *w, enum record_kind kind, struct strs *texts)
{
	for (size_t i = 0; i < texts->n; i++)
		put_record(w, kind, "", texts->item[i]);
	strs_clear(texts);
}

static void
put_state(struct wbuf *w, const struct local_check *chk, uint64_t now)
{
	uint64_t	 left_ms = 0;
	char		*text;

	if (chk->ttl_at != AGENT_NEVER)
		left_ms = chk->ttl_at > now ? chk->ttl_at - now : 1;
	xasprintf(&text, "%llu %s %s", (unsigned long long)left_ms,
	    chk->chk.status, str_or(chk->chk.output, ""));
	put_record(w, RECORD_STATE, chk->chk.check_id, text);
	free(text);
}

void
catalogd_carryover_add_registrations(struct catalogd *c)
{
	const uint64_t		 now = ev_now(c->ev);
	struct local_check	*chk;
	struct strs		 services, checks;
	struct wbuf		 w;

	wb_init(&w, 0);
	agent_files_export(c->agent, now, ev_wall_ns(), &services, &checks);
	put_files(&w, RECORD_SERVICE_FILE, &services);
	put_files(&w, RECORD_CHECK_FILE, &checks);
	RB_FOREACH(chk, local_checks, &c->agent->checks)
		if (!chk->deleted && (chk->found || chk->updated_ms != 0))
			put_state(&w, chk, now);
	carryover_append(child_carryover(c->child), &w);
	wb_wipe(&w);
}

static void
restore_state(struct catalogd *c, const char *id, const char *value)
{
	char		*copy = xstrdup(value), *output = copy;
	const uint64_t	 left_ms = strtoull(strsep(&output, " "), NULL, 10);
	const char	*status = strsep(&output, " ");

	if (output != NULL)
		agent_remember(c->agent, id, status, output, left_ms);
	free(copy);
}

/* Returns a string within the buffer, or NULL at its end. */
static const char *
take_string(struct rbuf *r)
{
	const uint8_t *end = r->n == 0 ? NULL : memchr(r->p, '\0', r->n);

	return end == NULL ? NULL :
	    (const char *)rb_bytes(r, (size_t)(end - r->p) + 1);
}

static void
restore_record(struct catalogd *c, unsigned kind, const char *name,
    const char *value)
{
	int	token;

	if (kind == RECORD_SERVICE_FILE || kind == RECORD_CHECK_FILE)
		agent_files_import(c->files, kind == RECORD_CHECK_FILE, value);
	else if (kind == RECORD_STATE)
		restore_state(c, name, value);
	else if (kind == RECORD_TOKEN && (token = tokens_find(name)) != -1)
		tokens_set(c->tokens, (enum own_token)token, value);
	else if (kind == RECORD_CHECK)
		overrides_add(c->agent, ID_OF_CHECK, name, NULL);
	else if (kind == RECORD_SERVICE && *value == '\0')
		overrides_add(c->agent, ID_OF_SERVICE, name, NULL);
	else if (kind == RECORD_SERVICE) {
		overrides_add(c->agent, ID_OF_SERVICE, name, value);
		condition_set(CONDITION_DEFINITION_DEREGISTERED, name, "%s",
		    value);
	}
}

void
catalogd_carryover_restore(struct catalogd *c)
{
	const char	*name, *value;
	struct wbuf	 w;
	struct rbuf	 r;
	unsigned	 kind;
	bool		 current;

	wb_init(&w, 0);
	carryover_read(child_carryover(c->child), &w);
	rb_init(&r, w.p, w.len);
	current = w.len > 0 && rb_u64(&r) == c->cat.reloads;
	while (r.n > 0) {
		kind = rb_u8(&r);
		if ((name = take_string(&r)) == NULL ||
		    (value = take_string(&r)) == NULL)
			break;
		if (current || kind >= RECORD_SERVICE_FILE)
			restore_record(c, kind, name, value);
	}
	wb_wipe(&w);
	catalogd_carryover_save(c);
}
