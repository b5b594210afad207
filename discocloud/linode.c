/*
 * provider=linode: the Linode instances that have a tag.
 */
#include <bsd/stdlib.h>
#include <limits.h>
#include <string.h>

#include "common/base/util.h"
#include "discocloud/search.h"

/* The first one is the default. */
static const struct {
	const char	*name, *path;
} address_types[] = {
	{ "private_v4", "ipv4.private.0.address" },
	{ "public_v4", "ipv4.public.0.address" },
	{ "vpc_v4", "ipv4.vpc.0.address" },
	{ "public_v6", "ipv6.slaac.address" },
	{ "private_v6", "ipv6.link_local.address" }
};

static int
add_instance(struct search *s, struct request rq, const char *id)
{
	const struct json	*ips;
	const char		*type = str_or(search_key(s, "address_type"), "");
	size_t			 i = NELEM(address_types) - 1;

	while (i > 0 && strcmp(type, address_types[i].name) != 0)
		i--;
	rq.what = "list an instance's addresses";
	rq.url = search_printf(s, "%s/v4/linode/instances/%s/ips",
	    search_endpoint(s, ENDPOINT_LINODE), search_escape(s, id));
	if ((ips = request_tree(s, &rq, "ipv4")) == NULL)
		return -1;
	search_add(s, tree_text(ips, address_types[i].path), 0);
	return 0;
}

static void
set_page(struct search *s, struct request *rq, unsigned page)
{
	rq->url = search_printf(s, "%s/v4/linode/instances?page_size=500"
	    "&page=%u", search_endpoint(s, ENDPOINT_LINODE), page);
}

static int
on_page(struct search *s, const struct json *page, struct request *rq, void *arg)
{
	const struct json	*instance;
	const char		*region = search_key(s, "region");
	const char		*tag = search_key(s, "tag_name");
	unsigned		*number = arg;

	TREE_FOREACH(instance, page, "data")
		if ((region == NULL || tree_is(instance, "region", region)) &&
		    (tag == NULL || tree_has(instance, "tags", tag)) &&
		    add_instance(s, *rq, tree_text(instance, "id")) == -1)
			return -1;
	set_page(s, rq, ++*number);
	return *number <= strtonum(tree_text(page, "pages"), 0, INT_MAX, NULL);
}

int
linode_search(struct search *s)
{
	struct request	 rq = { .what = "list the instances",
			    .ca_file = search_env(s, "LINODE_CA") };
	const char	*token = str_or(search_key(s, "api_token"),
			    search_env(s, "LINODE_TOKEN"));
	unsigned	 number = 1;

	if (token == NULL)
		return search_fail(s, "there is no token; set the key "
		    "api_token, or LINODE_TOKEN");
	rq.headers[0] = search_bearer(s, token);
	set_page(s, &rq, number);
	return request_pages(s, &rq, "data", on_page, &number);
}
