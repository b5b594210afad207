/*
 * Lengths of names and lists in requests.  See limits.h.
 */
#include <stdio.h>
#include <string.h>

#include "common/types/limits.h"
#include "common/schema/walk.h"
#include "common/base/util.h"

#define NONE	SIZE_MAX
#define NAME	LIMITS_NAME_MAX	/* as an agent's definitions have it */
#define KEY	65536	/* more than fits into a URL */
#define LEAST	64	/* whatever is no longer needs no look at the table */
#define FEW	32	/* the same for the elements of a list */

/*
 * Elements that are written cost their memory; those that are asked for are
 * compared with every row.  A method's limit of values is for all together.
 */
static const struct limit {
	const char	*field;
	size_t		 bytes;		/* of the text, or of each in a list */
	size_t		 written, asked;	/* elements */
} limits[] = {
	{ "Datacenter",		255,	NONE,	NONE },
	{ "ID",			NAME,	NONE,	NONE },
	{ "Name",		NAME,	NONE,	NONE },
	{ "Node",		NAME,	NONE,	NONE },
	{ "Address",		NAME,	NONE,	NONE },
	{ "Kind",		NAME,	NONE,	NONE },
	{ "Service",		NAME,	NONE,	NONE },
	{ "ServiceID",		NAME,	NONE,	NONE },
	{ "ServiceName",	NAME,	NONE,	NONE },
	{ "CheckID",		NAME,	NONE,	NONE },
	{ "Status",		NAME,	NONE,	NONE },
	{ "Type",		NAME,	NONE,	NONE },
	{ "Segment",		NAME,	NONE,	NONE },
	{ "Session",		NAME,	NONE,	NONE },
	{ "Near",		NAME,	NONE,	NONE },
	{ "Key",		KEY,	NONE,	NONE },
	{ "Tags",		NAME,	2048,	256 },
	{ "ServiceTags",	NAME,	2048,	64 },
	{ "Checks",		NAME,	1024,	1024 },
	{ "NodeChecks",		NAME,	1024,	1024 },
	{ "ServiceChecks",	NONE,	1024,	1024 },
	{ "TaggedAddresses",	NONE,	1024,	NONE },
	{ "Meta",		NONE,	1024,	NONE },
	{ "NodeMeta",		NONE,	1024,	256 },
	{ "ServiceMeta",	NONE,	256,	256 },
	{ "NodeMetaFilters",	NONE,	64,	64 },
	{ "Header",		NONE,	2048,	2048 },	/* names and values */
	{ "ScriptArgs",		NONE,	2048,	2048 },
	{ "IgnoreCheckIDs",	NAME,	256,	256 },
	/* A list of rows with more empty ones would not decode. */
	{ "EnvoyExtensions",	NONE,	32,	NONE },
	{ "Datacenters",	255,	256,	256 },
	{ "Ops",		NONE,	128,	128 },	/* as in Consul's API */
};

struct look {
	bool	 write;
	bool	 names;		/* new ones may come of it */
	char	*why;
	size_t	 whylen;
};

static const struct limit *
limit_of(const struct schema_field *f)
{
	size_t	i;

	for (i = 0; i < NELEM(limits); i++)
		if (strcmp(limits[i].field, f->name) == 0)
			return &limits[i];
	return NULL;
}

static bool
text_fits(const struct look *l, const struct schema_field *f, const char *text)
{
	size_t			 n = strlen(str_or(text, ""));
	const struct limit	*m;

	/* A name that is asked for may be one that was stored before. */
	if (n <= LEAST || (!l->names && strcmp(f->name, "Datacenter") != 0) ||
	    (m = limit_of(f)) == NULL || n <= m->bytes)
		return true;
	(void)snprintf(l->why, l->whylen, "%s is too long: %zu bytes (limit: "
	    "%zu)", f->name, n, m->bytes);
	return false;
}

static bool
count_fits(const struct look *l, const struct schema_field *f, size_t n)
{
	const struct limit	*m;
	size_t			 most;

	if (n <= FEW || (m = limit_of(f)) == NULL)
		return true;
	most = l->write ? m->written : m->asked;
	if (n <= most)
		return true;
	(void)snprintf(l->why, l->whylen, "%s has too many elements: %zu "
	    "(limit: %zu)", f->name, n, most);
	return false;
}

static bool struct_fits(const struct look *, const struct schema *,
    const void *);

/* Keys of maps, and what has no name of its own, count as bytes alone. */
static bool
list_fits(const struct look *l, const struct schema_field *f,
    const struct any_vec *v)
{
	size_t	 i, n = v->n, size = item_size(f->kind, f->sub);
	bool	 map = kinds[f->kind].shape == SHAPE_MAP;
	void	*item;

	for (i = 0; f->kind == K_STRSMAP && i < v->n; i++)
		n += ((const struct strs_pair *)item_at(v, i, size))->val.n;
	if (!count_fits(l, f, n))
		return false;
	for (i = 0; i < v->n; i++) {
		item = item_at(v, i, size);
		if (f->kind == K_STRS && !text_fits(l, f, *(char **)item))
			return false;
		if (f->sub != NULL && !struct_fits(l, f->sub,
		    map ? pair_value(item) : item))
			return false;
	}
	return true;
}

static bool
field_fits(const struct look *l, const struct schema_field *f, const void *p)
{
	if (kinds[f->kind].shape != SHAPE_VALUE)
		return list_fits(l, f, p);
	switch (f->kind) {
	case K_STR:
		return text_fits(l, f, *(char *const *)p);
	case K_STRUCT:
		return struct_fits(l, f->sub, p);
	case K_PTR:
		p = *(void *const *)p;
		return p == NULL || struct_fits(l, f->sub, p);
	default:
		return true;
	}
}

/* Is it an operation that names what is there, and makes nothing new? */
static bool
makes_nothing(const struct schema_field *f, const void *p)
{
	static const char *const	 verbs[] = { "delete", "destroy",
					    "unlock", "get", "check-" };
	const char			*verb;
	size_t				 i;

	if (f->kind != K_STR || (strcmp(f->name, "Op") != 0 &&
	    strcmp(f->name, "Verb") != 0))
		return false;
	verb = str_or(*(char *const *)p, "");
	for (i = 0; i < NELEM(verbs); i++)
		if (strncmp(verb, verbs[i], strlen(verbs[i])) == 0)
			return true;
	return false;
}

static bool
struct_fits(const struct look *l, const struct schema *s, const void *obj)
{
	const struct schema_field	*f, *end = s->fields + s->nfields;
	const char			*p = obj;
	struct look			 here = *l;

	for (f = s->fields; f < end && here.names; f++)
		if (value_points(f->kind, f->sub, p + f->off) &&
		    makes_nothing(f, p + f->off))
			here.names = false;
	for (f = s->fields; f < end; f++)
		if (value_points(f->kind, f->sub, p + f->off) &&
		    !field_fits(&here, f, p + f->off))
			return false;
	return true;
}

bool
limits_fit(const struct schema *s, const void *req, bool write, char *why,
    size_t whylen)
{
	struct look	l = { write, write, why, whylen };

	return struct_fits(&l, s, req);
}
