/*
 * What a filter's selectors mean in a schema table, and whether a row matches.
 * The grammar is parse.c's.
 */
#include <sys/param.h>

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/filter/filter.h"
#include "common/filter/parse.h"
#include "common/schema/walk.h"
#include "common/base/util.h"
#include "common/codec/go_string.h"
#include "common/codec/msgpack.h"
#include "common/types/proxy.h"
#include "common/types/rpc.h"

#define OP(x) (1u << FILTER_##x)
#define OPS_EQUAL (OP(EQ) | OP(NE))
#define OPS_EMPTY (OP(EMPTY) | OP(NOT_EMPTY))
#define OPS_IN (OP(IN) | OP(NOT_IN))
#define OPS_TEXT (OPS_EQUAL | OPS_IN | OP(MATCHES) | OP(NOT_MATCHES))

/* This much other work counts as one comparison. */
#define BYTES_PER_COMPARISON	64
#define DECODED_PER_COMPARISON	4	/* bytes of msgpack */
#define STEPS_PER_COMPARISON	5	/* of a regular expression */

/* The comparisons between two readings of the clock. */
#define CLOCK_COMPARISONS	4096
/* The most steps of one search, which no deadline can interrupt: 50 ms. */
#define SEARCH_STEPS		10000000

/* The most bytes of all compiled regular expressions of one filter. */
#define COMPILED_MAX		(512 * 1024)

/* The comparisons since filter_begin(). */
struct work {
	size_t		  done;
	size_t		  most;		/* 0: any number */
	uint64_t	(*now)(void);	/* NULL: there is no deadline */
	uint64_t	  end;
	size_t		  timed;	/* done, when now() was last called */
	bool		  late;
	bool		  fills;	/* A missing string counts as empty. */
};

struct filter {
	struct schema		*schema;
	struct filter_nodes	 all;
	struct filter_node	*root;
	struct work		*work;		/* changes in a const filter */
	size_t			 nodes;
	size_t			 folded;	/* by all its expressions */
	size_t			 compiled;	/* their bytes */
};

static const char *const op_name[] = {
	[FILTER_EQ] = "Equal", [FILTER_NE] = "Not Equal", [FILTER_IN] = "In",
	[FILTER_NOT_IN] = "Not In", [FILTER_EMPTY] = "Is Empty",
	[FILTER_NOT_EMPTY] = "Is Not Empty", [FILTER_MATCHES] = "Matches",
	[FILTER_NOT_MATCHES] = "Not Matches"
};

/* What can be asked of a value of that kind. */
static const unsigned ops_of[] = {
	[K_STR] = OPS_TEXT,
	[K_BOOL] = OPS_EQUAL,
	[K_INT] = OPS_EQUAL,
	[K_UINT] = OPS_EQUAL,
	[K_DOUBLE] = OPS_EQUAL,
	[K_DUR] = OPS_EQUAL,
	[K_BYTES] = 0,
	[K_TIME] = 0,
	[K_ANY] = OPS_EMPTY,
	[K_STRS] = OPS_EMPTY | OPS_IN,
	[K_DOUBLES] = OPS_EMPTY,
	[K_STRMAP] = OPS_EMPTY | OPS_IN,
	[K_STRSMAP] = OPS_EMPTY | OPS_IN,
	[K_INTMAP] = OPS_EMPTY | OPS_IN,
	[K_STRUCT] = 0,
	[K_PTR] = 0,
	[K_LIST] = OPS_EMPTY,
	[K_MAP] = OPS_EMPTY | OPS_IN
};

/* ---- making one ---- */

static void
put_path(struct wbuf *w, const struct strs *path, size_t n)
{
	struct wbuf	 dotted;
	char		*text;
	size_t		 i;

	wb_init(&dotted, 0);
	for (i = 0; i < n; i++)
		wb_printf(&dotted, "%s%s", i > 0 ? "." : "", path->item[i]);
	text = wb_detach_str(&dotted);
	go_quote(w, text);
	free(text);
}

static const struct schema_field *
field_of(const struct schema *s, const char *name)
{
	const struct schema_field	*f;
	size_t				 i;

	for (i = 0; i < s->nfields; i++) {
		f = &s->fields[i];
		if (strcmp(f->name, name) == 0 &&
		    (f->flags & (S_NOJSON | S_NOFILTER)) == 0)
			return f;
	}
	return NULL;
}

