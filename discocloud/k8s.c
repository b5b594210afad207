/*
 * provider=k8s: the ready Kubernetes pods that match the selectors.
 */
#include <bsd/stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discocloud/k8s_access.h"

#define PORT_ANNOTATION	"consul.hashicorp.com/auto-join-port"

static bool
is_ready(const struct json *pod)
{
	const struct json	*c;

	TREE_FOREACH(c, pod, "status.conditions")
		if (tree_is(c, "type", "Ready") && !tree_is(c, "status", "True"))
			return false;
	return tree_is(pod, "status.phase", "Running");
}

/* Returns the port that an annotation gives by name or number, or 0. */
static unsigned
find_port(const struct json *pod, const char *text, bool on_host)
{
	const struct json	*container, *port;
	const char		*number = text;

	TREE_FOREACH(container, pod, "spec.containers")
		TREE_FOREACH(port, container, "ports")
			if (number == text && tree_is(port, "name", text))
				number = tree_text(port, on_host ? "hostPort" :
				    "containerPort");
	return (unsigned)strtonum(number, 1, UINT16_MAX, NULL);
}

static void
add_pod(struct search *s, const struct json *pod)
{
	const char	*annotation;
	unsigned	 port = 0;
	bool		 on_host;

	on_host = strspn(str_or(search_key(s, "host_network"), ""), "tT1") > 0;
	annotation = json_text(tree_at(pod, "metadata.annotations"),
	    PORT_ANNOTATION);
	if (is_ready(pod) && (*annotation == '\0' ||
	    (port = find_port(pod, annotation, on_host)) != 0))
		search_add(s, tree_text(pod, on_host ? "status.hostIP" :
		    "status.podIP"), port);
}

static int
on_page(struct search *s, const struct json *page, struct request *rq, void *arg)
{
	const struct json	*pod;
	const char		*first = *(const char **)arg;
	const char		*next = tree_text(page, "metadata.continue");

	TREE_FOREACH(pod, page, "items")
		add_pod(s, pod);
	rq->url = search_printf(s, "%s&continue=%s", first,
	    search_escape(s, next));
	return *next != '\0';
}

int
k8s_search(struct search *s)
{
	struct request	 rq = { .what = "list the pods" };
	const char	*url;

	if (k8s_access(s, &rq) == -1)
		return -1;
	url = str_or(search_endpoint(s, ENDPOINT_K8S), rq.url);
	rq.url = url = search_printf(s, "%s/api/v1/namespaces/%s/pods"
	    "?limit=200&labelSelector=%s&fieldSelector=%s", search_base(s, url),
	    search_escape(s, str_or(search_key(s, "namespace"), "default")),
	    search_escape(s, str_or(search_key(s, "label_selector"), "")),
	    search_escape(s, str_or(search_key(s, "field_selector"), "")));
	return request_pages(s, &rq, "items", on_page, &url);
}
