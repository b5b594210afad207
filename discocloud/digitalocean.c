/*
 * provider=digitalocean: the private addresses of the droplets that have a tag.
 */
#include "discocloud/search.h"

static void
set_page(struct search *s, struct request *rq, unsigned page)
{
	const char	*tag = search_key(s, "tag_name");

	rq->url = search_printf(s, "%s/v2/droplets?per_page=200&page=%u%s%s",
	    search_endpoint(s, ENDPOINT_DIGITALOCEAN), page,
	    tag == NULL ? "" : "&tag_name=",
	    tag == NULL ? "" : search_escape(s, tag));
}

static int
on_page(struct search *s, const struct json *page, struct request *rq, void *arg)
{
	const struct json	*droplet, *network;
	const char		*region = search_key(s, "region");
	unsigned		*number = arg;

	TREE_FOREACH(droplet, page, "droplets") {
		if (region != NULL && !tree_is(droplet, "region.slug", region))
			continue;
		TREE_FOREACH(network, droplet, "networks.v4")
			if (tree_is(network, "type", "private"))
				search_add(s, tree_text(network, "ip_address"),
				    0);
	}
	set_page(s, rq, ++*number);
	return !tree_is(page, "links.pages.next", "");
}

int
digitalocean_search(struct search *s)
{
	struct request	rq = { .what = "list the droplets",
	    .headers = { search_bearer(s, search_key(s, "api_token")) } };
	unsigned	number = 1;

	set_page(s, &rq, number);
	return request_pages(s, &rq, "droplets", on_page, &number);
}