/* A proxy keeps its upstreams encoded, but selectors reach into them. */
static struct schema *
schema_below(const struct schema *s, const struct schema_field *f)
{
	return s == &proxy_config_schema && strcmp(f->name, "Upstreams") == 0 ?
	    &proxy_upstream_schema : f->sub;
}

/* The kind of what the path leads to; -1: nowhere, and said. */
static int
resolve(struct schema *s, struct filter_node *m, struct wbuf *why)
{
	enum schema_kind	 kind = K_STRUCT;
	const struct schema_field *f;
	bool			 map = false;
	size_t			 i;

	m->field = xcalloc(m->path.n, sizeof(const struct schema_field *));
	for (i = 0; i < m->path.n; i++) {
		if (map) {
			/* Any key; what it holds is a value or a struct. */
			kind = kinds[kind].elem;
			map = false;
			continue;
		}
		if (s == NULL || (f = field_of(s, m->path.item[i])) == NULL) {
			wb_str(why, "Selector ");
			put_path(why, &m->path, i + 1);
			wb_str(why, " is not valid");
			return -1;
		}
		m->field[i] = f;
		kind = f->kind;
		s = schema_below(s, f);
		map = kinds[kind].shape == SHAPE_MAP;
	}
	return (int)kind;
}

static int
not_coerced(struct filter_node *m, struct wbuf *why, const char *fn,
    const char *what)
{
	wb_str(why, "Failed to coerce value ");
	go_quote(why, m->value);
	wb_str(why, " for selector ");
	put_path(why, &m->path, m->path.n);
	wb_printf(why, ": strconv.%s: parsing ", fn);
	go_quote(why, m->value);
	wb_printf(why, ": %s", what);
	return -1;
}

static int
coerce_bool(struct filter_node *m, struct wbuf *why)
{
	static const struct { const char *text; bool truth; } known[] = {
		{ "1", true }, { "t", true }, { "T", true }, { "true", true },
		{ "TRUE", true }, { "True", true }, { "0", false },
		{ "f", false }, { "F", false }, { "false", false },
		{ "FALSE", false }, { "False", false }
	};
	size_t	i;

	for (i = 0; i < NELEM(known); i++)
		if (strcmp(m->value, known[i].text) == 0) {
			m->truth = known[i].truth;
			return 0;
		}
	return not_coerced(m, why, "ParseBool", "invalid syntax");
}

/* As Go's ParseInt and ParseUint with base 0; their signs, no spaces. */
static int
coerce_int(struct filter_node *m, bool is_signed, struct wbuf *why)
{
	const char	*fn = is_signed ? "ParseInt" : "ParseUint";
	const char	*s = m->value, *digits;
	char		*end;
	int		 base = 10;

	digits = s + (is_signed && (*s == '-' || *s == '+'));
	if (digits[0] == '0' && digits[1] != '\0') {
		base = strchr("xX", digits[1]) != NULL ? 16 :
		    strchr("bB", digits[1]) != NULL ? 2 : 8;
		if (base != 8 || strchr("oO", digits[1]) != NULL)
			digits += 2;
		else
			digits++;
	}
	if (strspn(digits, base == 16 ? "0123456789abcdefABCDEF" :
	    base == 8 ? "01234567" : base == 2 ? "01" : "0123456789") !=
	    strlen(digits) || *digits == '\0')
		return not_coerced(m, why, fn, "invalid syntax");
	errno = 0;
	m->natural = strtoull(digits, &end, base);
	if (errno == ERANGE || (is_signed && m->natural > (uint64_t)INT64_MAX +
	    (*s == '-')))
		return not_coerced(m, why, fn, "value out of range");
	if (is_signed)
		m->number = *s == '-' ? (int64_t)(0 - m->natural) :
		    (int64_t)m->natural;
	return 0;
}

static int
coerce_double(struct filter_node *m, struct wbuf *why)
{
	char	*end;

	m->real = strtod(m->value, &end);
	if (end == m->value || *end != '\0' || *m->value == ' ')
		return not_coerced(m, why, "ParseFloat", "invalid syntax");
	return 0;
}

static int
coerce(struct filter_node *m, int kind, struct wbuf *why)
{
	switch (kind) {
	case K_BOOL:
		return coerce_bool(m, why);
	case K_INT:
	case K_DUR:
		return coerce_int(m, true, why);
	case K_UINT:
		return coerce_int(m, false, why);
	case K_DOUBLE:
		return coerce_double(m, why);
	default:
		return 0;		/* compared as text */
	}
}

