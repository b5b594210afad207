/*
 * provider=gce: the running Google Compute Engine instances that have a network
 * tag or a label.
 */
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/util.h"
#include "common/codec/regex.h"
#include "discocloud/search.h"

#define SCOPE		"https://www.googleapis.com/auth/compute.readonly"
#define GCLOUD_FILE	".config/gcloud/application_default_credentials.json"
#define JWT_HEADER	"{\"alg\":\"RS256\",\"typ\":\"JWT\"}"
#define JWT_LIFE_S	600
#define SIGNATURE_MAX	1024	/* bytes; enough for an RSA key of 8192 bits */
/* Without this selection, each instance comes with its start-up scripts. */
#define FIELDS		"nextPageToken,items/*/instances(status,tags/items," \
			"labels,networkInterfaces/networkIP)"

struct gce {
	const char	*url;		/* of the first page */
	struct regex	*zones;		/* NULL selects all */
};

static struct request
metadata_request(struct search *s, const char *what, const char *path)
{
	return (struct request){ .what = what, .brief = true,
	    .url = search_printf(s, "%s/computeMetadata/v1/%s",
	    search_endpoint(s, ENDPOINT_GCE_METADATA), path),
	    .headers = { "Metadata-Flavor: Google" } };
}

static const char *
base64url(struct search *s, const void *data, size_t len)
{
	const char	*result;
	char		*text = base64_text(data, len), *p;

	for (p = text; *p != '\0' && *p != '='; p++)
		if (*p == '+' || *p == '/')
			*p = *p == '+' ? '-' : '_';
	result = search_printf(s, "%.*s", (int)(p - text), text);
	free(text);
	return result;
}

/* Returns the RS256 signature, or NULL without setting an error. */
static const char *
sign(struct search *s, const char *text, const char *pem)
{
	BIO		*bio = BIO_new_mem_buf(pem, -1);
	EVP_MD_CTX	*ctx = EVP_MD_CTX_new();
	EVP_PKEY	*key = NULL;
	const char	*result = NULL;
	unsigned char	 signature[SIGNATURE_MAX];
	size_t		 len = sizeof(signature);
	char		 no_passphrase[] = "";

	if (bio != NULL)
		key = PEM_read_bio_PrivateKey(bio, NULL, NULL, no_passphrase);
	if (key != NULL && ctx != NULL && EVP_PKEY_is_a(key, "RSA") &&
	    EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
	    EVP_DigestSign(ctx, signature, &len, (const unsigned char *)text,
	    strlen(text)) == 1)
		result = base64url(s, signature, len);
	EVP_PKEY_free(key);
	EVP_MD_CTX_free(ctx);
	BIO_free(bio);
	return result;
}

/* Returns the part of a JWT that is signed. */
static const char *
jwt_claims(struct search *s, const char *account, const char *audience)
{
	struct jw	*w = jw_new(false);
	const char	*text;
	time_t		 now = time(NULL);
	size_t		 len;

	jw_obj(w);
	jw_key(w, "iss");
	jw_str(w, account);
	jw_key(w, "scope");
	jw_str(w, SCOPE);
	jw_key(w, "aud");
	jw_str(w, audience);
	jw_key(w, "iat");
	jw_int(w, now);
	jw_key(w, "exp");
	jw_int(w, now + JWT_LIFE_S);
	jw_end_obj(w);
	text = jw_text(w, &len);
	text = search_printf(s, "%s.%s",
	    base64url(s, JWT_HEADER, strlen(JWT_HEADER)),
	    base64url(s, text, len));
	jw_free(w);
	return text;
}

/* Returns the form for a service account's key (RFC 7523), or NULL. */
static const char *
account_form(struct search *s, const struct json *key, const char *url)
{
	const char	*claims, *signature;

	claims = jwt_claims(s, tree_text(key, "client_email"), url);
	signature = sign(s, claims, tree_text(key, "private_key"));
	if (signature == NULL)
		return NULL;
	return search_printf(s, "grant_type=%s&assertion=%s.%s",
	    search_escape(s, "urn:ietf:params:oauth:grant-type:jwt-bearer"),
	    claims, search_secret(s, signature));
}

/* Returns the form for the file that gcloud saves for a user. */
static const char *
user_form(struct search *s, const struct json *key)
{
	return search_printf(s, "grant_type=refresh_token&client_id=%s"
	    "&client_secret=%s&refresh_token=%s",
	    search_escape(s, tree_text(key, "client_id")),
	    search_escape(s, search_secret(s, tree_text(key, "client_secret"))),
	    search_escape(s, search_secret(s,
	    tree_text(key, "refresh_token"))));
}

/* Exchanges the text of a file with credentials for a token. */
static const char *
file_bearer(struct search *s, const char *path, const char *text)
{
	struct request		 rq = { .what = "get a token for the key file" };
	const struct json	*key;
	char			 err[128];

	key = search_keep(s, json_parse(text, strlen(text), err, sizeof(err)));
	rq.url = search_printf(s, "%s/token",
	    search_endpoint(s, ENDPOINT_GCE_TOKEN));
	if (search_override(s, ENDPOINT_GCE_TOKEN) == NULL)
		rq.url = str_or(tree_text(key, "token_uri"), rq.url);
	if (tree_is(key, "type", "service_account"))
		rq.form = account_form(s, key, rq.url);
	else if (tree_is(key, "type", "authorized_user"))
		rq.form = user_form(s, key);
	if (rq.form != NULL)
		return request_bearer(s, &rq);
	(void)search_fail(s, "%s is not the JSON key of a service account or "
	    "of a user%s", path, key == NULL ? ": it is not valid JSON" : "");
	return NULL;
}

