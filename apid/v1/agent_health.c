/*
 * /v1/agent/health/service: the health of this agent's services, without asking
 * a server.  The HTTP status says it too, for load balancers.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/types/agent.h"
#include "common/types/names.h"

/* From best to worst: a service is as healthy as its worst check. */
enum health { PASSING, WARNING, CRITICAL, MAINTENANCE };
static const struct { const char *text; unsigned status; } healths[] = {
	[PASSING] = { HEALTH_PASSING, 200 },
	[WARNING] = { HEALTH_WARNING, 429 },
	[CRITICAL] = { HEALTH_CRITICAL, 503 },
	[MAINTENANCE] = { "maintenance", 503 }
};

struct local {
	struct agent_service_map	*services;
	struct health_check_map		*checks; /* by service, node's first */
	size_t				 nnode;	/* the node's */
};

static int
by_service(const void *a, const void *b)
{
	const struct health_check_pair	*x = a, *y = b;
	int				 c = strcmp(str_or(x->val.service_id,
					    ""), str_or(y->val.service_id, ""));

	return c != 0 ? c : strcmp(x->key, y->key);
}

static void
sort_checks(struct local *l)
{
	struct health_check_map	*v = l->checks;

	if (v->n > 0)
		qsort(v->item, v->n, sizeof(*v->item), by_service);
	while (l->nnode < v->n && str_empty(v->item[l->nnode].val.service_id))
		l->nnode++;
}

/* Where those of a service begin. */
static size_t
first_of(const struct local *l, const char *id)
{
	size_t	from = l->nnode, to = l->checks->n, mid;

	while (from < to) {
		mid = from + (to - from) / 2;
		if (strcmp(l->checks->item[mid].val.service_id, id) < 0)
			from = mid + 1;
		else
			to = mid;
	}
	return from;
}

/*
 * The next check that counts for a service: the node's do, and then its own.  Begin
 * with *i = 0.
 */
static const struct health_check *
next_check(const struct local *l, const char *id, size_t *i)
{
	const struct health_check	*c;

	if (*i == l->nnode)
		*i = first_of(l, id);
	if (*i == l->checks->n)
		return NULL;
	c = &l->checks->item[*i].val;
	if (*i >= l->nnode && strcmp(c->service_id, id) != 0)
		return NULL;
	(*i)++;
	return c;
}

static enum health
health_of(const struct local *l, const char *id)
{
	const struct health_check	*c;
	enum health			 worst = PASSING, h;
	size_t				 i = 0;

	while ((c = next_check(l, id, &i)) != NULL) {
		h = strcmp(str_or(c->check_id, ""), NODE_MAINTENANCE) == 0 ||
		    strncmp(str_or(c->check_id, ""), SERVICE_MAINTENANCE,
		    21) == 0 ? MAINTENANCE :
		    strcmp(str_or(c->status, ""), HEALTH_PASSING) == 0 ?
		    PASSING :
		    strcmp(str_or(c->status, ""), HEALTH_WARNING) == 0 ?
		    WARNING :
		    CRITICAL;
		worst = h > worst ? h : worst;
	}
	return worst;
}

static void
put(struct jw *jw, const char *key, const char *text)
{
	jw_key(jw, key);
	jw_str(jw, text);
}

static void
put_strs(struct jw *jw, const char *key, const struct strs *s)
{
	size_t	i;

	jw_key(jw, key);
	if (s->n == 0) {
		jw_null(jw);
		return;
	}
	jw_arr(jw);
	for (i = 0; i < s->n; i++)
		jw_str(jw, s->item[i]);
	jw_end_arr(jw);
}

/* Writes a check as Consul's client library does, whose Definition is empty. */
static void
write_check(struct jw *jw, const struct health_check *c)
{
	static const char *const empty[] = { "HTTP", "Method", "Body", "TCP" };
	static const char *const zero[] = {
		"Interval", "Timeout", "DeregisterCriticalServiceAfter"
	};
	size_t	i;

	jw_obj(jw);
	put(jw, "Node", c->node);
	put(jw, "CheckID", c->check_id);
	put(jw, "Name", c->name);
	put(jw, "Status", c->status);
	put(jw, "Notes", c->notes);
	put(jw, "Output", c->output);
	put(jw, "ServiceID", c->service_id);
	put(jw, "ServiceName", c->service_name);
	put_strs(jw, "ServiceTags", &c->service_tags);
	put(jw, "Type", "");
	jw_key(jw, "Definition");
	jw_obj(jw);
	for (i = 0; i < NELEM(zero); i++)
		put(jw, zero[i], "0s");
	for (i = 0; i < NELEM(empty); i++)
		put(jw, empty[i], "");
	jw_key(jw, "Header");
	jw_null(jw);
	jw_key(jw, "TLSSkipVerify");
	jw_bool(jw, false);
	jw_end_obj(jw);
	jw_key(jw, "CreateIndex");
	jw_int(jw, 0);
	jw_key(jw, "ModifyIndex");
	jw_int(jw, 0);
	jw_end_obj(jw);
}

