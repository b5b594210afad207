/*
 * From what an agent knows of a name to what decides whether it is answered.
 * Pure: see diagnose.h.
 */
#include <arpa/nameser.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/addr.h"
#include "common/base/buf.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/entries/intention.h"
#include "common/model/sidecar_def.h"
#include "common/types/container.h"
#include "common/types/dns_name.h"
#include "common/types/errors.h"
#include "common/types/lease.h"
#include "common/types/names.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

#define LISTED_MAX	8	/* tags, datacenters, servers in a sentence */

#define CERT_OVER	": expired at "	/* of discod's lines */
#define MEMBER_ALIVE	1
#define MEMBER_LEFT	3
#define MEMBER_FAILED	4

static void verdict(struct why *, int status, const char *, ...)
    __attribute__((format(printf, 3, 4)));
static void hint(struct why *, const char *, ...)
    __attribute__((format(printf, 2, 3)));

static void
verdict(struct why *w, int status, const char *fmt, ...)
{
	va_list	ap;

	free(w->verdict);
	va_start(ap, fmt);
	xvasprintf(&w->verdict, fmt, ap);
	va_end(ap);
	w->status = status;
}

static void
hint(struct why *w, const char *fmt, ...)
{
	va_list	 ap;
	char	*text;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	strs_add(&w->hints, text);
	free(text);
}

void
why_lead(struct why *w, const char *text)
{
	char	**at, *copy;

	strs_add(&w->hints, text);
	copy = w->hints.item[w->hints.n - 1];
	at = &w->hints.item[w->leading++];
	memmove(at + 1, at, (w->hints.n - w->leading) * sizeof(*at));
	*at = copy;
}

static size_t
count(const struct json *list)
{
	const struct json	*j;
	size_t			 n = 0;

	for (j = first(list); j != NULL; j = j->next)
		n++;
	return n;
}

/* "a, b, c", of texts or of keys; the caller frees it. */
static char *
listed(const struct json *list)
{
	const struct json	*j;
	struct wbuf		 b;
	int			 n = 0;

	wb_init(&b, 0);
	for (j = first(list); j != NULL && n < LISTED_MAX; j = j->next, n++)
		wb_printf(&b, "%s%s", n > 0 ? ", " : "", j->key != NULL ?
		    j->key : str_or(j->str, "?"));
	if (j != NULL)
		wb_str(&b, ", ...");
	return wb_detach_str(&b);
}

static bool
result_is(const struct why_facts *f, const char *result)
{
	return strcmp(str_or(f->result, ""), result) == 0;
}

const struct json *
why_row(const struct json *list, const char *key, const char *value)
{
	const struct json	*j;

	for (j = first(list); j != NULL; j = j->next)
		if (strcasecmp(text_of(j, key), value) == 0)
			return j;
	return NULL;
}

bool
why_is_local(const struct why_facts *f)
{
	if (f->name->datacenter != NULL || f->name->kind == WHY_KEY)
		return false;
	if (f->name->kind == WHY_NODE)
		return strcasecmp(f->name->name, str_or(f->node, "")) == 0;
	return why_row(f->services, "Service", f->name->name) != NULL;
}

/* ---- access control ---- */

static void
hint_enable_dns(struct why *w)
{
	hint(w, "To allow DNS queries, run \"discoctl acl enable-dns\" on a "
	    "server. If this agent has a default token, add -id with its "
	    "accessor ID.");
}

/* Takes the ID of a service or check. */
static bool
is_of_container(const char *id)
{
	return strstr(id, CONTAINER_ID_PREFIX) == id ||
	    strstr(id, "service:" CONTAINER_ID_PREFIX) == id;
}

/* A sidecar with the default name uses the token of its service. */
static void
hint_service_token(const struct why_facts *f, struct why *w, const char *id)
{
	const char	*name = f->name->name;
	const int	 len = (int)(strlen(name) - (intention_is_sidecar(name) ?
			    strlen(SIDECAR_SUFFIX) : 0));

	if (is_of_container(id))
		hint(w, "Run \"discoctl acl token create -service-identity "
		    "%.*s\" on a server, and repeat the option for the services "
		    "of the other containers. Put the secret in "
		    "containers.token on %s, and run \"discoctl reload\".",
		    len, name, f->node);
	else
		hint(w, "Run \"discoctl acl service-token %.*s\" on a server, "
		    "and register the service with that token.", len, name);
}

/* Adds that hint if the servers rejected the token of a service. */
static void
hint_if_token_rejected(const struct why_facts *f, struct why *w,
    const struct json *unsynced)
{
	const char	*error = text_of(unsynced, "Why");

	if (strcmp(text_of(unsynced, "Kind"), "node") != 0 &&
	    (err_is_permission_denied(error) || err_is_acl_not_found(error)))
		hint_service_token(f, w, text_of(unsynced, "ID"));
}

