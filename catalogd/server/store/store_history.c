/*
 * What happened: a row for each change of the catalog that somebody may ask
 * about afterwards, made while its entry is carried out.  An entry without a time
 * leaves none: those of older leaders, and all while history is off.
 *
 * One thing has few rows, so a check that flaps pushes out its own; those of all
 * checks together push out nothing else, and neither do tags.  A full class
 * drops the oldest row of its largest owner.  What is dropped follows from the
 * rows and the feature level alone, and so is the same on every server.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_snapshot.h"
#include "common/base/budget.h"
#include "common/base/progress.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/model/owner.h"
#include "common/types/names.h"

#define THING_ROWS	16	/* eight times down and up again */
#define CLASS_ROWS	8192	/* some 2 MB, for names are mostly short: */
#define CLASS_BYTES	(4u << 20)
/* Counted besides the texts.  Versions before 0.8 count 72, and one text less. */
#define ROW_BYTES	71
#define TEXT_MAX_LEN	200	/* bytes of an output's first line, a reason */
#define BLANKS		" \t\r\n"

/* The texts of a row, which stand behind it one after the other. */
static const size_t texts[] = {
	offsetof(struct history_row, kind), offsetof(struct history_row, node),
	offsetof(struct history_row, address),
	offsetof(struct history_row, service),
	offsetof(struct history_row, service_id),
	offsetof(struct history_row, check_id),
	offsetof(struct history_row, from), offsetof(struct history_row, to),
	offsetof(struct history_row, why), offsetof(struct history_row, by),
	offsetof(struct history_row, name)
};

struct past_row {
	TAILQ_ENTRY(past_row)	 entry;		/* in its class */
	TAILQ_ENTRY(past_row)	 thing_entry;
	RB_ENTRY(past_row)	 owner_entry;
	struct past_thing	*thing;
	const char		*owner;		/* behind the texts */
	int64_t			 at;
	uint64_t		 index, order;
	size_t			 size;
	char			 text[];
};

/* What rows are about: a member, a check, an instance. */
struct past_thing {
	RB_ENTRY(past_thing)	 entry;
	struct past_rows	 rows;
	size_t			 n;
	char			*kind, *node, *id;
	bool			 is_rule;
};

static int
thing_cmp(struct past_thing *a, struct past_thing *b)
{
	int	c;

	if ((c = strcmp(a->kind, b->kind)) != 0 ||
	    (c = strcasecmp(a->node, b->node)) != 0)
		return c;
	return strcasecmp(a->id, b->id);
}

RB_GENERATE_INTERNAL(past_things, past_thing, entry, thing_cmp,
    static __attribute__((unused)))

static int
owned_cmp(struct past_row *a, struct past_row *b)
{
	int	c = strcmp(a->owner, b->owner);

	return c != 0 ? c : (a->order > b->order) - (a->order < b->order);
}

RB_GENERATE_INTERNAL(past_owned, past_row, owner_entry, owned_cmp,
    static __attribute__((unused)))

void
history_init(struct history *h)
{
	memset(h, 0, sizeof(*h));
	RB_INIT(&h->things);
	for (size_t i = 0; i < NELEM(h->class); i++)
		TAILQ_INIT(&h->class[i].rows);
}

/* ---- rows ---- */

static char **
text_at(struct history_row *r, size_t i)
{
	return (char **)(void *)((char *)r + texts[i]);
}

/* Lends what the row has. */
static void
row_show(const struct past_row *p, struct history_row *r)
{
	const char	*s = p->text;
	size_t		 i;

	memset(r, 0, sizeof(*r));
	r->time = gotime_of(p->at);
	r->index = p->index;
	for (i = 0; i < NELEM(texts); i++, s += strlen(s) + 1)
		*text_at(r, i) = (char *)(uintptr_t)s;
}

/* What only an operator or the cluster can cause belongs to its kind. */
static const char *
row_owner(const struct history_row *r, struct owner_name *o)
{
	if (!str_empty(r->service_id) ||
	    (!str_empty(r->name) && !str_empty(r->service)))
		return owner_of_service(o, r->service);
	if (str_empty(r->node) || strcmp(r->kind, HISTORY_LEADER) == 0)
		return r->kind;
	return owner_of_node(o, r->node);
}

