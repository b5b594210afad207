/*
 * Services and checks of all files: where each stood, and what is wrong with
 * it.  How one is read is in common/model/definition_file.c, and what it may say in
 * common/model/definition.c.
 */
#include <stdlib.h>
#include <string.h>

#include "common/model/definition.h"
#include "common/model/definition_file.h"
#include "common/model/sidecar_def.h"
#include "common/base/util.h"
#include "discod/config/config_int.h"

#define NO_SIDECAR	"sidecar_service is not registered: "

/* ---- reading ---- */

/* Whose file it is, and where problems go. */
struct reading {
	const char	*file;
	struct problems	*problems;
};

static void
on_wrong(const struct json *at, const char *why, void *arg)
{
	const struct reading *r = arg;
	char *where;

	xasprintf(&where, "%s:%u:%u", r->file, at->line, at->col);
	problem(r->problems, where, "%s", why);
	free(where);
}

static void
add_place(struct strs *places, const struct json *n, const char *file)
{
	char *where;

	xasprintf(&where, "%s:%u:%u", file, n->line, n->col);
	strs_add(places, where);
	free(where);
}

void
defs_service(struct defs *d, struct json *n, const char *path,
    const char *file, struct problems *p)
{
	struct reading r = { file, p };
	struct service_def def, *slot;

	if (!service_def_read(n, path, &def, on_wrong, &r))
		return;
	slot = VEC_ADD(&d->services);
	*slot = def;
	add_place(&d->service_at, n, file);
}

void
defs_check(struct defs *d, struct json *n, const char *path,
    const char *file, struct problems *p)
{
	struct reading r = { file, p };
	struct check_def def, *slot;

	if (!check_def_read(n, path, &def, on_wrong, &r))
		return;
	slot = VEC_ADD(&d->checks);
	*slot = def;
	add_place(&d->check_at, n, file);
}

/* ---- rules ---- */

/* What is judged, and where what is wrong with it is written down. */
struct judged {
	const struct service_def *service;	/* or NULL: a check alone */
	const struct check_def	*check;
	const char		*where;
	struct strs		*warnings;
	struct problems		*problems;	/* NULL: all are warnings */
};

/* 'service "web": checks[1]'; the caller frees it. */
static char *
what_of(const struct judged *j, const struct check_def *check)
{
	const struct service_def *s = j->service;
	char *what;

	if (s == NULL && str_empty(j->check->id))
		return xstrdup("check");
	if (s == NULL)
		xasprintf(&what, "check \"%s\"", j->check->id);
	else if (check == NULL)
		xasprintf(&what, "service \"%s\"", str_or(s->name, ""));
	else if (check == s->check)
		xasprintf(&what, "service \"%s\": check", s->name);
	else
		xasprintf(&what, "service \"%s\": checks[%zu]", s->name,
		    (size_t)(check - s->checks.item));
	return what;
}

static void
on_fault(const struct def_fault *f, void *arg)
{
	struct judged *j = arg;
	const char *name = j->service == NULL ? "" :
	    str_or(j->service->name, "");
	char *text, *what = what_of(j, f->check);

	if (f->rule == DEF_WEIGHTS)
		xasprintf(&text, "Invalid weight definition for service %s: %s",
		    name, f->why);
	else if (f->rule == DEF_META)
		xasprintf(&text, "invalid meta for service %s: %s", name,
		    f->why);
	else if (f->rule == DEF_DNS)
		xasprintf(&text, "Service name %s: service=%s", f->why, name);
	else
		xasprintf(&text, "%s: %s%s%s%s", what, f->rule == DEF_CHECK ?
		    "Check is not valid: " : "", f->why,
		    f->remedy != NULL ? ": " : "", str_or(f->remedy, ""));
	if (f->refused && j->problems == NULL)
		warning(j->warnings, j->where, NO_SIDECAR "%s", text);
	else if (f->refused)
		problem(j->problems, j->where, "%s", text);
	else
		warning(j->warnings, j->where, "%s", text);
	free(text);
	free(what);
}

