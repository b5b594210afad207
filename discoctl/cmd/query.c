/*
 * query set, query list and query delete: prepared queries by their names.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/model/query_validate.h"
#include "common/types/errors.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/healthy.h"
#include "discoctl/lib/mesh.h"
#include "discoctl/lib/permission.h"
#include "discoctl/lib/prepared.h"

#define NOT_GIVEN	UINT64_MAX

/* A query, and the list in which it was looked up. */
struct lookup {
	struct answer		 list;
	const struct json	*json;		/* NULL if it does not exist */
	struct prepared_query	 query;
};

/* The options of "query set". */
struct change {
	const char	*service;
	struct strs	 tags, datacenters;
	uint64_t	 nearest, min;
};

/* ---- reading ---- */

static int
fetch_list(struct ctl *c, struct answer *list)
{
	char	*path = xstrdup("/v1/query");
	int	 rc;

	healthy_add_target(c, &path);
	rc = request(c, "GET", path, NULL, "listing prepared queries", list);
	free(path);
	return rc;
}

static int
decode(const struct json *j, struct prepared_query *q)
{
	char	*error = mesh_decode(&prepared_query_schema, j, q);

	if (error == NULL)
		return 0;
	fprintf(stderr, "Error reading a prepared query: %s\n", error);
	free(error);
	return -1;
}

/*
 * Finds a query by its name or ID.  It ignores -stale, because a write would
 * bring outdated settings back.  The caller clears l, also after an error.
 */
static int
look_up(struct ctl *c, const char *name, struct lookup *l)
{
	*l = (struct lookup){ 0 };
	c->target.stale = 0;
	if (fetch_list(c, &l->list) == -1)
		return -1;
	for (const struct json *j = l->list.json == NULL ? NULL :
	    l->list.json->child; j != NULL; j = j->next)
		if (strcasecmp(text_of(j, "Name"), name) == 0 ||
		    strcasecmp(text_of(j, "ID"), name) == 0) {
			l->json = j;
			return decode(j, &l->query);
		}
	if (l->list.acls == ACLS_OFF || permission_test_current(c,
	    SCOPE_SERVERS, "query", "read", name) != PERMISSION_DENIED)
		return 0;
	fprintf(stderr, "Error: " ERR_PERMISSION_DENIED ": the command needs a "
	    "token with query:write on \"%s\"\n", name);
	token_hint(c);
	return -1;
}

static void
lookup_clear(struct lookup *l)
{
	schema_clear(&prepared_query_schema, &l->query);
	answer_free(&l->list);
}

/* Returns the only argument, or NULL with the exit status in *rc. */
static const char *
name_argument(struct ctl *c, const struct opt *opts, int argc, char **argv,
    int *rc)
{
	int	i = options(c, opts, argc, argv, rc);

	if (i == -1)
		return NULL;
	*rc = 1;
	if (argc - i == 1 && *argv[i] != '\0')
		return argv[i];
	fprintf(stderr, "Specify exactly one name of a prepared query\n");
	return NULL;
}

/* ---- printing ---- */

static void
put_strings(struct jw *jw, const char *key, const struct strs *list)
{
	jw_key(jw, key);
	jw_arr(jw);
	for (size_t i = 0; i < list->n; i++)
		jw_str(jw, list->item[i]);
	jw_end_arr(jw);
}

static void
put_summary(struct jw *jw, const struct prepared_query *q)
{
	jw_obj(jw);
	jw_key(jw, "Name");
	jw_str(jw, q->name);
	jw_key(jw, "ID");
	jw_str(jw, q->id);
	jw_key(jw, "Service");
	jw_str(jw, q->service.service);
	put_strings(jw, "Tags", &q->service.tags);
	put_strings(jw, "Failover", &q->service.failover.datacenters);
	jw_key(jw, "Nearest");
	jw_int(jw, q->service.failover.nearest_n);
	jw_key(jw, "Template");
	jw_bool(jw, !str_empty(q->template.type));
	jw_end_obj(jw);
}

