/*
 * The selection of a prepared query; see prepared.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "discoctl/lib/prepared.h"

char *
prepared_path(const struct query_service *q)
{
	char	*name = escape(str_or(q->service, "")), *path;

	xasprintf(&path, "/v1/health/%s/%s", q->connect ? "connect" : "service",
	    name);
	free(name);
	return path;
}

static bool
has_tag(const struct json *service, const char *tag)
{
	const struct json	*tags = json_get(service, "Tags");

	for (const struct json *j = tags == NULL ? NULL : tags->child;
	    j != NULL; j = j->next)
		if (strcasecmp(str_or(j->str, ""), tag) == 0)
			return true;
	return false;
}

static char *
meta_mismatch(const struct strmap *want, const struct json *owner,
    const char *who)
{
	const struct json	*meta = json_get(owner, "Meta"), *value;
	char			*why = NULL;

	for (size_t i = 0; i < want->n && why == NULL; i++) {
		const struct str_pair	*p = &want->item[i];

		value = json_get(meta, str_or(p->key, ""));
		if (value == NULL || !str_equal(value->str, p->val))
			xasprintf(&why, "%s does not have the metadata %s=%s",
			    who, str_or(p->key, ""), str_or(p->val, ""));
	}
	return why;
}

char *
prepared_mismatch(const struct query_service *q, const struct json *row)
{
	const struct json	*service = json_get(row, "Service");
	char			*why = NULL;

	for (size_t i = 0; i < q->tags.n && why == NULL; i++) {
		const char	*tag = str_or(q->tags.item[i], "");

		if (*tag == '!' && has_tag(service, tag + 1))
			xasprintf(&why, "it has the tag \"%s\"", tag + 1);
		else if (*tag != '!' && !has_tag(service, tag))
			xasprintf(&why, "it does not have the tag \"%s\"", tag);
	}
	if (why == NULL)
		why = meta_mismatch(&q->service_meta, service, "it");
	return why != NULL ? why :
	    meta_mismatch(&q->node_meta, json_get(row, "Node"), "its node");
}

struct json *
prepared_checks(const struct query_service *q, const struct json *row)
{
	const struct json	*checks = json_get(row, "Checks"), *j;
	const struct json	*all = checks == NULL ? NULL : checks->child;
	struct json		*list, **link;
	size_t			 n = 1;

	for (j = all; j != NULL; j = j->next)
		n++;
	list = xcalloc(n, sizeof(*list));
	list->type = JSON_ARRAY;
	link = &list->child;
	for (j = all, n = 1; j != NULL; j = j->next) {
		if (strs_has(&q->ignore_check_ids, text_of(j, "CheckID")))
			continue;
		*link = &list[n++];
		**link = *j;
		link = &(*link)->next;
	}
	*link = NULL;
	return list;
}

static bool
is_healthy(struct ctl *c, const struct query_service *s, const struct json *row)
{
	enum healthy_rule	 rule = s->only_passing ? HEALTHY_ONLY_PASSING :
				    HEALTHY_WITH_WARNINGS;
	struct json		*checks = prepared_checks(s, row);
	bool			 healthy = true;

	for (const struct json *j = checks->child; j != NULL; j = j->next)
		healthy &= healthy_accepts(c, &rule, healthy_check_state(j));
	free(checks);
	return healthy;
}

int
prepared_count(struct ctl *c, const struct query_service *s,
    struct healthy_count *n)
{
	struct answer	 list;
	char		*path = prepared_path(s), *mismatch;
	int		 rc;

	healthy_add_target(c, &path);
	rc = request(c, "GET", path, NULL, "counting the instances", &list);
	free(path);
	if (rc == -1)
		return -1;
	*n = (struct healthy_count){ .doubts = healthy_doubts(c, &list,
	    s->service) };
	for (const struct json *j = list.json == NULL ? NULL : list.json->child;
	    j != NULL; j = j->next) {
		if ((mismatch = prepared_mismatch(s, j)) == NULL) {
			n->total++;
			n->healthy += is_healthy(c, s, j);
		}
		free(mismatch);
	}
	answer_free(&list);
	return 0;
}

bool
prepared_has_variables(const struct prepared_query *q)
{
	bool	has = strstr(str_or(q->service.service, ""), "${") != NULL;

	for (size_t i = 0; i < q->service.tags.n; i++)
		has |= strstr(str_or(q->service.tags.item[i], ""),
		    "${") != NULL;
	return has && !str_empty(q->template.type);
}

char *
prepared_selection(const struct query_service *q)
{
	struct wbuf	b;

	wb_init(&b, 0);
	wb_str(&b, str_or(q->service, ""));
	if (q->tags.n > 0)
		wb_printf(&b, " with the tag%s ", q->tags.n == 1 ? "" : "s");
	for (size_t i = 0; i < q->tags.n; i++)
		wb_printf(&b, "%s%s", i == 0 ? "" : ", ",
		    str_or(q->tags.item[i], ""));
	return wb_detach_str(&b);
}

char *
prepared_failover(const struct query_failover *f)
{
	struct wbuf	b;

	wb_init(&b, 0);
	if (f->nearest_n > 0)
		wb_printf(&b, "nearest %lld", (long long)f->nearest_n);
	for (size_t i = 0; i < f->datacenters.n; i++)
		wb_printf(&b, "%s%s", b.len == 0 ? "" : ", ",
		    str_or(f->datacenters.item[i], ""));
	return wb_detach_str(&b);
}