/* A class has two bounds, so a row counts by the one that it uses more of. */
static size_t
row_weight(const struct past_row *p)
{
	return p->size > CLASS_BYTES / CLASS_ROWS ? p->size :
	    CLASS_BYTES / CLASS_ROWS;
}

static struct past_row *
row_new(struct history_row *r)
{
	struct owner_name o;
	const char	*owner = row_owner(r, &o);
	struct past_row	*p;
	size_t		 i, len[NELEM(texts)], n = 0;
	char		*to;

	for (i = 0; i < NELEM(texts); i++)
		n += len[i] = strlen(str_or(*text_at(r, i), "")) + 1;
	p = xmalloc(sizeof(*p) + n + strlen(owner) + 1);
	p->size = ROW_BYTES + n;
	p->owner = memcpy(p->text + n, owner, strlen(owner) + 1);
	/* Older servers store 0 for a time before 1970, and all must agree. */
	p->at = gotime_ns(&r->time) > 0 ? gotime_ns(&r->time) : 0;
	p->index = r->index;
	for (i = 0, to = p->text; i < NELEM(texts); to += len[i++])
		memcpy(to, str_or(*text_at(r, i), ""), len[i]);
	return p;
}

static struct past_class *
class_of(struct history *h, const struct past_thing *t)
{
	/* Older servers lack these rows, which must not displace theirs. */
	if (strcmp(t->kind, HISTORY_QUERY) == 0)
		return &h->class[PAST_QUERIES];
	if (strcmp(t->kind, HISTORY_TAGS) == 0)
		return &h->class[PAST_TAGS];
	if (t->is_rule)
		return &h->class[PAST_RULES];
	return &h->class[strcmp(t->kind, HISTORY_CHECK) == 0 ? PAST_CHECKS :
	    PAST_REST];
}

static struct past_thing *
thing_get(struct history *h, const struct history_row *r)
{
	struct past_thing	 want, *t;

	want.kind = r->kind;
	want.node = str_empty(r->node) || strcmp(r->kind, HISTORY_LEADER) == 0 ?
	    (char *)(uintptr_t)"" : r->node;
	want.id = !str_empty(r->check_id) ? r->check_id :
	    str_empty(r->service_id) ? (char *)(uintptr_t)"" : r->service_id;
	if (!str_empty(r->name)) {
		want.node = (char *)(uintptr_t)str_or(r->service, "");
		want.id = r->name;
	}
	if ((t = RB_FIND(past_things, &h->things, &want)) != NULL)
		return t;
	t = xcalloc(1, sizeof(*t));
	t->is_rule = !str_empty(r->name);
	t->kind = xstrdup(want.kind);
	t->node = xstrdup(want.node);
	t->id = xstrdup(want.id);
	TAILQ_INIT(&t->rows);
	RB_INSERT(past_things, &h->things, t);
	return t;
}

static void
row_drop(struct history *h, struct past_row *p)
{
	struct past_thing	*t = p->thing;
	struct past_class	*c = class_of(h, t);

	progress();
	TAILQ_REMOVE(&c->rows, p, entry);
	RB_REMOVE(past_owned, &c->owned, p);
	budget_release(c->use, p->owner, row_weight(p));
	if (--c->n == 0) {
		budget_free(c->use);
		c->use = NULL;
	}
	c->bytes -= p->size;
	TAILQ_REMOVE(&t->rows, p, thing_entry);
	free(p);
	if (--t->n > 0)
		return;
	RB_REMOVE(past_things, &h->things, t);
	free(t->kind);
	free(t->node);
	free(t->id);
	free(t);
}

void
history_clear(struct history *h)
{
	struct past_row	*p;
	size_t		 i;

	for (i = 0; i < NELEM(h->class); i++)
		while ((p = TAILQ_FIRST(&h->class[i].rows)) != NULL)
			row_drop(h, p);
}

static bool
is_old(const struct history *h, const struct past_row *p, int64_t now)
{
	return now > p->at &&
	    (uint64_t)now - (uint64_t)p->at > (uint64_t)h->keep;
}

