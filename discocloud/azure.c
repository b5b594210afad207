/*
 * provider=azure: the network interfaces that have a tag, or those of a virtual
 * machine scale set.
 */
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "discocloud/search.h"

/* Returns a key's value, or else that of ARM_name or AZURE_name, or NULL. */
static const char *
setting(struct search *s, const char *key, const char *name)
{
	return str_or(search_key(s, key),
	    str_or(search_env(s, search_printf(s, "ARM_%s", name)),
	    search_env(s, search_printf(s, "AZURE_%s", name))));
}

/* Logs in as an application.  The proof is the end of the form. */
static const char *
application_bearer(struct search *s, const char *api, const char *tenant,
    const char *client, const char *proof)
{
	struct request	rq = { .what = "get a token for the application" };

	rq.url = search_printf(s, "%s/%s/oauth2/v2.0/token",
	    search_endpoint(s, ENDPOINT_AZURE_LOGIN), search_escape(s, tenant));
	rq.form = search_printf(s, "grant_type=client_credentials&client_id=%s"
	    "&scope=%s%%2F.default&%s", search_escape(s, client),
	    search_escape(s, api), proof);
	return request_bearer(s, &rq);
}

static const char *
identity_bearer(struct search *s, const char *api, const char *client)
{
	struct request	rq = { .what = "get a token for the managed identity",
	    .headers = { "Metadata: true" } };

	rq.url = search_printf(s, "%s/metadata/identity/oauth2/token"
	    "?api-version=2018-02-01&resource=%s%%2F%s%s",
	    search_endpoint(s, ENDPOINT_AZURE_METADATA), search_escape(s, api),
	    client == NULL ? "" : "&client_id=",
	    search_escape(s, str_or(client, "")));
	return request_bearer(s, &rq);
}

/* Logs in with a secret, a workload identity or the managed identity. */
static const char *
login(struct search *s, const char *api, const char *tenant, const char *client,
    const char *secret)
{
	const char	*file = search_env(s, "AZURE_FEDERATED_TOKEN_FILE");
	const char	*field = "client_secret";

	if (tenant == NULL || client == NULL || (secret == NULL && file == NULL))
		return identity_bearer(s, api, client);
	if (secret == NULL) {
		if ((secret = search_file(s, file)) == NULL)
			return NULL;
		field = "client_assertion_type=urn%3Aietf%3Aparams%3Aoauth%3A"
		    "client-assertion-type%3Ajwt-bearer&client_assertion";
	}
	return application_bearer(s, api, tenant, client, search_printf(s,
	    "%s=%s", field, search_escape(s, search_secret(s, secret))));
}

/* Returns true if both are missing, or have the same text. */
static bool
is_same(const char *a, const char *b)
{
	return strcmp(str_or(a, ""), str_or(b, "")) == 0;
}

/*
 * Consul ignores the keys and the ARM variables unless they name a tenant, a
 * client and a secret.  So if Azure refuses what they select without that, the
 * AZURE variables alone get a try.
 */
static const char *
find_bearer(struct search *s, const char *api)
{
	const char	*tenant = setting(s, "tenant_id", "TENANT_ID");
	const char	*client = setting(s, "client_id", "CLIENT_ID");
	const char	*secret = setting(s, "secret_access_key",
			    "CLIENT_SECRET");
	const char	*env_tenant = search_env(s, "AZURE_TENANT_ID");
	const char	*env_client = search_env(s, "AZURE_CLIENT_ID");
	const char	*env_secret = search_env(s, "AZURE_CLIENT_SECRET");
	const char	*bearer = login(s, api, tenant, client, secret);

	if (bearer != NULL || (s->status != 400 && s->status != 401) ||
	    (tenant != NULL && client != NULL &&
	    !is_same(secret, env_secret)) ||
	    (is_same(tenant, env_tenant) && is_same(client, env_client)))
		return bearer;
	search_skip(s);
	return login(s, api, env_tenant, env_client, env_secret);
}

static int
on_page(struct search *s, const struct json *page, struct request *rq, void *arg)
{
	const struct json	*interface, *c;
	const char		*api = *(const char **)arg;
	const char		*next = tree_text(page, "nextLink"), *path;
	const char		*tag = search_key(s, "tag_name");

	TREE_FOREACH(interface, page, "value") {
		if (tag != NULL && strcmp(json_text(tree_at(interface, "tags"),
		    tag), str_or(search_key(s, "tag_value"), "")) != 0)
			continue;
		TREE_FOREACH(c, interface, "properties.ipConfigurations")
			search_add(s, tree_text(c,
			    "properties.privateIPAddress"), 0);
	}
	if (*next == '\0')
		return 0;
	/* The token must go to no other host, whichever the link names. */
	if ((path = strcasestr(next, "/subscriptions/")) == NULL)
		return search_fail(s, "cannot %s: the link to the next page is "
		    "invalid", rq->what);
	rq->url = search_printf(s, "%s%s", api, path);
	return 1;
}

int
azure_search(struct search *s)
{
	struct request	 rq = { .what = "list the network interfaces" };
	const char	*api = search_endpoint(s, ENDPOINT_AZURE_API);
	const char	*id = setting(s, "subscription_id", "SUBSCRIPTION_ID");
	const char	*group = search_key(s, "resource_group");
	const char	*set = search_key(s, "vm_scale_set");

	if (id == NULL)
		return search_fail(s, "there is no subscription; set the key "
		    "subscription_id, or ARM_SUBSCRIPTION_ID");
	if ((rq.headers[0] = find_bearer(s, api)) == NULL)
		return -1;
	rq.url = search_printf(s, "%s/subscriptions/%s", api,
	    search_escape(s, id));
	if (group != NULL)
		rq.url = search_printf(s, "%s/resourceGroups/%s", rq.url,
		    search_escape(s, group));
	if (group != NULL && set != NULL)
		rq.url = search_printf(s, "%s/providers/Microsoft.Compute/"
		    "virtualMachineScaleSets/%s/networkInterfaces"
		    "?api-version=2018-10-01", rq.url, search_escape(s, set));
	else
		rq.url = search_printf(s, "%s/providers/Microsoft.Network/"
		    "networkInterfaces?api-version=2023-09-01", rq.url);
	return request_pages(s, &rq, "value", on_page, &api);
}