/* The servers omit an instance unless the token may also read its node. */
bool
why_may_be_hidden(const struct why_facts *f)
{
	if (!f->acls)
		return false;
	if (f->name->kind != WHY_ANY && f->name->kind != WHY_SERVICE)
		return f->may_read == PERMISSION_DENIED;
	return f->may_read != PERMISSION_ALLOWED ||
	    f->may_read_nodes != PERMISSION_ALLOWED;
}

static void
report_bad_default_token(const struct why_facts *f, struct why *w, int status)
{
	const char	*node = str_or(f->node, "this agent");

	verdict(w, status, "%s does not resolve in DNS: the servers do not "
	    "recognize acl.tokens.default on %s%s (ACL not found)", f->asked,
	    node, f->main.status == 200 ? ", or acl.tokens.dns if that is set" :
	    "");
	hint(w, "That token has expired or been deleted. Replace it on %s with "
	    "\"discoctl acl set-agent-token default\", and in the "
	    "configuration if it is set there. If acl.tokens.dns is set, DNS "
	    "uses that token instead.", node);
}

static void
hint_dns_nodes(const struct why_facts *f, struct why *w)
{
	if (f->dns_may_read_here == PERMISSION_DENIED)
		hint(w, "The token of DNS lacks node:read on %s, and perhaps on "
		    "other nodes. DNS omits the instances on those.", f->node);
	else if (f->dns_may_read_leases == PERMISSION_DENIED)
		hint(w, "The token of DNS lacks node:read on " LEASE_NODE_PREFIX
		    "%s, so DNS omits any leases of the service.",
		    f->name->name);
}

/* The token sees nothing that resolves, but that proves nothing. */
static void
report_hidden(const struct why_facts *f, struct why *w, const char *what)
{
	const char	*name = f->name->name;
	char		*near;

	if (f->dns_may_read == PERMISSION_BAD_TOKEN) {
		report_bad_default_token(f, w, WHY_NOT_ANSWERED);
		return;
	}
	if (result_is(f, DNS_RESULT_ANSWERED))
		verdict(w, WHY_ANSWERED, "%s resolves in DNS on %s, but your "
		    "token is not allowed to see the details", f->asked,
		    f->node);
	else if (f->may_read == PERMISSION_DENIED)
		verdict(w, WHY_NOT_KNOWN, "%s: you are not allowed to see it: "
		    "your token needs %s:read on \"%s\"", f->asked, what, name);
	else if (w->n > 0 || json_get(f->known_services, name) != NULL)
		verdict(w, WHY_NOT_KNOWN, "%s: the service is registered, but "
		    "your token may not see all of its instances: it needs "
		    "node:read on their nodes", f->asked);
	else {
		near = why_near(f);
		verdict(w, WHY_NOT_KNOWN, "%s: your token sees nothing named "
		    "\"%s\", but it may not see all services and nodes%s",
		    f->asked, name, near);
		free(near);
	}
	if (w->status != WHY_ANSWERED)
		hint_dns_nodes(f, w);
	if (w->status != WHY_ANSWERED && f->dns_may_read == PERMISSION_DENIED)
		hint_enable_dns(w);
	hint(w, "For a full diagnosis, run this command as root on a server, "
	    "or give a token with more permissions.");
}

/* ---- servers ---- */

bool
why_no_servers(const struct why_answer *a)
{
	return a->status >= 500 && a->text != NULL &&
	    !err_is_no_dc_path(a->text);
}

static void
judge_datacenter(const struct why_facts *f, struct why *w)
{
	const char	*dc = f->name->datacenter;

	verdict(w, WHY_NOT_KNOWN, "%s: the current state is unknown because "
	    "the datacenter %s %s", f->asked, dc,
	    err_is_no_leader(f->main.text) ? "has no leader" :
	    "is unreachable");
	hint(w, "The servers of this datacenter respond. Their request to %s "
	    "failed with: %s", dc, f->main.text);
	hint(w, "Run \"discoctl members -wan\" on a server here, and "
	    "\"discoctl doctor\" on one in %s.", dc);
}

static void
report_token_abroad(const struct why_facts *f, struct why *w)
{
	const char	*dc = f->name->datacenter;

	verdict(w, WHY_NOT_KNOWN, "%s: the datacenter %s does not recognize "
	    "the token (ACL not found)", f->asked, dc);
	hint(w, "If the token works here, it is local, or %s does not get the "
	    "primary datacenter's tokens. Run \"discoctl doctor\" on a server "
	    "there.", dc);
}

