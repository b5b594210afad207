/*
 * Filling in templates.  See query_template.h.
 */
#include "common/model/query_template.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/codec/regex.h"
#include "common/base/util.h"
#include "common/base/buf.h"

#define TEXT_MAX 16384	/* a text, filled in; real ones are far shorter */

struct template {
	struct regex	*re;	/* NULL: has none */
};

/* What the words in ${} stand for. */
struct scope {
	const char		*name, *prefix, *suffix, *segment;
	struct regex_group	 group[REGEX_GROUPS_MAX];
	size_t			 ngroups;
};

/* ---- one text ---- */

/*
 * The language is HIL's, of which this is what people use:
 *
 *	text	${words}, $$ for $
 *	words	one or more: name.full, match(1), 1, "text"
 */
#define NEST_MAX 16	/* texts in words in texts */

struct filling {
	const char		*text, *p;
	const struct scope	*sc;
	struct wbuf		 w;
	unsigned		 depth;
	char			*unknown;	/* a word, with its place */
};

static bool fill_words(struct filling *);

static void
skip_spaces(struct filling *f)
{
	f->p += strspn(f->p, " \t\r\n");
}

/* "match ( 1 )" from the parenthesis on. */
static bool
fill_match(struct filling *f)
{
	char *end;
	long n;

	skip_spaces(f);
	if (*f->p++ != '(')
		return false;
	skip_spaces(f);
	n = strtol(f->p, &end, 10);
	if (end == f->p)
		return false;
	f->p = end;
	skip_spaces(f);
	if (*f->p++ != ')')
		return false;
	if (n >= 0 && (size_t)n < f->sc->ngroups)
		wb_bytes(&f->w, f->sc->name + f->sc->group[n].at,
		    f->sc->group[n].len);
	return true;
}

