/*
 * Diagnosis of registrations that have not reached the servers.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/buf.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/entries/intention.h"
#include "common/model/sidecar_def.h"
#include "common/types/container.h"
#include "common/types/errors.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/judge.h"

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
	char	*name = xstrdup(f->name->name);

	if (intention_is_sidecar(name))
		name[strlen(name) - strlen(SIDECAR_SUFFIX)] = '\0';
	if (is_of_container(id))
		why_hint(w, "Run \"discoctl acl token create -service-identity "
		    "%s\" on a server, and repeat the option for the "
		    "services of the other containers. Put the secret in "
		    "containers.token on %s, and run \"discoctl reload\".",
		    shell_word(name).text, f->node);
	else
		why_hint(w, "Run \"discoctl acl service-token %s\" on a "
		    "server, and register the service with that token.",
		    shell_operands(name, NULL).text);
	free(name);
}

static bool
is_deregistration(const struct json *unsynced)
{
	const struct json	*ending = json_get(unsynced, "Ending");

	return ending != NULL && ending->truth;
}

static bool
is_token_rejected(const struct json *unsynced)
{
	const char	*error = text_of(unsynced, "Why");

	return err_is_permission_denied(error) || err_is_acl_not_found(error);
}

/* Adds the remedy if the servers rejected the token of a service or check. */
static void
hint_if_token_rejected(const struct why_facts *f, struct why *w,
    const struct json *unsynced)
{
	if (strcmp(text_of(unsynced, "Kind"), "node") == 0 ||
	    !is_token_rejected(unsynced))
		return;
	if (is_deregistration(unsynced))
		why_hint(w, "The agent finishes the deregistration when its "
		    "own token may write its node. Run \"discoctl acl token "
		    "create -node-identity %s:DATACENTER\" on a server, and "
		    "then \"discoctl acl set-agent-token agent SECRET\" on %s.",
		    shell_word(f->node).text, f->node);
	else
		hint_service_token(f, w, text_of(unsynced, "ID"));
}

void
why_judge_unsynced(const struct why_facts *f, struct why *w)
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
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is "
		    "registered on %s, but the servers rejected the "
		    "registration", f->asked, f->node);
		wb_init(&since, 0);
		since_put(&since, since_parse(text_of(u, "Since")));
		why_hint(w, "%s (%s \"%s\" on %s, unsynced%.*s)",
		    text_of(u, "Why"), text_of(u, "Kind"), text_of(u, "ID"),
		    f->node, (int)since.len, (const char *)since.p);
		wb_free(&since);
		hint_if_token_rejected(f, w, u);
		return;
	}
	if (why_may_be_hidden(f)) {
		why_report_hidden(f, w, "service");
		return;
	}
	if (f->acls && f->may_register == PERMISSION_DENIED) {
		why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is "
		    "registered on %s, but its token is not allowed to add it "
		    "to the catalog", f->asked, f->node);
		why_hint(w, "Permission denied: the token used for the "
		    "registration (%s on %s) needs service:write on \"%s\".",
		    is_of_container(id) ? "containers.token" :
		    "by default acl.tokens.default", f->node, name);
		hint_service_token(f, w, id);
		return;
	}
	why_verdict(w, WHY_NOT_ANSWERED, "%s does not resolve: it is "
	    "registered on %s, but has not been synced to the servers yet",
	    f->asked, f->node);
	why_hint(w, "Try again in a few seconds. If the problem persists, "
	    "check the log on %s.", f->node);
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

bool
why_hint_unsynced(const struct why_facts *f, struct why *w)
{
	const struct json	*u, *change = NULL, *removal = NULL;
	size_t			 n = 0;
	char			*text;

	if (f->name->datacenter != NULL || f->main.status != 200)
		return false;
	for (u = first(f->untold); u != NULL; u = u->next) {
		if (!concerns(f, u))
			continue;
		if (is_deregistration(u) && removal == NULL)
			removal = u;
		if (!is_deregistration(u) && change == NULL &&
		    *text_of(u, "Service") != '\0')
			change = u;
		if (++n > LISTED_MAX)
			continue;
		xasprintf(&text, "The servers rejected %s %s \"%s\" on %s: %s",
		    is_deregistration(u) ? "the deregistration of" :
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
		why_hint(w, "The servers rejected %zu more.", n - LISTED_MAX);
	if (f->name->kind != WHY_NODE)
		hint_if_token_rejected(f, w, change);
	hint_if_token_rejected(f, w, removal);
	return n > 0;
}