/* Reports what was done, as in "now selects". */
static void
print_result(const struct ctl *c, const struct prepared_query *q,
    const char *done)
{
	struct jw	*jw = jw_new(true);
	char		*selection = prepared_selection(&q->service);
	char		*failover = prepared_failover(&q->service.failover);

	put_summary(jw, q);
	if (json_wanted(c))
		fputs(jw_text(jw, NULL), stdout);
	else
		printf("The query \"%s\" %s %s%s%s\n", str_or(q->name, q->id),
		    done, selection, *failover == '\0' ? "" : "; failover: ",
		    failover);
	free(selection);
	free(failover);
	jw_free(jw);
}

/* ---- writing ---- */

/* Copies an object's members, except those in a list that ends with NULL. */
static void
put_others(struct jw *jw, const struct json *object, const char *const *own)
{
	for (const struct json *j = object == NULL ? NULL : object->child;
	    j != NULL; j = j->next) {
		const char *const	*key = own;

		while (*key != NULL && strcmp(*key, j->key) != 0)
			key++;
		if (*key == NULL) {
			jw_key(jw, j->key);
			jw_tree(jw, j);
		}
	}
}

/* It copies the rest from the JSON, because a later Consul has more fields. */
static void
put_definition(struct jw *jw, const struct lookup *l)
{
	const struct query_service	*s = &l->query.service;
	const struct json		*service = json_get(l->json, "Service");

	jw_obj(jw);
	put_others(jw, l->json, (const char *[]){ "Name", "Service", NULL });
	jw_key(jw, "Name");
	jw_str(jw, l->query.name);
	jw_key(jw, "Service");
	jw_obj(jw);
	put_others(jw, service,
	    (const char *[]){ "Service", "Tags", "Failover", NULL });
	jw_key(jw, "Service");
	jw_str(jw, s->service);
	put_strings(jw, "Tags", &s->tags);
	jw_key(jw, "Failover");
	jw_obj(jw);
	put_others(jw, json_get(service, "Failover"),
	    (const char *[]){ "NearestN", "Datacenters", NULL });
	jw_key(jw, "NearestN");
	jw_int(jw, s->failover.nearest_n);
	put_strings(jw, "Datacenters", &s->failover.datacenters);
	jw_end_obj(jw);
	jw_end_obj(jw);
	jw_end_obj(jw);
}

/* A query without an ID is created, and gets one.  Returns the exit status. */
static int
send_query(struct ctl *c, const char *method, struct prepared_query *q,
    const char *body, const char *what)
{
	struct answer	 ans;
	char		*id = escape(str_or(q->id, "")), *path;
	int		 rc;

	xasprintf(&path, "/v1/query%s%s", *id == '\0' ? "" : "/", id);
	rc = request_target(c, method, path, body, what, &ans);
	if (rc == 0 && *id == '\0')
		str_set(&q->id, text_of(ans.json, "ID"));
	answer_free(&ans);
	free(path);
	free(id);
	return rc == 0 ? 0 : 1;
}

/* ---- query set ---- */

/* An option that is given replaces the list.  An empty value adds nothing. */
static bool
replace_list(struct strs *list, const struct strs *given)
{
	struct strs	next = { 0 };
	bool		changed;

	if (given->n == 0)
		return false;
	for (size_t i = 0; i < given->n; i++)
		if (!str_empty(given->item[i]))
			strs_add(&next, given->item[i]);
	changed = next.n != list->n || (next.n > 0 && !strs_equal(&next, list));
	strs_clear(list);
	*list = next;
	return changed;
}

/* These two return true if they have changed the query. */
static bool
change_selection(struct query_service *s, const struct change *to)
{
	bool	changed = replace_list(&s->tags, &to->tags);

	if (str_empty(to->service) || str_equal(s->service, to->service))
		return changed;
	str_set(&s->service, to->service);
	return true;
}

