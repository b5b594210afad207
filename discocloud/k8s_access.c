/*
 * Kubeconfig files and service accounts.  See k8s_access.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discocloud/k8s_access.h"

/* Returns the member `kind` of the entry with this name in the list `kind`s. */
static const struct json *
find_named(struct search *s, const struct json *config, const char *kind,
    const char *name)
{
	const struct json	*entry;

	TREE_FOREACH(entry, config, search_printf(s, "%ss", kind))
		if (tree_is(entry, "name", name))
			return tree_at(entry, kind);
	return NULL;
}

/* These are the words of YAML 1.1, which kubectl follows. */
static bool
is_true(const struct json *parent, const char *key)
{
	static const char *const	words[] = {
		"true", "True", "TRUE", "yes", "Yes", "YES", "y", "Y", "on",
		"On", "ON"
	};

	for (size_t i = 0; i < NELEM(words); i++)
		if (tree_is(parent, key, words[i]))
			return true;
	return false;
}

/* Reads a file that a kubeconfig names, relative to its own directory. */
static const char *
read_relative(struct search *s, const char *config, const char *path)
{
	const char	*slash = strrchr(config, '/');

	if (*path != '/' && slash != NULL)
		path = search_printf(s, "%.*s/%s", (int)(slash - config), config,
		    path);
	return search_file(s, path);
}

/* Sets *pem from the member KEY-data or the file KEY, if there is either. */
static int
read_pem(struct search *s, const char *config, const struct json *parent,
    const char *key, const char **pem)
{
	const char	*data = tree_text(parent, search_printf(s, "%s-data", key));
	const char	*file = tree_text(parent, key);
	uint8_t		*bytes;
	int		 n;

	if (*data == '\0')
		return *file != '\0' &&
		    (*pem = read_relative(s, config, file)) == NULL ? -1 : 0;
	bytes = xmalloc(strlen(data) + 3);
	if ((n = base64_decode(data, bytes, strlen(data) + 3)) != -1)
		*pem = search_trim(s, (const char *)bytes, (size_t)n);
	free(bytes);
	return n != -1 ? 0 :
	    search_fail(s, "%s: %s-data is not valid base64", config, key);
}

static int
read_user(struct search *s, const char *path, const struct json *user,
    struct request *rq)
{
	const char	*token = tree_text(user, "token");
	const char	*file = tree_text(user, "tokenFile");

	if (read_pem(s, path, user, "client-certificate", &rq->cert) == -1 ||
	    read_pem(s, path, user, "client-key", &rq->key) == -1 ||
	    (*file != '\0' && (token = read_relative(s, path, file)) == NULL))
		return -1;
	if (*token != '\0')
		rq->headers[0] = search_bearer(s, token);
	else if (rq->cert == NULL && (tree_first(user, "exec") != NULL ||
	    tree_first(user, "auth-provider") != NULL))
		return search_fail(s, "%s: credential plugins are not "
		    "supported; use a token or a client certificate", path);
	return 0;
}

static int
from_kubeconfig(struct search *s, const char *path, const char *text,
    struct request *rq)
{
	const struct json	*config, *context, *cluster;
	char			 err[128] = "";

	config = search_keep(s, tree_from_yaml(text, strlen(text), err,
	    sizeof(err)));
	if (config == NULL)
		return search_fail(s, "%s: %s", path, err);
	context = find_named(s, config, "context",
	    tree_text(config, "current-context"));
	cluster = find_named(s, config, "cluster", tree_text(context, "cluster"));
	rq->url = tree_text(cluster, "server");
	if (*rq->url == '\0')
		return search_fail(s, "%s: current-context does not select a "
		    "cluster with a server", path);
	rq->server_name = str_or(tree_text(cluster, "tls-server-name"), NULL);
	rq->insecure = is_true(cluster, "insecure-skip-tls-verify");
	if (read_pem(s, path, cluster, "certificate-authority", &rq->ca) == -1)
		return -1;
	return read_user(s, path, find_named(s, config, "user",
	    tree_text(context, "user")), rq);
}

static int
from_pod(struct search *s, const char *host, struct request *rq)
{
	const char	*dir, *token;

	dir = str_or(search_env(s, CLOUD_ACCOUNT_VARIABLE), CLOUD_ACCOUNT_DIR);
	if ((token = search_file(s, search_printf(s, "%s/token", dir))) == NULL)
		return -1;
	rq->headers[0] = search_bearer(s, token);
	rq->ca_file = search_printf(s, "%s/ca.crt", dir);
	rq->url = search_printf(s, strchr(host, ':') != NULL ?
	    "https://[%s]:%s" : "https://%s:%s", host,
	    str_or(search_env(s, "KUBERNETES_SERVICE_PORT"), "443"));
	return 0;
}

int
k8s_access(struct search *s, struct request *rq)
{
	const char	*named = search_key(s, "kubeconfig");
	const char	*path = named, *text;
	const char	*host = search_env(s, "KUBERNETES_SERVICE_HOST");
	struct request	 blank = *rq;

	text = named != NULL ? search_file(s, named) :
	    search_home_file(s, ".kube/config", &path);
	if (text != NULL && from_kubeconfig(s, path, text, rq) == 0)
		return 0;
	if (named != NULL && (text != NULL || host == NULL))
		return -1;
	if (named != NULL || text != NULL)
		search_skip(s);
	*rq = blank;
	if (host != NULL)
		return from_pod(s, host, rq);
	return search_fail(s, "there are no credentials for Kubernetes; outside "
	    "a pod, set the key kubeconfig");
}