/* Too old by the time of the newest one, as no server's own clock counts. */
static void
drop_old(struct history *h, int64_t now)
{
	struct past_row	*p;
	size_t		 i;

	for (i = 0; i < NELEM(h->class); i++)
		while ((p = TAILQ_FIRST(&h->class[i].rows)) != NULL &&
		    is_old(h, p, now))
			row_drop(h, p);
}

/* Returns the row that a full class drops. */
static struct past_row *
row_to_evict(const struct store *s, struct past_class *c)
{
	struct past_row	oldest = { .owner = budget_to_evict(c->use) };

	if (oldest.owner == NULL || s->level.level < LEVEL_OWNERS)
		return TAILQ_FIRST(&c->rows);
	return RB_NFIND(past_owned, &c->owned, &oldest);
}

static void
row_add(struct store *s, struct history_row *r)
{
	struct history		*h = &s->history;
	struct past_row		*p = row_new(r);
	struct past_thing	*t = p->thing = thing_get(h, r);
	struct past_class	*c = class_of(h, t);

	progress();
	p->order = ++h->order;
	TAILQ_INSERT_TAIL(&c->rows, p, entry);
	RB_INSERT(past_owned, &c->owned, p);
	if (c->n++ == 0)
		c->use = budget_new(CLASS_BYTES);
	budget_charge(c->use, p->owner, row_weight(p));
	c->bytes += p->size;
	TAILQ_INSERT_TAIL(&t->rows, p, thing_entry);
	if (++t->n > THING_ROWS)
		row_drop(h, TAILQ_FIRST(&t->rows));
	while (c->n > CLASS_ROWS || c->bytes > CLASS_BYTES)
		row_drop(h, row_to_evict(s, c));
	h->index = r->index;
}

/* ---- from entries ---- */

void
history_begin(struct store *s, const struct cause *o)
{
	s->history.stamp = o;
	s->history.cause = s->history.keep > 0 && o->at != 0 ? o : NULL;
}

void
history_end(struct store *s)
{
	s->history.stamp = s->history.cause = NULL;
}

/* The first line, or as much of it as there is room for. */
static char *
first_line(const char *text)
{
	const char	*from = str_or(text, "");
	size_t		 n;

	from += strspn(from, BLANKS);
	n = strcspn(from, "\r\n");
	if (n > TEXT_MAX_LEN)
		n = utf8_good(from, TEXT_MAX_LEN);
	return xstrndup(from, n);
}

/* Whose token it was says nothing of what an agent found by itself. */
static void
note(struct store *s, uint64_t index, struct history_row *r, bool found,
    struct changes *ch)
{
	const struct cause	*o = s->history.cause;
	char			*why = first_line(r->why), *by = NULL;

	r->time = gotime_of(o->at);
	r->index = index;
	r->why = why;
	if (!str_empty(o->by))
		by = first_line(o->by);
	else if (!found && !str_empty(o->accessor))
		xasprintf(&by, "token %s", o->accessor);
	r->by = by;
	drop_old(&s->history, o->at);
	row_add(s, r);
	changes_add(ch, WATCH_HISTORY, "");
	free(why);
	free(by);
}

static bool
is_member(const struct node_row *n)
{
	return check_find(n, SERF_HEALTH) != NULL;
}

static const char *
member_state(const char *status)
{
	return status == NULL ? "" : strcmp(status, HEALTH_PASSING) == 0 ?
	    "alive" :
	    "failed";
}

/* Literals are only read. */
#define TEXT(s) ((char *)(uintptr_t)(s))

