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

/* Exchanges a service account's key for a token (RFC 7523). */
static const char *
key_file_bearer(struct search *s, const char *path)
{
	struct request		 rq = { .what = "get a token for the key file" };
	const struct json	*key;
	const char		*text, *claims, *signature;
	char			 err[128];

	if ((text = search_file(s, path)) == NULL)
		return NULL;
	key = search_keep(s, json_parse(text, strlen(text), err, sizeof(err)));
	rq.url = search_printf(s, "%s/token",
	    search_endpoint(s, ENDPOINT_GCE_TOKEN));
	claims = jwt_claims(s, tree_text(key, "client_email"), rq.url);
	if (!tree_is(key, "type", "service_account") || (signature = sign(s,
	    claims, tree_text(key, "private_key"))) == NULL) {
		(void)search_fail(s, "%s is not the JSON key of a service "
		    "account", path);
		return NULL;
	}
	rq.form = search_printf(s, "grant_type=%s&assertion=%s.%s",
	    search_escape(s, "urn:ietf:params:oauth:grant-type:jwt-bearer"),
	    claims, search_secret(s, signature));
	return request_bearer(s, &rq);
}

static const char *
find_bearer(struct search *s)
{
	struct request	 rq;
	const char	*file = str_or(search_key(s, "credentials_file"),
			    search_env(s, "GOOGLE_APPLICATION_CREDENTIALS"));

	if (file != NULL)
		return key_file_bearer(s, file);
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
		name = str_or(zone->key, "");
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

static int
list_instances(struct search *s, struct gce *g)
{
	struct request	 rq = metadata_request(s, "get the default for the key "
			    "project_name", "project/project-id");
	const char	*project = search_key(s, "project_name"), *bearer;

	if ((project == NULL && (project = request_text(s, &rq)) == NULL) ||
	    (bearer = find_bearer(s)) == NULL)
		return -1;
	g->url = search_printf(s, "%s/compute/v1/projects/%s/aggregated/"
	    "instances?returnPartialSuccess=true&fields=%s",
	    search_endpoint(s, ENDPOINT_GCE_API), search_escape(s, project),
	    search_escape(s, FIELDS));
	rq = (struct request){ .what = "list the instances", .url = g->url,
	    .headers = { bearer } };
	return request_pages(s, &rq, "", on_page, g);
}

int
gce_search(struct search *s)
{
	struct gce	 g = { 0 };
	const char	*pattern = search_key(s, "zone_pattern");
	char		*why = NULL;
	int		 rc;

	if (pattern != NULL && (g.zones = regex_new(search_printf(s,
	    "^zones/(?:%s)$", pattern), &why)) == NULL)
		rc = search_fail(s, "zone_pattern is invalid: %s", why);
	else
		rc = list_instances(s, &g);
	regex_free(g.zones);
	free(why);
	return rc;
}