/* The answer stands for the whole cluster, not for the name. */
static void
judge_servers(const struct why_facts *f, struct why *w)
{
	const struct json	*m;
	struct wbuf		 b;
	size_t			 n = 0, away = 0;
	bool			 leaderless, tls, replicas = false;

	leaderless = strstr(f->main.text, "leader") != NULL;
	tls = strstr(f->main.text, "TLS: ") != NULL;
	for (m = first(f->certificates); m != NULL; m = m->next)
		if (strstr(str_or(m->str, ""), CERT_OVER) != NULL) {
			hint(w, "%s", m->str);
			tls = true;
		}
	wb_init(&b, 0);
	for (m = first(f->members); m != NULL; m = m->next) {
		if (strcmp(text_of(json_get(m, "Tags"), "role"), "consul") != 0 ||
		    number_of(m, "Status") == MEMBER_LEFT)
			continue;
		/* A read replica is no part of a quorum. */
		if (leaderless &&
		    json_get(json_get(m, "Tags"), TAG_NONVOTER) != NULL) {
			replicas = true;
			continue;
		}
		n++;
		if (number_of(m, "Status") == MEMBER_ALIVE)
			continue;
		if (away++ < LISTED_MAX)
			wb_printf(&b, "%s%s (%s)", away > 1 ? ", " : "",
			    text_of(m, "Name"), text_of(m, "Addr"));
	}
	verdict(w, WHY_NOT_KNOWN, "%s: the current state is unknown because %s",
	    f->asked, leaderless ? "the cluster has no leader" :
	    "this agent cannot reach any server");
	if (away > 0)
		hint(w, "Servers down (%zu of %zu): %.*s.%s", away, n,
		    (int)b.len, (const char *)b.p, leaderless ?
		    " A quorum needs more than half of the servers." : "");
	else
		hint(w, "%s", f->main.text);
	wb_free(&b);
	if (replicas)
		hint(w, "Read replicas do not count toward the quorum.");
	if (away == 0 && err_is_no_servers(f->main.text))
		hint(w, "Check that %s has joined the cluster.",
		    str_or(f->node, "this node"));
	else if (!leaderless && !tls)
		hint(w,
		    "Check that %s can connect to port 8300 on the servers.",
		    str_or(f->node, "this node"));
}

/* Answers that end the question whatever it was about; false: there is one to
 * read. */
static bool
judge_answer(const struct why_facts *f, struct why *w, const char *right)
{
	const struct why_answer	*a = &f->main;
	char			*known;

	if (a->status == 200 || a->status == 404)
		return false;
	if (a->status == 403 && err_is_acl_not_found(a->text) &&
	    f->name->datacenter != NULL)
		report_token_abroad(f, w);
	else if (a->status == 403 && err_is_acl_not_found(a->text) &&
	    !f->token_given && f->name->kind != WHY_KEY)
		report_bad_default_token(f, w, WHY_NOT_KNOWN);
	else if (a->status == 403 && err_is_acl_not_found(a->text))
		verdict(w, WHY_NOT_KNOWN, "%s: the servers do not recognize "
		    "your token (ACL not found)", f->asked);
	else if (a->status == 403)
		verdict(w, WHY_NOT_KNOWN,
		    "%s: Permission denied: your token needs %s:read on \"%s\"",
		    f->asked, right, f->name->name);
	else if (why_no_servers(a) && f->home_works)
		judge_datacenter(f, w);
	else if (why_no_servers(a))
		judge_servers(f, w);
	else if (err_is_no_dc_path(a->text)) {
		known = listed(f->datacenters);
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: there is no "
		    "datacenter \"%s\" (known datacenters: %s)", f->asked,
		    str_or(f->name->datacenter, ""), known);
		free(known);
	} else
		verdict(w, WHY_NOT_KNOWN,
		    "%s: the agent returned HTTP status %ld: %s", f->asked,
		    a->status, str_or(a->text, ""));
	return true;
}

/* ---- services ---- */

static bool
has_tag(const struct json *service, const char *tag)
{
	const struct json	*t;

	for (t = first(json_get(service, "Tags")); t != NULL; t = t->next)
		if (strcasecmp(str_or(t->str, ""), tag) == 0)
			return true;
	return false;
}

/* Returns the first of the name's tags that the service lacks, or NULL. */
static const char *
missing_tag(const struct why_facts *f, const struct json *service)
{
	size_t	i;

	for (i = 0; i < f->name->tags.n; i++)
		if (!has_tag(service, f->name->tags.item[i]))
			return f->name->tags.item[i];
	return NULL;
}

static void
report_no_tags(const struct why_facts *f, struct why *w)
{
	const struct strs	*tags = &f->name->tags;
	struct wbuf		 b;
	size_t			 i;

	wb_init(&b, 0);
	for (i = 0; i < tags->n; i++)
		wb_printf(&b, "%s\"%s\"", i == 0 ? "" : " and ", tags->item[i]);
	verdict(w, WHY_NOT_ANSWERED,
	    "%s does not resolve: no instance of %s has the tag%s %.*s",
	    f->asked, f->name->name, tags->n == 1 ? "" : "s", (int)b.len,
	    (const char *)b.p);
	wb_free(&b);
}