static bool
fill_word(struct filling *f)
{
	const struct scope *sc = f->sc;
	const struct { const char *word, *value; } known[] = {
		{ "name.full", sc->name }, { "name.prefix", sc->prefix },
		{ "name.suffix", sc->suffix }, { "agent.segment", sc->segment }
	};
	const char *start = f->p;
	size_t i, n;

	n = strspn(start, "abcdefghijklmnopqrstuvwxyz"
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.");
	if (n == 0)
		return false;
	f->p += n;
	if (n == strlen("match") && strncmp(start, "match", n) == 0)
		return fill_match(f);
	if (strspn(start, "0123456789") == n) {
		wb_bytes(&f->w, start, n);
		return true;
	}
	for (i = 0; i < NELEM(known); i++)
		if (strlen(known[i].word) == n &&
		    strncmp(start, known[i].word, n) == 0) {
			wb_str(&f->w, known[i].value);
			return true;
		}
	xasprintf(&f->unknown, "1:%zu: unknown variable accessed: %.*s",
	    (size_t)(start - f->text) + 1, (int)n, start);
	return false;
}

/* A text up to its end, or in words up to its quote, which is left. */
static bool
fill_text(struct filling *f, bool quoted)
{
	const char *start = f->p;	/* of what stands for itself */

	while (*f->p != '\0' && !(quoted && *f->p == '"')) {
		if (strncmp(f->p, "${", 2) == 0) {
			f->p += 2;
			if (!fill_words(f))
				return false;
			start = f->p;
			continue;
		}
		/* Alone at the end it is lost in Consul. */
		if (!quoted && f->p == start && strcmp(f->p, "$") == 0) {
			f->p++;
			break;
		}
		if (strncmp(f->p, "$$", 2) == 0 || (quoted && *f->p == '\\' &&
		    f->p[1] != '\0' && strchr("\"\\", f->p[1]) != NULL))
			f->p++;
		else if (quoted && strncmp(f->p, "\\n", 2) == 0) {
			wb_u8(&f->w, '\n');
			f->p += 2;
			continue;
		}
		wb_u8(&f->w, (uint8_t)*f->p++);
	}
	return true;
}

/* What stands between "${" and "}". */
static bool
fill_words(struct filling *f)
{
	const char *start;

	if (++f->depth > NEST_MAX)
		return false;
	skip_spaces(f);
	start = f->p;
	while (*f->p != '}') {
		if (*f->p == '"') {
			f->p++;
			if (!fill_text(f, true) || *f->p++ != '"')
				return false;
		} else if (!fill_word(f))
			return false;
		skip_spaces(f);
	}
	f->depth--;
	return f->p++ > start;
}

/* Fills in a text.  NULL, with *why: it is none, or too long. */
static char *
fill(const char *text, const struct scope *sc, char **why)
{
	struct filling f = { .text = text, .p = text, .sc = sc };

	wb_init(&f.w, TEXT_MAX);
	*why = NULL;
	if (fill_text(&f, false) && !f.w.err)
		return wb_detach_str(&f.w);
	*why = f.unknown;
	wb_free(&f.w);
	return NULL;
}

/* ---- all texts of a query ---- */

static bool
fill_field(char **text, const char *where, const char *key, size_t at,
    const struct scope *sc, char **error)
{
	char *out, *why, place[64];

	if (*text == NULL || strchr(*text, '$') == NULL)
		return true;
	if ((out = fill(*text, sc, &why)) == NULL) {
		if (key != NULL)
			snprintf(place, sizeof(place), ".%s[%s]", where, key);
		else if (at != (size_t)-1)
			snprintf(place, sizeof(place), ".%s[%zu]", where, at);
		else
			snprintf(place, sizeof(place), ".%s", where);
		xasprintf(error, "Bad %s '%s' in Service%s: %s", why != NULL ?
		    "evaluation for" : "format", *text, place,
		    str_or(why, "parse error: syntax error"));
		free(why);
		return false;
	}
	free(*text);
	*text = out;
	return true;
}

static bool
fill_list(struct strs *v, const char *where, const struct scope *sc,
    char **error)
{
	size_t i;

	for (i = 0; i < v->n; i++)
		if (!fill_field(&v->item[i], where, NULL, i, sc, error))
			return false;
	return true;
}

static bool
fill_map(struct strmap *m, const char *where, const struct scope *sc,
    char **error)
{
	size_t i;

	for (i = 0; i < m->n; i++)
		if (!fill_field(&m->item[i].val, where, m->item[i].key, 0, sc,
		    error))
			return false;
	return true;
}

static bool
fill_all(struct query_service *s, const struct scope *sc, char **error)
{
	return fill_field(&s->service, "Service", NULL, (size_t)-1, sc,
	    error) &&
	    fill_list(&s->failover.datacenters, "Failover.Datacenters", sc,
	    error) &&
	    fill_list(&s->ignore_check_ids, "IgnoreCheckIDs", sc, error) &&
	    fill_field(&s->near, "Near", NULL, (size_t)-1, sc, error) &&
	    fill_list(&s->tags, "Tags", sc, error) &&
	    fill_map(&s->node_meta, "NodeMeta", sc, error) &&
	    fill_map(&s->service_meta, "ServiceMeta", sc, error);
}

static void
drop_empty(struct strs *v)
{
	size_t i, n = 0;

	for (i = 0; i < v->n; i++) {
		if (str_empty(v->item[i]))
			free(v->item[i]);
		else
			v->item[n++] = v->item[i];
	}
	v->n = n;
}

/* ---- life ---- */

bool
template_is(const struct prepared_query *q)
{
	return !str_empty(q->template.type);
}

struct template *
template_new(const struct prepared_query *q, char **error)
{
	struct prepared_query sample;
	struct template *t;
	char *why;

	if (strcmp(str_or(q->template.type, ""), "name_prefix_match") != 0) {
		xasprintf(error, "Bad Template.Type '%s'",
		    str_or(q->template.type, ""));
		return NULL;
	}
	t = xcalloc(1, sizeof(*t));
	if (!str_empty(q->template.regexp) &&
	    (t->re = regex_new_groups(q->template.regexp, &why)) == NULL) {
		xasprintf(error, "Bad Regexp: %s", why);
		free(why);
		free(t);
		return NULL;
	}
	if (template_render(t, q, str_or(q->name, ""), "", &sample,
	    error) == -1) {
		template_free(t);
		return NULL;
	}
	schema_clear(&prepared_query_schema, &sample);
	return t;
}

void
template_free(struct template *t)
{
	if (t == NULL)
		return;
	regex_free(t->re);
	free(t);
}

int
template_render(const struct template *t, const struct prepared_query *q,
    const char *name, const char *segment, struct prepared_query *out,
    char **error)
{
	struct scope sc;
	size_t n;

	memset(&sc, 0, sizeof(sc));
	sc.name = name;
	sc.prefix = str_or(q->name, "");
	n = strlen(sc.prefix);
	sc.suffix = strncmp(name, sc.prefix, n) == 0 ? name + n : name;
	sc.segment = str_or(segment, "");
	if (t->re != NULL)
		sc.ngroups = regex_groups(t->re, name, strlen(name), sc.group);
	schema_copy(&prepared_query_schema, out, q);
	if (!fill_all(&out->service, &sc, error)) {
		schema_clear(&prepared_query_schema, out);
		return -1;
	}
	if (q->template.remove_empty_tags)
		drop_empty(&out->service.tags);
	return 0;
}