void
history_check(struct store *s, uint64_t index, const struct check_row *c,
    const char *from, const char *to, struct changes *ch)
{
	struct history_row	 r = {
		.kind = TEXT(HISTORY_CHECK), .node = c->node->n.node,
		.address = c->node->n.address, .check_id = c->c.check_id,
		.service_id = c->c.service_id, .service = c->c.service_name,
		.from = TEXT(from), .to = TEXT(to), .why = c->c.output
	};
	const char		*id = str_or(c->c.check_id, "");
	bool			 maint = strcmp(id, NODE_MAINTENANCE) == 0 ||
				    strncmp(id, SERVICE_MAINTENANCE,
				    strlen(SERVICE_MAINTENANCE)) == 0;

	if (s->history.cause == NULL || s->history.within > 0)
		return;
	if (maint) {
		r.kind = TEXT(HISTORY_MAINTENANCE);
		r.from = TEXT(from == NULL ? "off" : "on");
		r.to = TEXT(to == NULL ? "off" : "on");
		r.why = c->c.notes;
		r.check_id = NULL;
		if (strcmp(r.from, r.to) == 0)
			return;
	} else if (strcmp(id, SERF_HEALTH) == 0) {
		if (to == NULL)
			return;
		r.kind = TEXT(HISTORY_MEMBER);
		r.from = TEXT(member_state(from));
		r.to = TEXT(member_state(to));
		r.check_id = NULL;
		if (strcmp(r.to, "failed") != 0)
			r.why = NULL;
	} else if (from == NULL && strcmp(str_or(to, ""),
	    HEALTH_PASSING) == 0) {
		return;		/* its service has come, which is told */
	} else if (to == NULL) {
		if (strcmp(str_or(from, ""), HEALTH_PASSING) == 0)
			return;
		r.to = TEXT("deregistered");
		r.why = NULL;
	}
	note(s, index, &r, !maint && to != NULL, ch);
}

/* Returns true if the check's last row shows it as new and without a result. */
static bool
awaits_result(struct history *h, const struct check_row *c)
{
	struct past_thing	*t, want = { .kind = TEXT(HISTORY_CHECK),
				    .node = c->node->n.node,
				    .id = TEXT(str_or(c->c.check_id, "")) };
	struct history_row	 last;

	if ((t = RB_FIND(past_things, &h->things, &want)) == NULL)
		return false;
	row_show(TAILQ_LAST(&t->rows, past_rows), &last);
	return str_empty(last.from) && str_empty(last.why) &&
	    str_equal(last.to, HEALTH_CRITICAL);
}

/* A new check is critical already, so its first failure changes only this. */
void
history_check_output(struct store *s, uint64_t index, const struct check_row *c,
    struct changes *ch)
{
	const char	*output = str_or(c->c.output, "");

	if (s->level.level >= LEVEL_FIRST_FAILURE &&
	    str_equal(c->c.status, HEALTH_CRITICAL) &&
	    output[strspn(output, BLANKS)] != '\0' &&
	    awaits_result(&s->history, c))
		history_check(s, index, c, NULL, HEALTH_CRITICAL, ch);
}

void
history_service(struct store *s, uint64_t index, const struct service_row *svc,
    bool there, struct changes *ch)
{
	const struct node	*n = &svc->node->n;
	struct history_row	 r = {
		.kind = TEXT(HISTORY_SERVICE), .node = n->node,
		.service = svc->s.service, .service_id = svc->s.id,
		.to = TEXT(there ? "registered" : "deregistered")
	};
	const char		*ip = str_or(svc->s.address,
				    str_or(n->address, ""));

	if (s->history.cause == NULL)
		return;
	if (s->history.within > 0)
		r.why = TEXT("its node was deregistered");
	xasprintf(&r.address, strchr(ip, ':') != NULL ? "[%s]:%lld" : "%s:%lld",
	    ip, (long long)svc->s.port);
	note(s, index, &r, false, ch);
	free(r.address);
}

static int
tag_cmp(const void *a, const void *b)
{
	return strcmp(str_or(*(char *const *)a, ""),
	    str_or(*(char *const *)b, ""));
}