static void
strs_drop(struct strs *s, size_t i)
{
	free(s->item[i]);
	memmove(&s->item[i], &s->item[i + 1],
	    (s->n - i - 1) * sizeof(*s->item));
	s->n--;
}

#define REPEATED_MAX	16	/* definitions that doctor can name */

/* A growing list of thousands of services must not cost their square. */
struct by_id { const char *id, *service_id; size_t i; };

static int
by_id_order(const void *a, const void *b)
{
	const struct by_id *x = a, *y = b;
	int d = strcmp(x->id, y->id);

	if (d == 0)
		d = strcmp(x->service_id, y->service_id);
	return d != 0 ? d : x->i < y->i ? -1 : x->i > y->i;
}

/* Marks in drop[] whichever is followed by another of the same id and service. */
static void
find_repeated(struct by_id *v, size_t n, bool *drop, const char *kind,
    const struct strs *at, struct strmap *repeated, struct strs *warnings)
{
	size_t i;

	qsort(v, n, sizeof(*v), by_id_order);
	for (i = 0; i + 1 < n; i++) {
		if (strcmp(v[i].id, v[i + 1].id) != 0 ||
		    strcmp(v[i].service_id, v[i + 1].service_id) != 0)
			continue;
		drop[v[i].i] = true;
		if (repeated->n < REPEATED_MAX)
			strmap_put(repeated, at->item[v[i].i],
			    at->item[v[i + 1].i]);
		warning(warnings, at->item[v[i].i], "%s \"%s\" is defined "
		    "again at %s; the later definition is used", kind, v[i].id,
		    at->item[v[i + 1].i]);
	}
}

static void
drop_repeated_services(struct defs *d, struct strs *warnings)
{
	size_t i, n = d->services.n, kept = 0;
	struct by_id *v = xcalloc(n + 1, sizeof(*v));
	bool *drop = xcalloc(n + 1, sizeof(*drop));

	for (i = 0; i < n; i++)
		v[i] = (struct by_id){ str_or(d->services.item[i].id, ""), "", i };
	find_repeated(v, n, drop, "service", &d->service_at, &d->repeated,
	    warnings);
	for (i = 0; i < n; i++) {
		if (drop[i]) {
			schema_clear(&service_def_schema,
			    &d->services.item[i]);
			strs_drop(&d->service_at, kept);
		} else
			d->services.item[kept++] = d->services.item[i];
	}
	d->services.n = kept;
	free(drop);
	free(v);
}

static void
drop_repeated_checks(struct defs *d, struct strs *warnings)
{
	size_t i, n = d->checks.n, kept = 0;
	struct by_id *v = xcalloc(n + 1, sizeof(*v));
	bool *drop = xcalloc(n + 1, sizeof(*drop));

	for (i = 0; i < n; i++)
		v[i] = (struct by_id){ str_or(d->checks.item[i].id, ""),
		    str_or(d->checks.item[i].service_id, ""), i };
	find_repeated(v, n, drop, "check", &d->check_at, &d->repeated,
	    warnings);
	for (i = 0; i < n; i++) {
		if (drop[i]) {
			schema_clear(&check_def_schema, &d->checks.item[i]);
			strs_drop(&d->check_at, kept);
		} else
			d->checks.item[kept++] = d->checks.item[i];
	}
	d->checks.n = kept;
	free(drop);
	free(v);
}

static bool
is_sidecar_id(const struct service_def *s, const char *id)
{
	struct service_def sidecar;
	char why[SIDECAR_FAULT_MAX];
	bool same = sidecar_def_expand(s, &sidecar, why) == 1 &&
	    strcmp(sidecar.id, id) == 0;

	schema_clear(&service_def_schema, &sidecar);
	return same;
}

static bool
service_known(const struct defs *d, const char *id)
{
	size_t i;

	for (i = 0; i < d->services.n; i++)
		if (strcmp(str_or(d->services.item[i].id, ""), id) == 0 ||
		    is_sidecar_id(&d->services.item[i], id))
			return true;
	return false;
}

