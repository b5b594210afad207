/*
 * acl enable-dns and acl service-token: the two grants that every new cluster
 * with access control needs.  Both change nothing when they are run again.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/acl/acl.h"
#include "discoctl/acl/cmd.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/unchanged.h"

#define DNS_POLICY	"dns-lookup"
#define DNS_RULES	"node_prefix \"\" { policy = \"read\" }\n"	\
			"service_prefix \"\" { policy = \"read\" }\n"

/* ---- enable-dns ---- */

static int
create_dns_policy(struct ctl *c)
{
	struct acl_body	b;
	int		status;

	acl_body_init(&b, NULL);
	acl_body_str(&b, "Name", DNS_POLICY);
	acl_body_str(&b, "Description", "Look up nodes and services");
	acl_body_str(&b, "Rules", DNS_RULES);
	status = acl_body_send(c, &b, &acl_policy_kind, NULL,
	    "creating the policy \"" DNS_POLICY "\"", NULL);
	acl_body_clear(&b);
	return status;
}

/* A policy of the same name may grant more, so it is never attached blindly. */
static int
verify_dns_policy(struct ctl *c, const char *id)
{
	struct answer	policy;
	bool		same;

	if (acl_read(c, &acl_policy_kind, id, NULL,
	    "reading the policy \"" DNS_POLICY "\"", &policy) == -1)
		return 1;
	same = strcmp(text_of(policy.json, "Rules"), DNS_RULES) == 0;
	answer_free(&policy);
	if (!same)
		fprintf(stderr, installation_format(
		    "The policy \"" DNS_POLICY "\" exists with "
		    "other rules, so nothing was changed. Rename or delete it, "
		    "or attach it with \"discoctl acl token update\".\n"));
	return same ? 0 : 1;
}

/* Returns an exit status. */
static int
ensure_dns_policy(struct ctl *c)
{
	const struct json	*row;
	struct answer		 list;
	int			 status;

	if (request_target(c, "GET", "/v1/acl/policies", NULL,
	    "listing policies", &list) == -1)
		return 1;
	row = acl_row(list.json, "Name", DNS_POLICY);
	status = row == NULL ? create_dns_policy(c) :
	    verify_dns_policy(c, text_of(row, "ID"));
	answer_free(&list);
	return status;
}

/* Keeps the token's other grants.  Returns an exit status. */
static int
attach_dns_policy(struct ctl *c, const struct json *token, bool *changed)
{
	struct acl_grants	grants = { 0 };
	struct acl_body		b;
	int			status;

	if (acl_row(json_get(token, "Policies"), "Name", DNS_POLICY) != NULL)
		return 0;
	*changed = true;
	strs_add(&grants.policy_names, DNS_POLICY);
	acl_body_init(&b, token);
	acl_grants_put(&b, &grants, ACL_KEEP_ALL);
	status = acl_body_send(c, &b, &acl_token_kind,
	    text_of(token, "AccessorID"), "updating the token", NULL);
	acl_body_clear(&b);
	acl_grants_clear(&grants);
	return status;
}

int
acl_enable_dns(struct ctl *c, const char *given, bool *changed)
{
	struct answer	 token = { 0 };
	char		*id;
	int		 status = 1;

	if ((id = acl_id_given(c, &acl_token_kind, given, NULL)) == NULL)
		return 1;
	if (acl_read(c, &acl_token_kind, id, NULL, "reading the token",
	    &token) == 0 && ensure_dns_policy(c) == 0)
		status = attach_dns_policy(c, token.json, changed);
	if (status == 0)
		printf("DNS is enabled: the token \"%s\" may read all nodes "
		    "and services.\n", given);
	answer_free(&token);
	free(id);
	return status;
}