/* Returns the list of the tags that others lacks, for the caller to free. */
static char *
tags_without(const struct strs *tags, const struct strs *others)
{
	char		**sorted = xcalloc(others->n + 1, sizeof(*sorted));
	char		 *line;
	struct wbuf	  w;

	for (size_t i = 0; i < others->n; i++)
		sorted[i] = others->item[i];
	qsort(sorted, others->n, sizeof(*sorted), tag_cmp);
	wb_init(&w, 0);
	for (size_t i = 0; i < tags->n && w.len <= TEXT_MAX_LEN; i++)
		if (bsearch(&tags->item[i], sorted, others->n, sizeof(*sorted),
		    tag_cmp) == NULL)
			wb_printf(&w, "%s%s", w.len > 0 ? ", " : "",
			    str_or(tags->item[i], ""));
	wb_u8(&w, '\0');
	line = first_line((const char *)w.p);
	wb_free(&w);
	free(sorted);
	return line;
}

void
history_tags(struct store *s, uint64_t index, const struct service_row *svc,
    const struct strs *tags, struct changes *ch)
{
	struct history_row	r = {
		.kind = TEXT(HISTORY_TAGS), .node = svc->node->n.node,
		.address = svc->node->n.address, .service = svc->s.service,
		.service_id = svc->s.id
	};

	if (s->history.cause == NULL ||
	    s->level.level < LEVEL_HISTORY_CHANGES ||
	    strs_equal(&svc->s.tags, tags))
		return;
	r.from = tags_without(&svc->s.tags, tags);
	r.to = tags_without(tags, &svc->s.tags);
	if (!str_empty(r.from) || !str_empty(r.to))
		note(s, index, &r, false, ch);
	free(r.from);
	free(r.to);
}

void
history_node_gone(struct store *s, uint64_t index, const struct node_row *n,
    struct changes *ch)
{
	const struct cause	*o = s->history.cause;
	struct history_row	 r = {
		.kind = TEXT(is_member(n) ? HISTORY_MEMBER : HISTORY_NODE),
		.node = n->n.node, .address = n->n.address,
		.to = TEXT("deregistered")
	};

	if (o == NULL)
		return;
	r.why = o->why;
	if (strcmp(str_or(o->why, ""), "left") == 0) {
		r.to = o->why;
		r.why = NULL;
	}
	note(s, index, &r, false, ch);
}

void
history_ca(struct store *s, uint64_t index, const struct ca_change *c,
    struct changes *ch)
{
	struct history_row	 r = { .kind = TEXT(HISTORY_CA) };
	const char		*root = NULL;
	size_t			 i;

	if (s->history.cause == NULL)
		return;
	for (i = 0; i < c->roots.n; i++)
		if (c->roots.item[i].active)
			root = c->roots.item[i].id;
	xasprintf(&r.to, root != NULL ? "root %s" : "configured", root);
	note(s, index, &r, false, ch);
	free(r.to);
}

void
history_event(struct store *s, uint64_t index, const struct history_row *event,
    struct changes *ch)
{
	struct history_row	 r = *event;

	if (s->history.cause != NULL && !str_empty(r.kind))
		note(s, index, &r, false, ch);
}

/* ---- entries of its own ---- */

void
store_entry_history(struct wbuf *w, const struct history_note *n)
{
	wb_u8(w, ENTRY_NOTE);
	schema_encode_lean(&history_note_schema, n, w);
}

static void
cut(char **text)
{
	char	*line = first_line(*text);

	free(*text);
	*text = line;
}

/* Who led before is known here best. */
static void
add_noted(struct store *s, uint64_t index, struct history_row *r)
{
	struct history		*h = &s->history;
	struct past_thing	*t;
	struct history_row	 last;

	r->index = index;
	cut(&r->why);
	cut(&r->by);
	if (strcmp(r->kind, HISTORY_LEADER) == 0 && str_empty(r->from)) {
		t = thing_get(h, r);
		if (t->n > 0) {
			row_show(TAILQ_LAST(&t->rows, past_rows), &last);
			str_set(&r->from, last.node);
		}
	}
	drop_old(h, gotime_ns(&r->time));
	row_add(s, r);
}

void
apply_history(struct store *s, uint64_t index, struct history_note *n,
    struct changes *ch)
{
	struct history	*h = &s->history;
	size_t		 i;