/* Returns the object whose "Port" the name selects, or NULL. */
static const struct json *
selected_port(const struct why_facts *f, const struct json *service)
{
	return f->name->port == NULL ? service :
	    why_row(json_get(service, "Ports"), "Name", f->name->port);
}

static void
add_instance(const struct why_facts *f, struct why *w, const struct json *row)
{
	const struct json	*node = json_get(row, "Node");
	const struct json	*svc = json_get(row, "Service");
	const struct json	*port = selected_port(f, svc);
	const char		*missing = missing_tag(f, svc);
	struct why_item		*i;
	char			*tags;

	w->item = xreallocarray(w->item, w->n + 1, sizeof(*w->item));
	i = &w->item[w->n++];
	i->id = xstrdup(text_of(svc, "ID"));
	i->node = xstrdup(text_of(node, "Node"));
	xasprintf(&i->address, "%s:%lld", str_or(text_of(svc, "Address"),
	    text_of(node, "Address")),
	    number_of(port != NULL ? port : svc, "Port"));
	if (missing != NULL) {
		tags = listed(json_get(svc, "Tags"));
		xasprintf(&i->why,
		    "it does not have the tag \"%s\" (its tags: %s)",
		    missing, str_or(tags, "none"));
		free(tags);
		i->answered = false;
	} else if (port == NULL && f->name->port != NULL) {
		xasprintf(&i->why, "it has no port named \"%s\"",
		    f->name->port);
		i->answered = false;
	} else
		i->answered = why_failing(f, json_get(row, "Checks"),
		    WHY_ALL_CHECKS, &i->why) == 0;
}

static int
item_cmp(const void *a, const void *b)
{
	const struct why_item	*x = a, *y = b;
	int			 n;

	if (x->answered != y->answered)
		return x->answered ? 1 : -1;
	if (str_empty(x->why) != str_empty(y->why))
		return str_empty(x->why) ? 1 : -1;
	n = strcmp(x->node, y->node);
	return n != 0 ? n : strcmp(x->id, y->id);
}

/* This agent has it, and the servers do not. */
static void
judge_untold(const struct why_facts *f, struct why *w)
{
	const char		*name = f->name->name;
	const struct json	*u = why_row(f->untold, "Service", name);
	const char		*id = text_of(why_row(f->services, "Service",
				    name), "ID");
	struct wbuf		 since;

	/* Without its node none of its services is taken. */
	if (u == NULL)
		u = why_row(f->untold, "Kind", "node");
	if (u != NULL) {
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is "
		    "registered on %s, but the servers rejected the "
		    "registration", f->asked, f->node);
		wb_init(&since, 0);
		why_put_since(&since, text_of(u, "Since"));
		hint(w, "%s (%s \"%s\" on %s, unsynced%.*s)", text_of(u, "Why"),
		    text_of(u, "Kind"), text_of(u, "ID"), f->node,
		    (int)since.len, (const char *)since.p);
		wb_free(&since);
		hint_if_token_rejected(f, w, u);
		return;
	}
	if (why_may_be_hidden(f)) {
		report_hidden(f, w, "service");
		return;
	}
	if (f->acls && f->may_register == PERMISSION_DENIED) {
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is "
		    "registered on %s, but its token is not allowed to add it "
		    "to the catalog", f->asked, f->node);
		hint(w, "Permission denied: the token used for the "
		    "registration (%s on %s) needs service:write on \"%s\".",
		    is_of_container(id) ? "containers.token" :
		    "by default acl.tokens.default", f->node, name);
		hint_service_token(f, w, id);
		return;
	}
	verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is registered on "
	    "%s, but has not been synced to the servers yet", f->asked,
	    f->node);
	hint(w, "Try again in a few seconds. If the problem persists, check "
	    "the log on %s.", f->node);
}

/* The node and its own checks also concern each service on it. */
static bool
concerns(const struct why_facts *f, const struct json *unsynced)
{
	const char	*service = text_of(unsynced, "Service");

	if (f->name->kind == WHY_NODE || *service == '\0')
		return why_is_local(f);
	return strcasecmp(service, f->name->name) == 0;
}

