/*
 * What the API has changed against the configuration, saved for the next
 * catalogd: the agent's tokens, and the overrides of definitions.
 *
 * The carry-over file has the number of reloads, and then records of a kind, a
 * name and a value.  It counts only until the next reload.  This module keeps no
 * copy of it, because forked workers would inherit that.
 */
#include <string.h>

#include "catalogd/agent/overrides.h"
#include "catalogd/handlers.h"
#include "common/privsep/carryover.h"
#include "common/privsep/condition.h"

enum record_kind { RECORD_TOKEN, RECORD_SERVICE, RECORD_CHECK };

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

	if (kind == RECORD_TOKEN && (token = tokens_find(name)) != -1)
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

	wb_init(&w, 0);
	carryover_read(child_carryover(c->child), &w);
	rb_init(&r, w.p, w.len);
	if (w.len > 0 && rb_u64(&r) == c->cat.reloads)
		while (r.n > 0) {
			kind = rb_u8(&r);
			if ((name = take_string(&r)) == NULL ||
			    (value = take_string(&r)) == NULL)
				break;
			restore_record(c, kind, name, value);
		}
	wb_wipe(&w);
	catalogd_carryover_save(c);
}
