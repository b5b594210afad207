/*
 * Diagnosis of a failed request: no servers, no leader or a bad token.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "common/types/msg.h"
#include "common/types/names.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/judge.h"

#define CERT_OVER	": expired at "	/* of discod's lines */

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

	why_verdict(w, WHY_NOT_KNOWN, "%s: the current state is unknown "
	    "because the datacenter %s %s", f->asked, dc,
	    err_is_no_leader(f->main.text) ? "has no leader" :
	    "is unreachable");
	why_hint(w, "The servers of this datacenter respond. Their request to "
	    "%s failed with: %s", dc, f->main.text);
	why_hint(w, "Run \"discoctl members -wan\" on a server here, and "
	    "\"discoctl doctor\" on one in %s.", dc);
}

static void
report_token_abroad(const struct why_facts *f, struct why *w)
{
	const char	*dc = f->name->datacenter;

	why_verdict(w, WHY_NOT_KNOWN, "%s: the datacenter %s does not "
	    "recognize the token (ACL not found)", f->asked, dc);
	why_hint(w, "If the token works here, it is local, or %s does not get "
	    "the primary datacenter's tokens. Run \"discoctl "
	    "doctor\" on a server there.", dc);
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
			why_hint(w, "%s", m->str);
			tls = true;
		}
	wb_init(&b, 0);
	for (m = first(f->members); m != NULL; m = m->next) {
		if (!str_equal(text_of(json_get(m, "Tags"), "role"),
		    "consul") || number_of(m, "Status") == MEMBER_LEFT)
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
	why_verdict(w, WHY_NOT_KNOWN, "%s: the current state is unknown "
	    "because %s", f->asked, leaderless ? "the cluster has no leader" :
	    "this agent cannot reach any server");
	if (away > 0)
		why_hint(w, "Servers down (%zu of %zu): %.*s.%s", away, n,
		    (int)b.len, (const char *)b.p, leaderless ?
		    " A quorum needs more than half of the servers." : "");
	else
		why_hint(w, "%s", f->main.text);
	wb_free(&b);
	if (replicas)
		why_hint(w, "Read replicas do not count toward the quorum.");
	if (away == 0 && err_is_no_servers(f->main.text))
		why_hint(w, "Check that %s has joined the cluster.",
		    str_or(f->node, "this node"));
	else if (!leaderless && !tls)
		why_hint(w,
		    "Check that %s can connect to port 8300 on the servers.",
		    str_or(f->node, "this node"));
}

bool
why_judge_answer(const struct why_facts *f, struct why *w, const char *right)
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
		why_report_bad_default_token(f, w, WHY_NOT_KNOWN);
	else if (a->status == 403 && err_is_acl_not_found(a->text))
		why_verdict(w, WHY_NOT_KNOWN, "%s: the servers do not "
		    "recognize your token (ACL not found)", f->asked);
	else if (a->status == 403)
		why_verdict(w, WHY_NOT_KNOWN,
		    "%s: Permission denied: your token needs %s:read on \"%s\"",
		    f->asked, right, f->name->name);
	else if (why_no_servers(a) && f->home_works)
		judge_datacenter(f, w);
	else if (why_no_servers(a))
		judge_servers(f, w);
	else if (err_is_no_dc_path(a->text)) {
		known = why_listed(f->datacenters);
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: there "
		    "is no datacenter \"%s\" (known datacenters: %s)", f->asked,
		    str_or(f->name->datacenter, ""), known);
		free(known);
	} else
		why_verdict(w, WHY_NOT_KNOWN,
		    "%s: the agent returned HTTP status %ld: %s", f->asked,
		    a->status, str_or(a->text, ""));
	return true;
}