/* Lists the changes that the servers rejected.  Returns true if there is one. */
static bool
hint_untold(const struct why_facts *f, struct why *w)
{
	const struct json	*u, *ending;
	size_t			 n = 0;
	char			*text;

	if (f->name->datacenter != NULL || f->main.status != 200)
		return false;
	for (u = first(f->untold); u != NULL; u = u->next) {
		if (!concerns(f, u) || ++n > LISTED_MAX)
			continue;
		ending = json_get(u, "Ending");
		xasprintf(&text, "The servers rejected %s %s \"%s\" on %s: %s",
		    ending != NULL && ending->truth ? "the deregistration of" :
		    "the latest change to", text_of(u, "Kind"),
		    text_of(u, "ID"), f->node, text_of(u, "Why"));
		/* An excluded instance decides more than this does. */
		if (w->n > 0 && !w->item[0].answered)
			strs_add(&w->hints, text);
		else
			why_lead(w, text);
		free(text);
	}
	if (n > LISTED_MAX)
		hint(w, "The servers rejected %zu more.", n - LISTED_MAX);
	if (f->name->kind != WHY_NODE)
		hint_if_token_rejected(f, w,
		    why_row(f->untold, "Service", f->name->name));
	return n > 0;
}

static void
judge_unknown(const struct why_facts *f, struct why *w, const char *what)
{
	char	*near;

	if (why_may_be_hidden(f)) {
		report_hidden(f, w, what);
		return;
	}
	if (f->elsewhere != NULL) {
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve in this "
		    "datacenter, but it is registered in %s", f->asked,
		    f->elsewhere);
		hint(w, "Use the name %s.%s.%s.%s", f->name->name, what,
		    f->elsewhere, f->domain);
		return;
	}
	if (f->name->kind == WHY_ANY)
		what = f->may_read_key == PERMISSION_DENIED ?
		    "service or node" : "service, node or key";
	near = why_near(f);
	verdict(w, WHY_NOT_ANSWERED,
	    "%s does not resolve: there is no %s named \"%s\"%s", f->asked,
	    what, f->name->name, near);
	free(near);
	w->unknown = true;
}

/* Points out the first instance that only its own host can reach. */
static void
hint_loopback(struct why *w, const struct json *rows)
{
	const struct json	*j, *svc;

	for (j = first(rows); j != NULL; j = j->next) {
		svc = json_get(j, "Service");
		if (!addr_names_loopback(text_of(svc, "Address")))
			continue;
		hint(w, "%s has the address %s, which other hosts cannot "
		    "reach.", text_of(svc, "ID"), text_of(svc, "Address"));
		return;
	}
}

/* Points out the first instance for which DNS has only a CNAME record. */
static void
hint_host_name(const struct why_facts *f, struct why *w,
    const struct json *rows)
{
	struct sockaddr_storage	 ip;
	const char		*address;

	if (f->recursors == NULL || count(f->recursors) > 0)
		return;
	for (const struct json *j = first(rows); j != NULL; j = j->next) {
		address = str_or(text_of(json_get(j, "Service"), "Address"),
		    text_of(json_get(j, "Node"), "Address"));
		if (addr_parse(address, 0, &ip) == 0 ||
		    !why_name_outside(address, f->domain))
			continue;
		hint(w, "DNS returns only a CNAME record for %s, because %s "
		    "has no recursors.", address, f->node);
		return;
	}
}

/* Some instances there are; which of them are answered? */
static void
judge_instances(const struct why_facts *f, struct why *w,
    const struct json *rows)
{
	const struct json	*j;
	size_t			 good = 0, tagged = 0;

	for (j = first(rows); j != NULL; j = j->next) {
		add_instance(f, w, j);
		good += w->item[w->n - 1].answered;
		tagged += missing_tag(f, json_get(j, "Service")) == NULL;
	}
	qsort(w->item, w->n, sizeof(*w->item), item_cmp);
	if (f->main.status != 200)
		return;
	for (j = first(rows); j != NULL; j = j->next)
		if (why_hint_not_run(f, w, json_get(j, "Node"),
		    json_get(j, "Checks")))
			break;
	hint_loopback(w, rows);
	hint_host_name(f, w, rows);
	if (!why_hint_shared(f, w, rows) && f->acls && !w->item[0].answered &&
	    strstr(w->item[0].node, LEASE_NODE_PREFIX) == w->item[0].node)
		hint(w, "If the process is running, \"discoctl doctor\" on a "
		    "server shows whether its renewals fail.");
	if (good == 0 && why_may_be_hidden(f) &&
	    !result_is(f, DNS_RESULT_EMPTY))
		report_hidden(f, w, "service");
	else if (tagged == 0)
		report_no_tags(f, w);
	else if (good == 0)
		verdict(w, WHY_NOT_ANSWERED, w->n == 1 ?
		    "%s does not resolve: its only instance is excluded" :
		    "%s does not resolve: all of its instances are excluded",
		    f->asked);
	else if (f->dns_may_read == PERMISSION_BAD_TOKEN)
		report_bad_default_token(f, w, WHY_NOT_ANSWERED);
	else if (f->acls && f->dns_may_read == PERMISSION_DENIED) {
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve in DNS: "
		    "acl.tokens.default on %s, or acl.tokens.dns if that is "
		    "set, is not allowed to read it",
		    f->asked, str_or(f->node, "this agent"));
		hint(w, "That token needs service:read on \"%s\" and node:read "
		    "on the service's nodes. HTTP queries with your own token "
		    "succeed.", f->name->name);
		hint_enable_dns(w);
	} else
		verdict(w, WHY_ANSWERED, "%s resolves to %zu of %zu instance%s",
		    f->asked, good, w->n, w->n == 1 ? "" : "s");
}

