/*
 * provider=aws: the running EC2 instances that have a tag.
 */
#include <string.h>

#include "common/base/util.h"
#include "discocloud/aws.h"

#define REGION_CHARS	"abcdefghijklmnopqrstuvwxyz0123456789-"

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
	struct request		 rq;
	const struct json	*document;

	if (aws_metadata_request(a, "get the default for the key region",
	    "/latest/dynamic/instance-identity/document", &rq) == -1)
		return NULL;
	document = request_tree(a->s, &rq, "region");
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

static int
list_instances(struct aws *a)
{
	struct search	*s = a->s;
	struct request	 rq;

	rq = aws_request(a, "list the instances", ENDPOINT_AWS_EC2, "ec2");
	rq.url = str_or(search_key(s, "endpoint"), rq.url);
	/* It is a POST because libcurl 7.88 signs a URL's query wrongly. */
	rq.form = a->form = search_printf(s, "Action=DescribeInstances"
	    "&Version=2016-11-15&MaxResults=500"
	    "&Filter.1.Name=tag%%3A%s&Filter.1.Value.1=%s"
	    "&Filter.2.Name=instance-state-name&Filter.2.Value.1=running",
	    search_escape(s, search_key(s, "tag_key")),
	    search_escape(s, search_key(s, "tag_value")));
	aws_sign(a, &rq, "ec2");
	return request_pages(s, &rq, "DescribeInstancesResponse.reservationSet",
	    on_page, a);
}

/* A profile or a web identity may be meant for another program. */
static bool
shared_identity_is_refused(const struct aws *a)
{
	return a->shared_identity &&
	    (a->s->status == 400 || a->s->status == 401 || a->s->status == 403);
}

int
aws_search(struct search *s)
{
	struct aws	a = { .s = s };

	aws_read_files(&a);
	if (find_region(&a) == -1)
		return -1;
	if (aws_find_credentials(&a) == 0 && list_instances(&a) == 0)
		return 0;
	if (!shared_identity_is_refused(&a))
		return -1;
	search_skip(s);
	return aws_host_credentials(&a) == -1 ? -1 : list_instances(&a);
}
