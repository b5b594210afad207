/*
 * The replay of Consul's log into a store.  See store_import.h.
 *
 * Doubtful intentions stay out of the store until the end, because they would
 * change the verdicts on later writes.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_config_i.h"
#include "catalogd/server/store/store_import.h"
#include "catalogd/server/store/store_resolver.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_validate.h"

/* Two lists of this length fit into the evidence of a condition. */
#define LIST_BYTES	330

/* Each of these stores serves only as a set of configuration entries. */
struct store_import {
	struct store	*refused;	/* entries whose last write failed */
	struct store	*once_http;	/* defaults that had or wanted HTTP */
	struct store	*bounds;	/* the most that intentions may allow */
	size_t		 other_refusals;
	bool		 intentions_valid;	/* for config_consul_verdict() */
};

/* Adds an entry that has only the kind and the name. */
static void
set_add(struct store *set, const struct config_entry *e)
{
	struct config_entry key = {
		.kind = xstrdup(e->kind), .name = xstrdup(e->name)
	};

	(void)config_insert(set, &key);
}

static void
set_remove(struct store *set, const struct config_entry *e)
{
	struct config_row *row = config_find(set, e->kind, e->name);

	if (row != NULL)
		config_remove(set, row);
}

/* ---- restricting intentions ---- */

static bool
source_allows(const struct config_entry *e, const struct entry_source *s)
{
	return str_equal(s->action, "allow") && s->permissions.n == 0 &&
	    e->jwt.n == 0;
}

static const struct entry_source *
same_source(const struct config_entry *e, const struct entry_source *wanted)
{
	for (size_t i = 0; i < e->sources.n; i++) {
		const struct entry_source *s = &e->sources.item[i];

		if (str_equal(s->name, wanted->name) &&
		    str_equal(s->peer, wanted->peer) &&
		    str_equal(s->group, wanted->group))
			return s;
	}
	return NULL;
}

static struct entry_source
deny_of(const struct entry_source *s)
{
	struct entry_source deny = { .action = xstrdup("deny") };

	str_set(&deny.name, s->name);
	str_set(&deny.peer, s->peer);
	str_set(&deny.group, s->group);
	return deny;
}

/*
 * Keeps the allows that both entries have, and the denies that either has.  A
 * source with conditions becomes a deny, unless the bound allows it outright.
 * Returns true if that has changed the first entry.
 */
static bool
restrict_entry(struct config_entry *e, const struct config_entry *bound)
{
	const struct entry_source	*other;
	struct entry_source		*s, deny;
	bool				 changed = false;

	for (size_t i = e->sources.n; i-- > 0;) {
		s = &e->sources.item[i];
		other = same_source(bound, s);
		if (str_equal(s->action, "deny") ||
		    (other != NULL && source_allows(bound, other)))
			continue;
		if (source_allows(e, s))
			source_remove(e, s);
		else {
			deny = deny_of(s);
			schema_clear(&entry_source_schema, s);
			*s = deny;
		}
		changed = true;
	}
	for (size_t i = 0; i < bound->sources.n; i++) {
		other = &bound->sources.item[i];
		if (source_allows(bound, other) ||
		    same_source(e, other) != NULL)
			continue;
		s = VEC_ADD(&e->sources);
		*s = deny_of(other);
		changed = true;
	}
	return changed;
}

static void
add_bound(struct store *bounds, const struct config_entry *e)
{
	struct config_row	*row = config_find(bounds, e->kind, e->name);
	struct config_entry	 copy;

	if (row != NULL) {
		(void)restrict_entry(&row->e, e);
		return;
	}
	schema_copy(&config_entry_schema, &copy, e);
	(void)config_insert(bounds, &copy);
}

/* Returns true if the stored intentions have changed. */
static bool
enforce_bound(struct store *s, const struct config_entry *bound)
{
	const struct config_entry	*old;
	struct config_entry		 e, none = {
		.kind = bound->kind, .name = bound->name
	};
	struct changes			 ch = { 0 };
	bool				 changed;

	old = store_config(s, bound->kind, bound->name);
	schema_copy(&config_entry_schema, &e, old != NULL ? old : &none);
	changed = restrict_entry(&e, bound);
	if (changed) {
		/* This sorts the sources.  Consul has validated them. */
		free(config_sources_check(&e, false));
		free(config_change(s, s->applied, e.sources.n > 0 ? CONFIG_PUT :
		    CONFIG_DELETE, false, &e, &ch));
	}
	changes_clear(&ch);
	schema_clear(&config_entry_schema, &e);
	return changed;
}

/* ---- doubts about a protocol ---- */

/* Frees the protocol. */
static bool
is_http(char *protocol)
{
	bool http = config_is_http(str_or(protocol, "tcp"));

	free(protocol);
	return http;
}

/* Call this before and after a write of the entry. */
static void
note_protocol(struct store *s, const struct config_entry *e)
{
	if ((config_is(e, KIND_PROXY_DEFAULTS) &&
	    is_http(store_default_protocol(s))) ||
	    (config_is(e, KIND_SERVICE_DEFAULTS) &&
	    is_http(store_service_protocol(s, e->name))))
		set_add(s->import->once_http, e);
}