static void
judge_service(const struct why_facts *f, struct why *w)
{
	if (judge_answer(f, w, "service")) {
		if (why_no_servers(&f->main) && count(f->old.json) > 0) {
			hint(w, "The last known state follows, as agents "
			    "currently report it. DNS may continue to serve "
			    "it.");
			judge_instances(f, w, f->old.json);
		}
		return;
	}
	if (count(f->main.json) > 0) {
		judge_instances(f, w, f->main.json);
		(void)hint_untold(f, w);
	} else if (f->name->datacenter == NULL &&
	    why_row(f->services, "Service", f->name->name) != NULL &&
	    (f->may_read != PERMISSION_DENIED ||
	    why_row(f->untold, "Service", f->name->name) != NULL))
		judge_untold(f, w);
	else
		judge_unknown(f, w, "service");
}

/* ---- nodes ---- */

static void
report_no_address(const struct why_facts *f, struct why *w)
{
	const char	*node = text_of(f->node_row, "Node");
	size_t		 len = strlen(LEASE_NODE_PREFIX);

	verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: the node has no "
	    "address", f->asked);
	if (strncmp(node, LEASE_NODE_PREFIX, len) == 0)
		hint(w, "It only holds the leases of a service, which have "
		    "their own addresses. To check them, run: discoctl why %s",
		    node + len);
}

static void
hint_service_checks(const struct why_facts *f, struct why *w)
{
	char	*text;

	(void)why_failing(f, f->main.json, WHY_SERVICE_CHECKS, &text);
	if (*text != '\0')
		hint(w, "Among its services, %s", text);
	free(text);
}

static void
judge_node(const struct why_facts *f, struct why *w)
{
	const struct json	*m = why_row(f->members, "Name",
				    f->name->name);
	char			*why;
	bool			 rejected;

	if (judge_answer(f, w, "node"))
		return;
	if (count(f->main.json) == 0 && f->node_row == NULL) {
		if (m != NULL && number_of(m, "Status") == MEMBER_LEFT)
			verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: the "
			    "node has left the cluster", f->asked);
		else if (m != NULL && f->may_read != PERMISSION_DENIED)
			verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: the "
			    "node has joined the cluster, but is not in the "
			    "catalog yet", f->asked);
		else
			judge_unknown(f, w, "node");
		return;
	}
	if (f->node_row != NULL && *text_of(f->node_row, "Address") == '\0') {
		report_no_address(f, w);
		return;
	}
	rejected = hint_untold(f, w);
	hint_service_checks(f, w);
	(void)why_hint_not_run(f, w, f->node_row, f->main.json);
	if (why_failing(f, f->main.json, WHY_NODE_CHECKS, &why) > 0) {
		verdict(w, WHY_NOT_ANSWERED,
		    "%s: all services on this node are excluded: %s", f->asked,
		    why);
		hint(w, "The node's own name still resolves to %s.",
		    text_of(f->node_row, "Address"));
	} else if (f->dns_may_read == PERMISSION_BAD_TOKEN)
		report_bad_default_token(f, w, WHY_NOT_ANSWERED);
	else if (f->acls && f->dns_may_read == PERMISSION_DENIED) {
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve in DNS: "
		    "acl.tokens.default on %s, or acl.tokens.dns if that is "
		    "set, needs node:read on this node",
		    f->asked, str_or(f->node, "this agent"));
		hint_enable_dns(w);
	} else if (*why != '\0' || rejected)
		verdict(w, WHY_ANSWERED, "%s resolves to %s, but %s", f->asked,
		    text_of(f->node_row, "Address"),
		    str_or(why, "not all of its registrations are in effect"));
	else
		verdict(w, WHY_ANSWERED,
		    "%s resolves to %s, and the node is healthy", f->asked,
		    text_of(f->node_row, "Address"));
	free(why);
}

/* ---- keys ---- */