static void
write_service(struct jw *jw, const struct local *l, struct agent_service *s)
{
	const struct health_check	*c;
	size_t				 i = 0;

	str_set(&s->content_hash, NULL);
	jw_obj(jw);
	put(jw, "AggregatedStatus", healths[health_of(l, str_or(s->id,
	    ""))].text);
	jw_key(jw, "Service");
	schema_json_encode(&agent_service_schema, s, jw);
	jw_key(jw, "Checks");
	jw_arr(jw);
	while ((c = next_check(l, str_or(s->id, ""), &i)) != NULL)
		write_check(jw, c);
	jw_end_arr(jw);
	jw_end_obj(jw);
}

static bool
wants_text(const struct request *r)
{
	return strcmp(str_or(params_get(&r->params, "format"), ""), "text")
	    == 0;
}

/* Replies with one word, for ?format=text. */
static void
reply_word(struct request *r, unsigned status, const char *word)
{
	wb_str(&r->answer, word);
	r->type = "text/plain";
	reply_done(r, status);
}

static void
by_id(struct request *r, struct local *l, struct agent_service *s)
{
	enum health	 h = health_of(l, str_or(s->id, ""));
	struct jw	*jw;

	add_header(r, "X-Consul-Reason", "%s", healths[h].text);
	if (wants_text(r)) {
		reply_word(r, healths[h].status, healths[h].text);
		return;
	}
	jw = json_of(r);
	write_service(jw, l, s);
	reply_json_status(r, healths[h].status, jw);
}

static void
no_such_id(struct request *r, const uint8_t *body, size_t len)
{
	struct jw	*jw;
	char		*why;

	(void)body;
	(void)len;
	xasprintf(&why, "ServiceId %s not found", r->tail);
	add_header(r, "X-Consul-Reason", "%s", why);
	jw = json_of(r);
	if (wants_text(r))
		jw_str(jw, why);
	else {
		jw_obj(jw);
		put(jw, "AggregatedStatus", HEALTH_CRITICAL);
		jw_key(jw, "Service");
		jw_null(jw);
		jw_key(jw, "Checks");
		jw_null(jw);
		jw_end_obj(jw);
	}
	free(why);
	reply_json_status(r, 404, jw);
}

/* It is not in the list: is there none, or may the client not read it? */
static void
ask_for_id(struct request *r)
{
	struct agent_id	q = { 0 };

	str_set(&q.id, r->tail);
	try_catalogd(r, "Agent.Service", &agent_id_schema, &q, no_such_id);
	schema_clear(&agent_id_schema, &q);
}

/* Replies with all instances of a name; the status is that of the worst. */
static void
by_name(struct request *r, struct local *l)
{
	struct agent_service	*s;
	struct jw		*jw = json_of(r);
	enum health		 worst = PASSING, h;
	size_t			 i, n = l->services->n;
	unsigned		 status;
	char			*why;

	jw_arr(jw);
	for (i = 0; i < n; i++) {
		s = &l->services->item[i].val;
		write_service(jw, l, s);
		h = health_of(l, str_or(s->id, ""));
		worst = h > worst ? h : worst;
	}
	jw_end_arr(jw);
	if (n == 0)
		xasprintf(&why, "ServiceName %s Not Found", r->tail);
	else
		why = xstrdup(healths[worst].text);
	status = n == 0 ? 404 : healths[worst].status;
	add_header(r, "X-Consul-Reason", "%s", why);
	if (wants_text(r)) {
		jw_free(jw);
		reply_word(r, status, why);
	} else
		reply_json_status(r, status, jw);
	free(why);
}

static void
got_health(struct request *r, const uint8_t *body, size_t len)
{
	struct agent_health	h;
	struct local		l = { &h.services, &h.checks, 0 };

	if (decoded(r, &agent_health_schema, body, len, &h) == -1)
		return;
	sort_checks(&l);
	if (strcmp(r->route->arg, "name") == 0)
		by_name(r, &l);
	else if (h.services.n > 0)
		by_id(r, &l, &h.services.item[0].val);
	else if (r->apid->http.acl)
		ask_for_id(r);
	else
		no_such_id(r, NULL, 0);
	schema_clear(&agent_health_schema, &h);
}

void
ep_agent_health(struct request *r)
{
	struct agent_health_request	q = { 0 };
	bool				named;

	named = strcmp(r->route->arg, "name") == 0;
	if (*r->tail == '\0') {
		reply_text(r, 500, "Bad request: Missing service%s",
		    named ? " Name" : "ID");
		return;
	}
	str_set(named ? &q.name : &q.id, r->tail);
	ask_catalogd(r, "Agent.Health", &agent_health_request_schema, &q,
	    got_health);
	schema_clear(&agent_health_request_schema, &q);
}