int
cmd_acl_enable_dns(struct ctl *c, int argc, char **argv)
{
	const char	*given = NULL;
	const struct opt opts[] = {
		{ "id", OPT_STR, &given, "<string>",
		  "Accessor ID of the token that the agents have as "
		  "acl.tokens.dns or acl.tokens.default, or a prefix of it. "
		  "Default: the anonymous token.", NULL },
		{ 0 }
	};
	int		 status;
	bool		 changed = false;

	if (!options_only(c, opts, argc, argv, &status))
		return status;
	status = acl_enable_dns(c, str_or(given, "anonymous"), &changed);
	if (status == 0 && !changed)
		puts(NOTHING_CHANGED);
	return status;
}

/* ---- service-token ---- */

static const struct json *
first_item(const struct json *token, const char *list)
{
	const struct json	*j = json_get(token, list);

	return j == NULL ? NULL : j->child;
}

/* Was the token created by this command, and not given more since then? */
static bool
is_service_token(const struct json *token, const char *service,
    const char *description)
{
	const struct json	*own = first_item(token, "ServiceIdentities");

	return strcmp(text_of(token, "Description"), description) == 0 &&
	    own != NULL && own->next == NULL &&
	    strcmp(text_of(own, "ServiceName"), service) == 0 &&
	    first_item(token, "Policies") == NULL &&
	    first_item(token, "Roles") == NULL &&
	    first_item(token, "NodeIdentities") == NULL &&
	    first_item(token, "TemplatedPolicies") == NULL &&
	    *text_of(token, "ExpirationTime") == '\0' &&
	    *text_of(token, "AuthMethod") == '\0';
}

static int
create_service_token(struct ctl *c, const char *service,
    const char *description, struct answer *token)
{
	struct jw	*jw = jw_new(false);
	int		 rc;

	jw_obj(jw);
	jw_key(jw, "Description");
	jw_str(jw, description);
	jw_key(jw, "ServiceIdentities");
	jw_arr(jw);
	jw_obj(jw);
	jw_key(jw, "ServiceName");
	jw_str(jw, service);
	jw_end_obj(jw);
	jw_end_arr(jw);
	jw_end_obj(jw);
	rc = request_target(c, "PUT", "/v1/acl/token", jw_text(jw, NULL),
	    "creating the token", token);
	jw_free(jw);
	return rc;
}

/* Reads the service's token, or creates it.  Prints an error and returns -1. */
static int
ensure_service_token(struct ctl *c, const char *service, struct answer *token)
{
	const struct json	*row;
	struct answer		 list;
	char			*description;
	int			 rc;

	if (request_target(c, "GET", "/v1/acl/tokens", NULL, "listing tokens",
	    &list) == -1)
		return -1;
	xasprintf(&description, "Service token for %s", service);
	row = list.json == NULL ? NULL : list.json->child;
	while (row != NULL && !is_service_token(row, service, description))
		row = row->next;
	if (row == NULL)
		rc = create_service_token(c, service, description, token);
	else
		rc = acl_read(c, &acl_token_kind, text_of(row, "AccessorID"),
		    NULL, "reading the token", token);
	free(description);
	answer_free(&list);
	return rc;
}

char *
acl_service_token(struct ctl *c, const char *service)
{
	struct answer	 token;
	char		*secret = NULL;

	if (ensure_service_token(c, service, &token) == -1)
		return NULL;
	if (strcmp(text_of(token.json, "SecretID"), "<hidden>") != 0)
		secret = xstrdup(text_of(token.json, "SecretID"));
	else
		fprintf(stderr, "The token exists, but reading its secret "
		    "requires acl:write\n");
	answer_free(&token);
	return secret;
}

int
cmd_acl_service_token(struct ctl *c, int argc, char **argv)
{
	char	*secret;
	int	 first, status;

	if ((first = options(c, NULL, argc, argv, &status)) == -1)
		return status;
	if (argc - first != 1 || *argv[first] == '\0') {
		fprintf(stderr, "Specify exactly one service name\n");
		return 1;
	}
	if ((secret = acl_service_token(c, argv[first])) == NULL)
		return 1;
	printf("%s\n", secret);
	free(secret);
	return 0;
}