static bool
change_failover(struct query_failover *f, const struct change *to)
{
	bool	changed = replace_list(&f->datacenters, &to->datacenters);

	if (to->nearest == NOT_GIVEN || (int64_t)to->nearest == f->nearest_n)
		return changed;
	f->nearest_n = (int64_t)to->nearest;
	return true;
}

/* Returns the exit status, which is 0 if enough instances are healthy. */
static int
require_healthy(struct ctl *c, const struct prepared_query *q, uint64_t min)
{
	struct healthy_count	 n;
	enum healthy_verdict	 verdict;
	char			*selection;

	if (min == 0)
		return 0;
	if (prepared_has_variables(q)) {
		fprintf(stderr, "Error: the instances of this template depend "
		    "on the name that is looked up, so they cannot be counted. "
		    "To change it anyway, add -min=0.\n");
		return 1;
	}
	if (prepared_count(c, &q->service, &n) == -1)
		return 1;
	if ((verdict = healthy_at_least(&n, min)) == HEALTHY_YES)
		return 0;
	selection = prepared_selection(&q->service);
	fprintf(stderr, "Nothing was changed: %s has %zu healthy instance%s of "
	    "%zu, and -min is %llu.\n", selection, n.healthy,
	    n.healthy == 1 ? "" : "s", n.total, (unsigned long long)min);
	free(selection);
	healthy_warn(c, n.doubts, q->service.service);
	if (n.total == 0 && verdict == HEALTHY_NO)
		print_hint(c, "If no instance needs to exist yet, add -min=0.");
	return (int)verdict;
}

static bool
may_create(const char *name, const struct change *to)
{
	if (strcasestr(name, ".query.") != NULL)
		fprintf(stderr, "Specify the query's name without \".query\" "
		    "and the domain\n");
	else if (str_empty(to->service))
		fprintf(stderr, "There is no prepared query \"%s\". To create "
		    "it, specify -service.\n", name);
	else
		return true;
	return false;
}

static int
set_query(struct ctl *c, const char *name, const struct change *to,
    struct lookup *l)
{
	struct prepared_query	*q = &l->query;
	struct jw		*jw;
	bool			 moved, changed;
	int			 rc;

	if (l->json == NULL) {
		if (!may_create(name, to))
			return 1;
		str_set(&q->name, name);
	}
	moved = change_selection(&q->service, to);
	changed = change_failover(&q->service.failover, to) || moved;
	if (changed && str_equal(q->token, QUERY_HIDDEN_TOKEN)) {
		fprintf(stderr, "Error: the query \"%s\" has a token, which "
		    "this change would remove because you cannot read it. Use "
		    "a token with acl:write.\n", name);
		return 1;
	}
	rc = require_healthy(c, q, to->min != NOT_GIVEN ? to->min : moved);
	if (rc == 0 && changed) {
		put_definition(jw = jw_new(false), l);
		rc = send_query(c, l->json == NULL ? "POST" : "PUT", q,
		    jw_text(jw, NULL), "storing the prepared query");
		jw_free(jw);
	}
	if (rc == 0)
		print_result(c, q, changed ? "now selects" : "already selects");
	return rc;
}

int
cmd_query_set(struct ctl *c, int argc, char **argv)
{
	struct change		 to = { .nearest = NOT_GIVEN,
				    .min = NOT_GIVEN };
	const struct opt	 opts[] = {
		{ "failover", OPT_LIST, &to.datacenters, "<datacenter>",
		  "Try this datacenter if no local instance is healthy. An "
		  "empty value clears the list.", NULL },
		{ "min", OPT_UINT, &to.min, "<n>",
		  "Require this many healthy instances. Default: 1 if the "
		  "service or the tags change, otherwise 0.", NULL },
		{ "nearest", OPT_UINT, &to.nearest, "<n>",
		  "Try this many of the nearest datacenters before those of "
		  "-failover.", NULL },
		{ "service", OPT_STR, &to.service, "<name>",
		  "Select this service. A new query needs it.", NULL },
		{ "tag", OPT_LIST, &to.tags, "<tag>",
		  "Select only instances that have every given tag. An empty "
		  "value clears the list.", NULL },
		{ 0 }
	};
	struct lookup		 l;
	const char		*name;
	int			 rc;

	if ((name = name_argument(c, opts, argc, argv, &rc)) != NULL) {
		if (look_up(c, name, &l) == 0)
			rc = set_query(c, name, &to, &l);
		lookup_clear(&l);
	}
	strs_clear(&to.tags);
	strs_clear(&to.datacenters);
	return rc;
}