static int
compile(struct filter *f, struct filter_node *m, struct wbuf *why)
{
	char	*reason;

	if (strlen(m->value) > REGEX_PATTERN_MAX) {
		wb_printf(why, "Failed to compile regular expression: longer "
		    "than %d bytes", REGEX_PATTERN_MAX);
		return -1;
	}
	if ((m->regex = regex_new(m->value, &reason)) != NULL) {
		if ((f->folded += regex_folded(m->regex)) > REGEX_FOLDED_MAX)
			reason = xstrdup(REGEX_TOO_FOLDED);
		else if ((f->compiled += regex_size(m->regex)) > COMPILED_MAX)
			reason = xstrdup("the filter's expressions are too "
			    "large; use fewer, or lower their repeat counts");
		else
			return 0;
	}
	wb_str(why, "Failed to compile regular expression ");
	go_quote(why, m->value);
	wb_printf(why, ": %s", reason);
	free(reason);
	return -1;
}

static int
prepare_match(struct filter *f, struct filter_node *m, struct wbuf *why)
{
	int	kind;

	if ((kind = resolve(f->schema, m, why)) == -1)
		return -1;
	if ((ops_of[kind] & 1u << m->op) == 0) {
		wb_printf(why, "Invalid match operator \"%s\" for selector ",
		    op_name[m->op]);
		put_path(why, &m->path, m->path.n);
		return -1;
	}
	if (m->value == NULL)
		return 0;
	if (coerce(m, kind, why) == -1)
		return -1;
	return m->op == FILTER_MATCHES || m->op == FILTER_NOT_MATCHES ?
	    compile(f, m, why) : 0;
}

/* Depth is what the parser allowed. */
static int
prepare(struct filter *f, struct filter_node *n, struct wbuf *why)
{
	struct filter_node	*c;

	if (n->kind == FILTER_MATCH)
		return prepare_match(f, n, why);
	for (c = n->child; c != NULL; c = c->next)
		if (prepare(f, c, why) == -1)
			return -1;
	return 0;
}

struct filter *
filter_new(struct schema *s, const char *text, char **why)
{
	struct filter		*f = xcalloc(1, sizeof(*f));
	const struct filter_node *n;
	struct wbuf		 w;

	f->schema = s;
	f->work = xcalloc(1, sizeof(*f->work));
	SLIST_INIT(&f->all);
	if ((f->root = filter_parse(text, &f->all, why)) == NULL) {
		filter_free(f);
		return NULL;
	}
	wb_init(&w, 0);
	if (prepare(f, f->root, &w) == -1) {
		*why = wb_detach_str(&w);
		filter_free(f);
		return NULL;
	}
	wb_free(&w);
	SLIST_FOREACH(n, &f->all, entry)
		f->nodes++;
	return f;
}

void
filter_free(struct filter *f)
{
	if (f == NULL)
		return;
	filter_nodes_free(&f->all);
	free(f->work);
	free(f);
}

/* ---- matching ---- */

static bool
is_exhausted(const struct work *w)
{
	return w->late || (w->most > 0 && w->done > w->most);
}

/* Counts one comparison.  Returns false if the work has to stop. */
static bool
count_one(struct work *w)
{
	if (++w->done - w->timed >= CLOCK_COMPARISONS && w->now != NULL) {
		w->timed = w->done;
		w->late = w->now() >= w->end;
	}
	return !is_exhausted(w);
}

/* Counts comparisons with that text, for each element of a list or map. */
static void
count_search(struct work *w, const struct any_vec *v, const char *text)
{
	w->done += v->n * (1 + strlen(text) / BYTES_PER_COMPARISON);
}

/* The operator without its "not"; *negate: it had one. */
static enum filter_op
plain_op(enum filter_op op, bool *negate)
{
	static const enum filter_op opposite[] = {
		[FILTER_NE] = FILTER_EQ, [FILTER_NOT_IN] = FILTER_IN,
		[FILTER_NOT_EMPTY] = FILTER_EMPTY,
		[FILTER_NOT_MATCHES] = FILTER_MATCHES
	};

	*negate = op == FILTER_NE || op == FILTER_NOT_IN ||
	    op == FILTER_NOT_EMPTY || op == FILTER_NOT_MATCHES;
	return *negate ? opposite[op] : op;
}

static bool
is_empty(enum schema_kind kind, const void *p)
{
	const struct bytes	*b = p;

	if (kind == K_ANY)	/* nil, [] or {} as msgpack */
		return b->n == 0 || b->p[0] == 0xc0 || b->p[0] == 0x90 ||
		    b->p[0] == 0x80;
	return ((const struct any_vec *)p)->n == 0;
}