static void
judge_lock(const struct why_facts *f, struct why *w, const char *session)
{
	const char		*node = text_of(f->session, "Node");
	const char		*ttl = text_of(f->session, "TTL");
	const struct json	*m = why_row(f->members, "Name", node);
	char			 age[32];

	if (f->session == NULL)
		verdict(w, WHY_ANSWERED, "%s exists and is locked by session "
		    "%s, whose details cannot be read", f->asked, session);
	else
		verdict(w, WHY_ANSWERED,
		    "%s exists and is locked by %s with session \"%s\" (%s)",
		    f->asked, node, text_of(f->session, "Name"), session);
	if (f->lock_age_s > 0 && f->lock_age_s < INT64_MAX / NS_PER_S)
		hint(w, "The lock has been held for at least %s.",
		    dur_format(f->lock_age_s * NS_PER_S, age, sizeof(age)));
	if (m != NULL && number_of(m, "Status") == MEMBER_FAILED)
		hint(w, "%s has failed. The lock is released when the session "
		    "ends.", node);
	else if (*ttl != '\0' && strcmp(ttl, "0s") != 0)
		hint(w, "The session has a TTL of %s, and ends if its holder "
		    "stops renewing it.", ttl);
	else if (f->session != NULL)
		hint(w, "The session has no TTL, so it outlives a holder that "
		    "has crashed.");
	hint(w, "To release all locks of the session, stop its holder and send "
	    "PUT /v1/session/destroy/%s%s%s", session,
	    f->name->datacenter != NULL ? "?dc=" : "",
	    str_or(f->name->datacenter, ""));
}

static void
judge_key(const struct why_facts *f, struct why *w)
{
	const struct json	*row = first(f->main.json);
	const char		*session = text_of(row, "Session");

	if (judge_answer(f, w, "key"))
		return;
	if (row == NULL) {
		if (f->acls && f->may_read == PERMISSION_DENIED)
			judge_unknown(f, w, "key");
		else
			verdict(w, WHY_NOT_ANSWERED,
			    "%s: the key does not exist", f->asked);
		if (f->restorable)
			hint(w, "It was deleted, and its history has a "
			    "previous value. To restore that, run: discoctl "
			    "kv rollback %s", f->name->name);
		return;
	}
	if (*session == '\0') {
		verdict(w, WHY_ANSWERED, number_of(row, "LockIndex") > 0 ?
		    "%s exists and is not locked" :
		    "%s exists and has never been locked", f->asked);
		return;
	}
	judge_lock(f, w, session);
}

/* ---- the verdict of DNS ---- */

/* Names the registered service that is one of the labels, if there is one. */
static void
hint_unexplained(const struct why_facts *f, struct why *w)
{
	const struct json	*j;
	const char		*service = NULL, *at;

	for (j = first(f->known_services); j != NULL; j = j->next)
		if ((at = strcasestr(f->asked, j->key)) != NULL &&
		    at[strlen(j->key)] == '.' &&
		    at[strlen(j->key) + 1] != '\0' &&
		    (at == f->asked || at[-1] == '.' || at[-1] == '_'))
			service = j->key;
	hint(w, "This agent cannot explain DNS names, because it runs Consul "
	    "or disco before 0.5. For the reasons, give the name of the "
	    "service or node alone: discoctl why %s", str_or(service, "NAME"));
}

static void
judge_dns(const struct why_facts *f, struct why *w)
{
	if (judge_answer(f, w, "service"))
		return;
	if (result_is(f, DNS_RESULT_ANSWERED))
		verdict(w, WHY_ANSWERED, "%s resolves", f->asked);
	else if (result_is(f, DNS_RESULT_EMPTY))
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: DNS on %s "
		    "has no address for it", f->asked, f->node);
	else if (result_is(f, DNS_RESULT_FAILED))
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: DNS on %s "
		    "returns SERVFAIL for it", f->asked, f->node);
	else if (result_is(f, DNS_RESULT_DENIED))
		verdict(w, WHY_NOT_KNOWN, "%s: you are not allowed to see it: "
		    "your token cannot read that service or prepared query",
		    f->asked);
	else
		verdict(w, WHY_NOT_KNOWN, "%s: it is not known whether DNS on "
		    "%s has records for it", f->asked, f->node);
	if (f->unexplained)
		hint_unexplained(f, w);
}

static void
overrule_answered(const struct why_facts *f, struct why *w)
{
	verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is healthy in "
	    "the catalog, but DNS on %s %s", f->asked, f->node,
	    result_is(f, DNS_RESULT_FAILED) ? "returns SERVFAIL for it" :
	    "has no address for it");
	if (f->unexplained && strpbrk(f->name->name,
	    f->name->kind == WHY_NODE ? " " : ". ") != NULL)
		hint(w, "Consul and disco before 0.5 cannot serve a service "
		    "with a dot in its name, or any name with a space.");
	else if (f->acls)
		hint(w, "Check that the token of DNS may read the service and "
		    "its nodes.");
	w->unsettled = true;
}