/* Returns true if other rules could have left the service with HTTP. */
static bool
may_be_http(const struct store *s, const char *service)
{
	const struct store		*once = s->import->once_http;
	const struct config_entry	*own;

	if (is_http(store_service_protocol(s, service)) ||
	    store_config(once, KIND_SERVICE_DEFAULTS, service) != NULL)
		return true;
	own = store_config(s, KIND_SERVICE_DEFAULTS, service);
	return (own == NULL || str_empty(own->protocol)) &&
	    store_config_next(once, KIND_PROXY_DEFAULTS, NULL) != NULL;
}

/* ---- the replay ---- */

void
store_import_begin(struct store *s)
{
	s->import = xcalloc(1, sizeof(*s->import));
	s->import->refused = store_new();
	s->import->once_http = store_new();
	s->import->bounds = store_new();
}

bool
import_accepts(struct store *s, const struct config_entry *old,
    const struct config_entry *e)
{
	const struct config_entry	*changed = e != NULL ? e : old;
	enum consul_verdict		 verdict;

	note_protocol(s, changed);
	verdict = config_consul_verdict(s, old, e,
	    &s->import->intentions_valid);
	if (verdict == CONSUL_ACCEPTS)
		return true;
	set_add(s->import->refused, changed);
	if (config_is(changed, KIND_INTENTIONS) &&
	    (verdict != CONSUL_NEEDS_HTTP || may_be_http(s, changed->name)))
		add_bound(s->import->bounds, changed);
	return false;
}

/* The outcome of a CAS is as doubtful as the entry that it compares. */
static void
note_config_write(struct store_import *im, const char *op,
    const struct config_entry *e, const struct store_answer *a)
{
	struct rbuf result;

	if (a->error != NULL)
		return;
	rb_init(&result, a->body.p, a->body.len);
	if (mp_get_bool(&result))
		set_remove(im->refused, e);
	if (strstr(op, "-cas") == NULL)
		set_remove(im->bounds, e);
	else if (config_find(im->bounds, e->kind, e->name) != NULL)
		add_bound(im->bounds, e);
}

char *
store_import_apply(struct store *s, uint64_t index, const uint8_t *entry,
    size_t len)
{
	struct config_entry	 e;
	struct store_answer	 a;
	struct changes		 ch = { 0 };
	char			*op = NULL, *error;

	if (entry[0] == ENTRY_TXN)
		store_import_intentions(s, index, entry + 1, len - 1);
	if (entry[0] == ENTRY_CONFIG)
		op = config_write_decode(entry + 1, len - 1, &e);
	if (op != NULL)
		note_protocol(s, &e);
	store_apply(s, index, entry, len, &a, &ch);
	if (op != NULL) {
		note_config_write(s->import, op, &e, &a);
		schema_clear(&config_entry_schema, &e);
	} else if (a.refused)
		s->import->other_refusals++;
	error = a.malformed ? xstrdup(a.error) : NULL;
	store_answer_clear(&a);
	changes_clear(&ch);
	free(op);
	while (store_tidy(s))
		continue;
	return error;
}

/* ---- the report ---- */

/* Appends a sentence that names the first entries of a set, unless it is empty. */
static void
put_list(struct wbuf *w, const char *lead, const struct store *set)
{
	const struct config_entry	*e = store_config_next(set, NULL, NULL);
	const char			*separator = ":";
	size_t				 end, more = 0;

	if (e == NULL)
		return;
	wb_printf(w, "%s%s", w->len > 0 ? " " : "", lead);
	end = w->len + LIST_BYTES;
	for (; e != NULL; e = store_config_next(set, NULL, e)) {
		const char *kind = str_or(e->kind, "");
		const char *name = str_or(e->name, "");

		if (w->len + strlen(kind) + strlen(name) > end) {
			more++;
			continue;
		}
		wb_printf(w, "%s %s/%s", separator, kind, name);
		separator = ",";
	}
	if (more > 0)
		wb_printf(w, "%s %zu more", separator, more);
	wb_str(w, ".");
}

struct import_report
store_import_end(struct store *s)
{
	struct store_import		*im = s->import;
	struct import_report		 report = { 0 };
	const struct config_entry	*e, *next;
	struct wbuf			 w;

	s->import = NULL;
	for (e = store_config_next(im->bounds, NULL, NULL); e != NULL;
	    e = next) {
		next = store_config_next(im->bounds, NULL, e);
		if (enforce_bound(s, e)) {
			set_remove(im->refused, e);
			report.restricted++;
		} else
			set_remove(im->bounds, e);
	}
	wb_init(&w, 0);
	put_list(&w, "These entries may deny callers that Consul allows",
	    im->bounds);
	put_list(&w, "The import refuses the last write to these entries",
	    im->refused);
	if (im->other_refusals > 0)
		wb_printf(&w, "%sThe import refuses %zu of the writes to keys, "
		    "the catalog and other data.", w.len > 0 ? " " : "",
		    im->other_refusals);
	report.doubts = w.len > 0 ? wb_detach_str(&w) : NULL;
	store_free(im->refused);
	store_free(im->once_http);
	store_free(im->bounds);
	free(im);
	return report;
}