static const void *
map_value(enum schema_kind kind, struct schema *sub, const void *p,
    const char *key)
{
	const struct any_vec	*v = p;
	size_t			 i, size = item_size(kind, sub);
	void			*item;

	for (i = 0; i < v->n; i++) {
		item = item_at(v, i, size);
		if (strcmp(str_or(*pair_key(item), ""), key) == 0)
			return pair_value(item);
	}
	return NULL;
}

static bool
holds(struct work *w, const struct filter_node *m, enum schema_kind kind,
    struct schema *sub, const void *p)
{
	const char	*text;

	if (kind == K_STR) {
		text = str_or(*(char *const *)p, "");
		w->done += strlen(text) / BYTES_PER_COMPARISON;
		return strstr(text, m->value) != NULL;
	}
	count_search(w, p, m->value);
	if (kind == K_STRS)
		return strs_has(p, m->value);
	return map_value(kind, sub, p, m->value) != NULL;
}

static bool
equals(const struct filter_node *m, enum schema_kind kind, const void *p)
{
	switch (kind) {
	case K_STR:
		return strcmp(str_or(*(char *const *)p, ""), m->value) == 0;
	case K_BOOL:
		return *(const bool *)p == m->truth;
	case K_INT:
	case K_DUR:
		return *(const int64_t *)p == m->number;
	case K_UINT:
		return *(const uint64_t *)p == m->natural;
	case K_DOUBLE:
		return *(const double *)p == m->real;
	default:
		return false;
	}
}

static bool
matches(struct work *w, struct regex *re, const char *text)
{
	size_t	before = regex_steps(re);
	bool	yes;

	if (w->most > 0)
		regex_allow(re, is_exhausted(w) ? 0 : MIN(SEARCH_STEPS,
		    (uint64_t)(w->most - w->done) * STEPS_PER_COMPARISON));
	yes = regex_match(re, text, strlen(text));
	w->done += (regex_steps(re) - before) / STEPS_PER_COMPARISON;
	return yes;
}

static bool
test(struct work *w, const struct filter_node *m, enum schema_kind kind,
    struct schema *sub, const void *p)
{
	bool	negate, yes = false;

	switch (plain_op(m->op, &negate)) {
	case FILTER_EQ:
		yes = equals(m, kind, p);
		break;
	case FILTER_IN:
		yes = holds(w, m, kind, sub, p);
		break;
	case FILTER_EMPTY:
		yes = is_empty(kind, p);
		break;
	case FILTER_MATCHES:
		yes = matches(w, m->regex, str_or(*(char *const *)p, ""));
		break;
	case FILTER_NE:
	case FILTER_NOT_IN:
	case FILTER_NOT_EMPTY:
	case FILTER_NOT_MATCHES:
		break;			/* they are said by `negate` */
	}
	return yes != negate;
}

/* What is not there equals nothing, is in nothing, and all else. */
static bool
absent(enum filter_op op)
{
	return op != FILTER_EQ && op != FILTER_IN && op != FILTER_NOT_EMPTY;
}

static bool follow(struct work *, const struct filter_node *, size_t,
    enum schema_kind, struct schema *, const void *);

/* Returns true if an encoded upstream matches the rest of the path. */
static bool
follow_upstreams(struct work *w, const struct filter_node *m, size_t at,
    const struct bytes *list)
{
	struct proxy_upstream	u;
	struct rbuf		r;
	bool			found = false;

	if (is_empty(K_ANY, list))
		return false;
	w->done += list->n / DECODED_PER_COMPARISON;
	rb_init(&r, list->p, list->n);
	for (size_t n = mp_get_array(&r); n > 0 && !found && count_one(w) &&
	    schema_decode(&proxy_upstream_schema, &r, &u) == 0; n--) {
		found = follow(w, m, at, K_STRUCT, &proxy_upstream_schema, &u);
		schema_clear(&proxy_upstream_schema, &u);
	}
	return found;
}

/*
 * From the value at p on, whose kind it is, along the rest of the path.  Of a
 * list of structs any one is enough, also for "not equal".
 */
static bool
follow(struct work *w, const struct filter_node *m, size_t at,
    enum schema_kind kind, struct schema *sub, const void *p)
{
	static const char *const	 empty = "";
	const struct schema_field	*f;
	const struct any_vec		*v = p;
	size_t				 i;