static const char *
find_bearer(struct search *s)
{
	struct request	 rq;
	const char	*text, *bearer;
	const char	*path = str_or(search_key(s, "credentials_file"),
			    search_env(s, "GOOGLE_APPLICATION_CREDENTIALS"));

	if (path != NULL)
		return (text = search_file(s, path)) == NULL ? NULL :
		    file_bearer(s, path, text);
	if ((text = search_home_file(s, GCLOUD_FILE, &path)) != NULL) {
		if ((bearer = file_bearer(s, path, text)) != NULL)
			return bearer;
		search_skip(s);
	}
	rq = metadata_request(s, "get a token for the instance's service "
	    "account", "instance/service-accounts/default/token");
	return request_bearer(s, &rq);
}

static bool
instance_matches(const struct search *s, const struct json *instance)
{
	const char	*tag = search_key(s, "tag_value");
	const char	*label = search_key(s, "label_key");

	return tree_is(instance, "status", "RUNNING") &&
	    (tag == NULL || tree_has(instance, "tags.items", tag)) &&
	    (label == NULL || strcmp(json_text(tree_at(instance, "labels"),
	    label), str_or(search_key(s, "label_value"), "")) == 0);
}

static int
on_page(struct search *s, const struct json *page, struct request *rq, void *arg)
{
	const struct gce	*g = arg;
	const struct json	*zone, *instance;
	const char		*next = tree_text(page, "nextPageToken"), *name;

	TREE_FOREACH(zone, page, "items") {
		/* The key has the form "zones/NAME". */
		name = strrchr(str_or(zone->key, ""), '/');
		name = name == NULL ? "" : name + 1;
		if (g->zones != NULL &&
		    !regex_match(g->zones, name, strlen(name)))
			continue;
		TREE_FOREACH(instance, zone, "instances")
			if (instance_matches(s, instance))
				search_add(s, tree_text(instance,
				    "networkInterfaces.0.networkIP"), 0);
	}
	rq->url = search_printf(s, "%s&pageToken=%s", g->url,
	    search_escape(s, next));
	return *next != '\0';
}

/* Lists the instances.  Google filters them by this tag, unless it is NULL. */
static int
list_filtered(struct search *s, struct gce *g, const char *project,
    const char *bearer, const char *tag)
{
	struct request	 rq = { .what = "list the instances",
			    .headers = { bearer } };
	const char	*label = search_key(s, "label_key");
	const char	*filter = "(status=\"RUNNING\")";

	if (tag != NULL)
		filter = search_printf(s, "%s AND (tags.items:\"%s\")", filter,
		    tag);
	if (label != NULL && search_key(s, "label_value") != NULL)
		filter = search_printf(s, "%s AND (labels.%s=\"%s\")", filter,
		    label, search_key(s, "label_value"));
	rq.url = g->url = search_printf(s, "%s/compute/v1/projects/%s/"
	    "aggregated/instances?returnPartialSuccess=true&fields=%s"
	    "&filter=%s",
	    search_endpoint(s, ENDPOINT_GCE_API), search_escape(s, project),
	    search_escape(s, FIELDS), search_escape(s, filter));
	return request_pages(s, &rq, "", on_page, g);
}

static int
list_instances(struct search *s, struct gce *g)
{
	struct request	 rq = metadata_request(s, "get the default for the key "
			    "project_name", "project/project-id");
	const char	*project = search_key(s, "project_name"), *bearer;
	const char	*tag = search_key(s, "tag_value");

	if ((project == NULL && (project = request_text(s, &rq)) == NULL) ||
	    (bearer = find_bearer(s)) == NULL)
		return -1;
	if (list_filtered(s, g, project, bearer, tag) == 0)
		return 0;
	/* Google does not document filters on tags, and has refused them. */
	return tag == NULL || s->status != 400 ? -1 :
	    list_filtered(s, g, project, bearer, NULL);
}

/*
 * Consul sends the pattern in a filter.  There it may be quoted, and it must
 * match the whole name.
 */
static const char *
zone_regex(struct search *s, const char *pattern)
{
	int	n = (int)strlen(pattern);
	bool	quoted = n > 2 && strchr("\"'", *pattern) != NULL &&
		    pattern[n - 1] == *pattern;

	return search_printf(s, "^(?:%.*s)$", quoted ? n - 2 : n,
	    quoted ? pattern + 1 : pattern);
}

int
gce_search(struct search *s)
{
	struct gce	 g = { 0 };
	const char	*pattern = search_key(s, "zone_pattern");
	char		*why = NULL;
	int		 rc;

	if (pattern != NULL &&
	    (g.zones = regex_new(zone_regex(s, pattern), &why)) == NULL)
		rc = search_fail(s, "zone_pattern is invalid: %s", why);
	else
		rc = list_instances(s, &g);
	regex_free(g.zones);
	free(why);
	return rc;
}