/* A faulty sidecar is a warning, because earlier versions start with one. */
static void
judge_sidecar(const struct service_def *s, bool scripts,
    const struct judged *of)
{
	struct service_def sidecar;
	struct judged j = {
		.service = &sidecar, .where = of->where,
		.warnings = of->warnings
	};
	char why[SIDECAR_FAULT_MAX];
	int rc = sidecar_def_expand(s, &sidecar, why);

	if (rc == -1)
		warning(j.warnings, j.where, NO_SIDECAR "service \"%s\": %s",
		    str_or(s->name, ""), why);
	if (rc != 1)
		return;
	if (sidecar.port == 0)
		sidecar.port = 1;	/* catalogd allocates the real one */
	service_def_judge(&sidecar, DEF_FILE, scripts, on_fault, &j);
	schema_clear(&service_def_schema, &sidecar);
}

static void
judge_service(struct service_def *s, bool scripts, struct judged *j)
{
	size_t i;

	if (s->check != NULL && check_def_empty(s->check)) {
		schema_clear(&check_def_schema, s->check);
		free(s->check);
		s->check = NULL;
	}
	j->service = s;
	service_def_judge(s, DEF_FILE, scripts, on_fault, j);
	judge_sidecar(s, scripts, j);
	if (s->check != NULL)
		check_def_raise(s->check);
	for (i = 0; i < s->checks.n; i++)
		check_def_raise(&s->checks.item[i]);
	if (str_empty(s->id))
		str_set(&s->id, s->name);
}

static void
judge_check(const struct defs *d, struct check_def *c, bool scripts,
    struct judged *j)
{
	if (str_empty(c->id))
		str_set(&c->id, c->name);
	j->service = NULL;
	j->check = c;
	check_def_judge(c, DEF_FILE, scripts, on_fault, j);
	check_def_raise(c);
	if (!str_empty(c->service_id) && !service_known(d, c->service_id))
		problem(j->problems, j->where, "check \"%s\": ServiceID \"%s\" "
		    "does not exist; define that service in a configuration "
		    "file", str_or(c->id, ""), c->service_id);
}

void
defs_check_all(struct defs *d, bool scripts, struct strs *warnings,
    struct problems *p)
{
	struct judged j = { .warnings = warnings, .problems = p };
	size_t i;

	for (i = 0; i < d->services.n; i++) {
		j.where = d->service_at.item[i];
		judge_service(&d->services.item[i], scripts, &j);
	}
	for (i = 0; i < d->checks.n; i++) {
		j.where = d->check_at.item[i];
		judge_check(d, &d->checks.item[i], scripts, &j);
	}
	if (p->line.n > 0)
		return;
	drop_repeated_services(d, warnings);
	drop_repeated_checks(d, warnings);
}

static int
compare_keys(const void *a, const void *b)
{
	const struct str_pair *x = a, *y = b;

	return strcmp(x->key, y->key);
}

void
defs_places(const struct defs *d, struct strmap *places)
{
	struct str_pair *place;

	for (size_t i = 0; i < d->services.n; i++) {
		place = VEC_ADD(places);
		place->key = xstrdup(str_or(d->services.item[i].id, ""));
		place->val = xstrdup(d->service_at.item[i]);
		/* The line and the column follow the file's name. */
		*strrchr(place->val, ':') = '\0';
		*strrchr(place->val, ':') = '\0';
	}
	if (places->n > 0)
		qsort(places->item, places->n, sizeof(*place), compare_keys);
}

void
defs_clear(struct defs *d)
{
	size_t i;

	for (i = 0; i < d->services.n; i++)
		schema_clear(&service_def_schema, &d->services.item[i]);
	for (i = 0; i < d->checks.n; i++)
		schema_clear(&check_def_schema, &d->checks.item[i]);
	free(d->services.item);
	free(d->checks.item);
	strs_clear(&d->service_at);
	strs_clear(&d->check_at);
	strmap_clear(&d->repeated);
	memset(d, 0, sizeof(*d));
}