static void
overrule_not_answered(const struct why_facts *f, struct why *w)
{
	if (w->n == 0 && why_may_be_hidden(f))
		report_hidden(f, w, "service");
	else if (w->n == 0 &&
	    why_row(f->services, "Service", f->name->name) != NULL)
		hint(w, "Meanwhile, DNS on %s answers for it from gossip. Other "
		    "agents may not.", f->node);
	else if (w->n == 0 || !w->item[w->n - 1].answered) {
		verdict(w, WHY_ANSWERED, "%s resolves in DNS on %s, although "
		    "the catalog shows you no healthy instance for it",
		    f->asked, f->node);
		w->unsettled = true;
	}
}

/* The catalog provides the reasons, but DNS has the last word. */
static void
confirm_with_dns(const struct why_facts *f, struct why *w)
{
	if (f->main.status != 200)
		return;
	if (!str_empty(f->problem) &&
	    (f->name->bare || w->status == WHY_ANSWERED)) {
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve in DNS: %s",
		    f->asked, f->problem);
		return;
	}
	if (!str_empty(f->problem))
		hint(w, "DNS tries no other meaning: %s.", f->problem);
	if (w->status == WHY_ANSWERED && (result_is(f, DNS_RESULT_EMPTY) ||
	    result_is(f, DNS_RESULT_FAILED)))
		overrule_answered(f, w);
	else if (w->status == WHY_NOT_ANSWERED &&
	    f->name->kind != WHY_NODE && result_is(f, DNS_RESULT_ANSWERED))
		overrule_not_answered(f, w);
}

/* ---- names of others ---- */

static void
judge_outside(const struct why_facts *f, struct why *w)
{
	char	*recursors;

	if (result_is(f, DNS_RESULT_ANSWERED) &&
	    (count(f->recursors) == 0 || f->dns != ns_r_noerror)) {
		verdict(w, WHY_ANSWERED, "%s resolves as %s.service.%s",
		    f->asked, f->asked, f->domain);
		hint(w, "DNS needs that full name. For its instances, run: "
		    "discoctl why %s.service.%s", f->asked, f->domain);
		return;
	}
	recursors = listed(f->recursors);
	if (count(f->recursors) == 0) {
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is "
		    "outside the domain %s and %s has no recursors", f->asked,
		    f->domain, f->node);
		hint(w, "To forward such queries, set \"recursors\" in the "
		    "agent's configuration.");
	} else if (f->dns == WHY_DNS_UNASKED) {
		verdict(w, WHY_NOT_KNOWN, "%s is outside the domain %s and %s "
		    "forwards it to its recursors (%s)", f->asked, f->domain,
		    f->node, recursors);
		hint(w, "Run this command on %s to query them.", f->node);
	} else if (f->dns == ns_r_noerror)
		verdict(w, WHY_ANSWERED,
		    "%s resolves through the recursors of %s (%s)", f->asked,
		    f->node, recursors);
	else if (f->dns == ns_r_nxdomain || f->dns == WHY_DNS_EMPTY)
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: the "
		    "recursors of %s (%s) report that %s", f->asked, f->node,
		    recursors, f->dns == WHY_DNS_EMPTY ? "it has no address" :
		    "the name does not exist");
	else if (f->dns == ns_r_refused)
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: %s refuses "
		    "recursive queries from this host", f->asked, f->node);
	else {
		verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: the "
		    "recursors of %s (%s) did not answer", f->asked, f->node,
		    recursors);
		hint(w, "Check that they are running and that %s can reach "
		    "them on port 53.", f->node);
	}
	if (count(f->recursors) == 0 || f->dns == ns_r_nxdomain)
		hint(w, "If you meant a service with a tag or with dots in its "
		    "name, run: discoctl why %s.service.%s", f->asked,
		    f->domain);
	free(recursors);
}

void
why_judge(const struct why_facts *f, struct why *w)
{
	memset(w, 0, sizeof(*w));
	switch (f->name->kind) {
	case WHY_NODE:
		judge_node(f, w);
		confirm_with_dns(f, w);
		break;
	case WHY_KEY:
		judge_key(f, w);
		break;
	case WHY_OUTSIDE:
		judge_outside(f, w);
		break;
	case WHY_DNS:
		judge_dns(f, w);
		break;
	case WHY_ANY:
	case WHY_SERVICE:
		judge_service(f, w);
		confirm_with_dns(f, w);
		break;
	}
}

void
why_clear(struct why *w)
{
	size_t	i;

	for (i = 0; i < w->n; i++) {
		free(w->item[i].id);
		free(w->item[i].node);
		free(w->item[i].address);
		free(w->item[i].why);
	}
	free(w->item);
	free(w->verdict);
	strs_clear(&w->hints);
	memset(w, 0, sizeof(*w));
}
