/*
 * provider=aws: the running EC2 instances that have a tag.
 */
#include <string.h>

#include "common/base/util.h"
#include "discocloud/search.h"

#define REGION_CHARS	"abcdefghijklmnopqrstuvwxyz0123456789-"
#define ROLES_PATH	"/latest/meta-data/iam/security-credentials/"
#define STS_RESULT	"0.AssumeRoleWithWebIdentityResult.Credentials"

struct aws {
	struct search	*s;
	const char	*region;
	const char	*form;		/* of the first page */
	const char	*id, *secret, *session;
	const char	*metadata_header;
	bool		 metadata_opened;
};

static const char *
service_url(struct aws *a, enum endpoint e, const char *service)
{
	const char	*url = search_endpoint(a->s, e);

	if (url != NULL)
		return search_printf(a->s, "%s/", url);
	return search_printf(a->s, "https://%s.%s.amazonaws.com%s/", service,
	    a->region, strncmp(a->region, "cn-", 3) == 0 ? ".cn" : "");
}

/*
 * Returns a request for the metadata service.  It uses version 1 if it gets no
 * session token, as in a container that the token's hop limit does not reach.
 */
static struct request
metadata_request(struct aws *a, const char *what, const char *path)
{
	const char	*base = search_endpoint(a->s, ENDPOINT_AWS_METADATA);
	const char	*token;
	struct request	 rq = { .what = what, .method = "PUT", .brief = true,
	    .url = search_printf(a->s, "%s/latest/api/token", base),
	    .headers = { "X-aws-ec2-metadata-token-ttl-seconds: 300" } };

	if (!a->metadata_opened && (token = request_text(a->s, &rq)) != NULL)
		a->metadata_header = search_printf(a->s,
		    "X-aws-ec2-metadata-token: %s", search_secret(a->s, token));
	a->metadata_opened = true;
	return (struct request){ .what = what, .brief = true,
	    .url = search_printf(a->s, "%s%s", base, path),
	    .headers = { a->metadata_header } };
}

/* Returns the region in "arn:aws:ecs:REGION:...", or NULL. */
static const char *
task_region(struct aws *a, const char *base)
{
	struct request		 rq = { .what = "get the task's region",
	    .url = search_printf(a->s, "%s/task", base), .brief = true };
	const struct json	*task = request_tree(a->s, &rq, "TaskARN");
	const char		*p = tree_text(task, "TaskARN");
	int			 colons = 0;

	while (*p != '\0' && colons < 3)
		colons += *p++ == ':';
	return task == NULL ? NULL :
	    search_printf(a->s, "%.*s", (int)strcspn(p, ":"), p);
}

static const char *
instance_region(struct aws *a)
{
	struct request		 rq = metadata_request(a,
	    "get the default for the key region",
	    "/latest/dynamic/instance-identity/document");
	const struct json	*document = request_tree(a->s, &rq, "region");

	return document == NULL ? NULL : tree_text(document, "region");
}

static int
find_region(struct aws *a)
{
	const char	*task = search_env(a->s, "ECS_CONTAINER_METADATA_URI_V4");

	if ((a->region = search_key(a->s, "region")) == NULL)
		a->region = task != NULL ? task_region(a, task) :
		    instance_region(a);
	if (a->region == NULL)
		return -1;
	/* It becomes part of the name of the host that gets the credentials. */
	if (*a->region == '\0' ||
	    a->region[strspn(a->region, REGION_CHARS)] != '\0')
		return search_fail(a->s, "\"%s\" is not a region; set the key "
		    "region to a name such as eu-west-1", a->region);
	return 0;
}

static int
set_credentials(struct aws *a, const char *id, const char *secret,
    const char *session)
{
	if (str_empty(id) || str_empty(secret))
		return -1;
	a->id = search_secret(a->s, id);
	a->secret = search_secret(a->s, secret);
	a->session = search_secret(a->s, str_or(session, NULL));
	return 0;
}

/* Gets temporary credentials, which are at the path in the response. */
static int
fetch_credentials(struct aws *a, const struct request *rq, const char *path)
{
	const struct json	*tree = request_tree(a->s, rq, path);
	const struct json	*c = tree_at(tree, path);

	if (tree == NULL)
		return -1;
	if (set_credentials(a, tree_text(c, "AccessKeyId"),
	    tree_text(c, "SecretAccessKey"),
	    tree_text(c, rq->xml ? "SessionToken" : "Token")) == -1)
		return search_fail(a->s, "cannot %s: %s", rq->what,
		    str_or(tree_text(c, "Message"), "the response has no keys"));
	return 0;
}

/* Exchanges the token of a Kubernetes service account. */
static int
web_identity_credentials(struct aws *a, const char *file, const char *role)
{
	struct request	 rq = { .what = "assume the role", .xml = true,
	    .url = service_url(a, ENDPOINT_AWS_STS, "sts") };
	const char	*token = search_secret(a->s, search_file(a->s, file));

	if (token == NULL)
		return -1;
	rq.form = search_printf(a->s, "Action=AssumeRoleWithWebIdentity"
	    "&Version=2011-06-15&RoleArn=%s&RoleSessionName=%s"
	    "&WebIdentityToken=%s", search_escape(a->s, role),
	    search_escape(a->s, str_or(search_env(a->s, "AWS_ROLE_SESSION_NAME"),
	    "disco")), search_escape(a->s, token));
	return fetch_credentials(a, &rq, STS_RESULT);
}