	if (at == m->path.n)
		return test(w, m, kind, sub, p);
	if (kind == K_ANY)
		return follow_upstreams(w, m, at, p);
	if (kind == K_LIST) {
		for (i = 0; i < v->n && count_one(w); i++)
			if (follow(w, m, at, K_STRUCT, sub,
			    item_at(v, i, sub->size)))
				return true;
		return false;
	}
	if (kind == K_PTR)
		p = *(void *const *)p;
	else if (kinds[kind].shape == SHAPE_MAP) {
		count_search(w, v, m->path.item[at]);
		p = map_value(kind, sub, p, m->path.item[at]);
		if (p == NULL && w->fills && kinds[kind].elem == K_STR)
			p = &empty;
		if (p != NULL)
			return follow(w, m, at + 1, kinds[kind].elem, sub, p);
	}
	if (p == NULL)
		return absent(m->op);
	f = m->field[at];
	return follow(w, m, at + 1, f->kind, f->sub, (const char *)p + f->off);
}

static bool
node_matches(const struct filter *f, const struct filter_node *n,
    const void *row)
{
	const struct filter_node	*c;

	if (!count_one(f->work))
		return false;
	switch (n->kind) {
	case FILTER_MATCH:
		return follow(f->work, n, 0, K_STRUCT, f->schema, row);
	case FILTER_NOT:
		return !node_matches(f, n->child, row);
	case FILTER_AND:
		for (c = n->child; c != NULL; c = c->next)
			if (!node_matches(f, c, row))
				return false;
		return true;
	case FILTER_OR:
		break;
	}
	for (c = n->child; c != NULL; c = c->next)
		if (node_matches(f, c, row))
			return true;
	return false;
}

bool
filter_match(const struct filter *f, const void *row)
{
	return node_matches(f, f->root, row);
}

bool
filter_grants(const struct filter *f, const void *row)
{
	bool	yes;

	if (!filter_match(f, row))
		return false;
	f->work->fills = true;
	yes = filter_match(f, row);
	f->work->fills = false;
	return yes;
}

bool
filter_begin(const struct filter *f, size_t rows, size_t most)
{
	(void)filter_ran_out(f);
	*f->work = (struct work){ .most = most, .now = f->work->now,
	    .end = f->work->end };
	return most == 0 || rows <= most / f->nodes;
}

void
filter_set_deadline(struct filter *f, uint64_t (*now)(void), uint64_t end)
{
	f->work->now = now;
	f->work->end = end;
}

bool
filter_ran_out(const struct filter *f)
{
	const struct filter_node	*n;
	bool				 any = is_exhausted(f->work);

	SLIST_FOREACH(n, &f->all, entry)
		if (n->regex != NULL && regex_renew(n->regex))
			any = true;
	return any;
}

/* ---- the rows of an answer ---- */

static bool
is_wanted(const void *row, const void *f)
{
	return filter_match(f, row);
}

static void
cut(const struct filter *f, enum schema_kind kind, struct any_vec *v,
    struct filter_cuts *cuts)
{
	if (v->n == 0 || cuts->n == FILTER_CUTS_MAX)
		return;
	if (!filter_begin(f, v->n, cuts->most)) {
		cuts->too_many = true;
		return;
	}
	cuts->cut[cuts->n].n = &v->n;
	cuts->cut[cuts->n++].was = v->n;
	v->n = vec_part(v, kind, f->schema, is_wanted, f);
	v->set = true;
	cuts->too_many = cuts->too_many || filter_ran_out(f);
}

void
filter_rows(const struct filter *f, struct schema *s, void *obj,
    struct filter_cuts *cuts)
{
	const struct schema_field	*d;
	char				*p;
	size_t				 i;

	for (i = 0; i < s->nfields; i++) {
		d = &s->fields[i];
		p = (char *)obj + d->off;
		if (d->sub == f->schema && (d->kind == K_LIST ||
		    d->kind == K_MAP))
			cut(f, d->kind, (struct any_vec *)(void *)p, cuts);
		else if (d->kind == K_STRUCT)
			filter_rows(f, d->sub, p, cuts);
		else if (d->kind == K_PTR && *(void **)(void *)p != NULL)
			filter_rows(f, d->sub, *(void **)(void *)p, cuts);
	}
}

void
filter_restore(struct filter_cuts *cuts)
{
	size_t	i;

	for (i = 0; i < cuts->n; i++)
		*cuts->cut[i].n = cuts->cut[i].was;
	cuts->n = 0;
}