	if (n->keep != 0)
		h->keep = n->keep > 0 ? n->keep : 0;
	if (h->keep == 0) {
		history_clear(h);
		h->index = index;
	}
	for (i = 0; h->keep > 0 && i < n->rows.n; i++)
		if (!str_empty(n->rows.item[i].kind))
			add_noted(s, index, &n->rows.item[i]);
	if (n->rows.n > 0 || h->keep == 0)
		changes_add(ch, WATCH_HISTORY, "");
}

/* ---- reading, and snapshots ---- */

int64_t
store_history_keep(const struct store *s)
{
	return s->history.keep;
}

uint64_t
store_history_index(const struct store *s)
{
	return s->history.index;
}

/* There are few of them mostly, at the end. */
static const struct past_row *
first_after(const struct past_class *c, uint64_t index)
{
	const struct past_row	*p, *first = NULL;

	for (p = TAILQ_LAST(&c->rows, past_rows); p != NULL &&
	    p->index > index; p = TAILQ_PREV(p, past_rows, entry))
		first = p;
	return first;
}

void
store_each_history_after(const struct store *s, uint64_t index,
    store_history_fn *fn, void *arg)
{
	const struct past_row	*next[NELEM(s->history.class)];
	struct history_row	 r;
	size_t			 i, oldest;

	for (i = 0; i < NELEM(next); i++)
		next[i] = first_after(&s->history.class[i], index);
	for (;;) {
		for (oldest = 0, i = 1; i < NELEM(next); i++)
			if (next[i] != NULL && (next[oldest] == NULL ||
			    next[i]->order < next[oldest]->order))
				oldest = i;
		if (next[oldest] == NULL || !store_visit(s))
			return;
		row_show(next[oldest], &r);
		next[oldest] = TAILQ_NEXT(next[oldest], entry);
		if (!fn(&r, arg))
			return;
	}
}

const char *
store_token_description(const struct store *s, const char *accessor)
{
	const struct acl_token	*token = store_acl_accessor(s, accessor);
	struct past_thing	*t, want = { .kind = TEXT(HISTORY_TOKEN),
				    .node = TEXT(""), .id = TEXT(accessor) };
	struct history_row	 last;

	if (token != NULL)
		return token->description;
	t = RB_FIND(past_things, (struct past_things *)(uintptr_t)
	    &s->history.things, &want);
	if (t == NULL)
		return NULL;
	row_show(TAILQ_LAST(&t->rows, past_rows), &last);
	return last.why;
}

void
store_each_history(const struct store *s, store_history_fn *fn, void *arg)
{
	store_each_history_after(s, 0, fn, arg);
}

static bool
collect(const struct history_row *r, void *arg)
{
	struct history_note	*n = arg;

	*(struct history_row *)VEC_ADD(&n->rows) = *r;
	return true;
}

static bool
collect_by_class(const struct history_row *r, void *arg)
{
	struct log_note	*n = arg;

	if (strcmp(r->kind, HISTORY_QUERY) == 0 ||
	    strcmp(r->kind, HISTORY_TAGS) == 0)
		*(struct history_row *)VEC_ADD(&n->route_rows) = *r;
	else if (!str_empty(r->name))
		*(struct history_row *)VEC_ADD(&n->rule_rows) = *r;
	else
		*(struct history_row *)VEC_ADD(&n->rows) = *r;
	return true;
}

void
store_dump_history(const struct store *s, struct wbuf *w)
{
	struct log_note	 n = { .keep = s->history.keep };

	if (n.keep == 0)
		return;
	store_each_history(s, collect_by_class, &n);
	wb_u8(w, REC_NOTE);
	schema_encode_lean(&log_note_schema, &n, w);
	free(n.rows.item);
	free(n.rule_rows.item);
	free(n.route_rows.item);
}

void
history_restore(struct store *s, const struct history_note *n)
{
	size_t	i;

	s->history.keep = n->keep > 0 ? n->keep : 0;
	for (i = 0; i < n->rows.n; i++)
		if (!str_empty(n->rows.item[i].kind))
			row_add(s, &n->rows.item[i]);
}

void
store_move_history(struct store *to, struct store *from)
{
	struct history_note	 n = { .keep = from->history.keep };

	history_clear(&to->history);
	store_each_history(from, collect, &n);
	history_restore(to, &n);
	free(n.rows.item);
}