static int
container_credentials(struct aws *a, const char *url)
{
	struct request	 rq = { .what = "get the container's credentials",
	    .url = url, .brief = true };
	const char	*file, *token;

	file = search_env(a->s, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
	token = search_env(a->s, "AWS_CONTAINER_AUTHORIZATION_TOKEN");
	if (file != NULL && (token = search_file(a->s, file)) == NULL)
		return -1;
	if (token != NULL)
		rq.headers[0] = search_printf(a->s, "Authorization: %s",
		    search_secret(a->s, token));
	return fetch_credentials(a, &rq, "");
}

static int
instance_credentials(struct aws *a)
{
	struct request	 rq = metadata_request(a,
	    "get credentials from the instance's role", ROLES_PATH);
	const char	*roles = request_text(a->s, &rq);

	if (roles == NULL)
		return -1;
	rq.url = search_printf(a->s, "%s%.*s", rq.url,
	    (int)strcspn(roles, "\r\n"), roles);
	return fetch_credentials(a, &rq, "");
}

/* The sources have the same order as in Amazon's libraries. */
static int
find_credentials(struct aws *a)
{
	struct search	*s = a->s;
	const char	*file = search_env(s, "AWS_WEB_IDENTITY_TOKEN_FILE");
	const char	*role = search_env(s, "AWS_ROLE_ARN"), *uri;

	if (set_credentials(a, search_key(s, "access_key_id"),
	    search_key(s, "secret_access_key"),
	    search_key(s, "session_token")) == 0 ||
	    set_credentials(a, search_env(s, "AWS_ACCESS_KEY_ID"),
	    search_env(s, "AWS_SECRET_ACCESS_KEY"),
	    search_env(s, "AWS_SESSION_TOKEN")) == 0)
		return 0;
	if (file != NULL && role != NULL)
		return web_identity_credentials(a, file, role);
	uri = search_env(s, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
	if (uri != NULL)
		return container_credentials(a, search_printf(s, "%s/%s",
		    search_endpoint(s, ENDPOINT_AWS_CONTAINER),
		    uri + (*uri == '/')));
	uri = search_env(s, "AWS_CONTAINER_CREDENTIALS_FULL_URI");
	return uri != NULL ? container_credentials(a, uri) :
	    instance_credentials(a);
}

static void
add_instance(struct search *s, const struct json *instance)
{
	const struct json	*interface, *item;
	const char		*type = str_or(search_key(s, "addr_type"), "");

	if (strcmp(type, "public_v6") != 0) {
		search_add(s, tree_text(instance, strcmp(type, "public_v4") == 0 ?
		    "ipAddress" : "privateIpAddress"), 0);
		return;
	}
	TREE_FOREACH(interface, instance, "networkInterfaceSet")
		TREE_FOREACH(item, interface, "ipv6AddressesSet")
			search_add(s, tree_text(item, "ipv6Address"), 0);
}

static int
on_page(struct search *s, const struct json *page, struct request *rq, void *arg)
{
	const struct aws	*a = arg;
	const struct json	*reservation, *instance;
	const char		*next = tree_text(page, "0.nextToken");

	TREE_FOREACH(reservation, page, "0.reservationSet")
		TREE_FOREACH(instance, reservation, "instancesSet")
			add_instance(s, instance);
	rq->form = search_printf(s, "%s&NextToken=%s", a->form,
	    search_escape(s, next));
	return *next != '\0';
}

int
aws_search(struct search *s)
{
	struct aws	 a = { .s = s };
	struct request	 rq = { .what = "list the instances", .xml = true };
	const char	*url = search_key(s, "endpoint");

	if (find_region(&a) == -1 || find_credentials(&a) == -1)
		return -1;
	rq.url = url != NULL ? url : service_url(&a, ENDPOINT_AWS_EC2, "ec2");
	/* It is a POST because libcurl 7.88 signs a URL's query wrongly. */
	rq.form = a.form = search_printf(s, "Action=DescribeInstances"
	    "&Version=2016-11-15&MaxResults=500"
	    "&Filter.1.Name=tag%%3A%s&Filter.1.Value.1=%s"
	    "&Filter.2.Name=instance-state-name&Filter.2.Value.1=running",
	    search_escape(s, search_key(s, "tag_key")),
	    search_escape(s, search_key(s, "tag_value")));
	rq.aws_scope = search_printf(s, "%s:ec2", a.region);
	rq.aws_id = a.id;
	rq.aws_secret = a.secret;
	if (a.session != NULL)
		rq.headers[0] = search_printf(s, "X-Amz-Security-Token: %s",
		    a.session);
	return request_pages(s, &rq, "DescribeInstancesResponse.reservationSet",
	    on_page, &a);
}