/* ---- query delete ---- */

static int
delete_query(struct ctl *c, const char *name, struct lookup *l)
{
	int	rc;

	if (l->json == NULL) {
		fprintf(stderr, "There is no prepared query \"%s\"\n", name);
		return 2;
	}
	rc = send_query(c, "DELETE", &l->query, NULL,
	    "deleting the prepared query");
	if (rc == 0)
		print_result(c, &l->query, "is deleted; it selected");
	return rc;
}

int
cmd_query_delete(struct ctl *c, int argc, char **argv)
{
	struct lookup	 l;
	const char	*name;
	int		 rc;

	if ((name = name_argument(c, NULL, argc, argv, &rc)) == NULL)
		return rc;
	if (look_up(c, name, &l) == 0)
		rc = delete_query(c, name, &l);
	lookup_clear(&l);
	return rc;
}

/* ---- query list ---- */

static int
name_cmp(const void *a, const void *b)
{
	return strcasecmp(str_or(((const struct prepared_query *)a)->name, ""),
	    str_or(((const struct prepared_query *)b)->name, ""));
}

/* A template matches every name that begins with its own. */
static void
add_row(struct table *tab, struct prepared_query *q)
{
	bool	 is_template = !str_empty(q->template.type);
	char	*tags = sorted_text(&q->service.tags);
	char	*failover = prepared_failover(&q->service.failover);

	table_row(tab, "%s%s\t%s\t%s\t%s", str_or(q->name, is_template ? "" :
	    str_or(q->id, "")), is_template ? "*" : "",
	    str_or(q->service.service, ""), str_or(tags, "-"),
	    str_or(failover, "-"));
	free(tags);
	free(failover);
}

static void
print_list(const struct ctl *c, struct prepared_query_vec *all)
{
	struct table	*tab = table_new(TABLE_GAP);
	struct jw	*jw = jw_new(true);

	if (all->n > 1)
		qsort(all->item, all->n, sizeof(*all->item), name_cmp);
	table_row(tab, "Name\tService\tTags\tFailover");
	jw_arr(jw);
	for (size_t i = 0; i < all->n; i++) {
		put_summary(jw, &all->item[i]);
		add_row(tab, &all->item[i]);
	}
	jw_end_arr(jw);
	if (json_wanted(c))
		fputs(jw_text(jw, NULL), stdout);
	else
		table_print(tab, stdout);
	jw_free(jw);
	table_free(tab);
}

int
cmd_query_list(struct ctl *c, int argc, char **argv)
{
	struct prepared_query_vec	all = { 0 };
	struct answer			list;
	int				rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (fetch_list(c, &list) == -1)
		return 1;
	rc = 0;
	for (const struct json *j = list.json == NULL ? NULL : list.json->child;
	    j != NULL && rc == 0; j = j->next)
		rc = decode(j, VEC_ADD(&all)) == 0 ? 0 : 1;
	if (rc == 0) {
		print_list(c, &all);
		permission_warn(c, SCOPE_SERVERS, "query", "");
	}
	for (size_t i = 0; i < all.n; i++)
		schema_clear(&prepared_query_schema, &all.item[i]);
	free(all.item);
	answer_free(&list);
	return rc;
}
