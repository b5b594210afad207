/*
 * Links to Consul's web UI have the form [_PARTITION/][~NAMESPACE/]DC/VIEW/REST.
 * Our views have the same names, but no tabs or forms with their own address.
 */
#include "apid/page_link.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/util.h"

static void
put_escaped(struct wbuf *w, const char *s, size_t n)
{
	char	*part = xstrndup(s, n);

	wb_escaped(w, part, "/");
	free(part);
}

/* Removes the first segment, and returns true, if it is that word. */
static bool
take(const char **path, const char *word)
{
	size_t	n = strcspn(*path, "/");

	if (n != strlen(word) || strncmp(*path, word, n) != 0)
		return false;
	*path += n + ((*path)[n] == '/');
	return true;
}

/* A name can contain slashes, so only the name of a tab ends it. */
static void
put_without_tab(struct wbuf *w, const char *name)
{
	static const char *const	 tabs[] = { "instances", "topology",
	    "intentions", "routing", "tags", "upstreams", "services",
	    "health-checks", "service-instances", "round-trip-time",
	    "lock-sessions", "metadata", "meta-data", "" };
	const char			*end, *next;
	bool				 found = false;

	for (end = name; !found && *(end += strcspn(end, "/")) != '\0';
	    end += !found) {
		next = end + 1;
		for (size_t i = 0; !found && i < NELEM(tabs); i++)
			found = take(&next, tabs[i]);
	}
	put_escaped(w, name, (size_t)(end - name));
}

/* KEY/edit is a key, and FOLDER/create the form for a new one. */
static void
put_key(struct wbuf *w, const char *path)
{
	const char	*slash = strrchr(path, '/');
	const char	*last = slash != NULL ? slash + 1 : path;
	size_t		 n = strlen(path);

	if (strcmp(last, "create") == 0)
		n = (size_t)(last - path);
	else if (slash != NULL && strcmp(last, "edit") == 0)
		n = (size_t)(slash - path);
	put_escaped(w, path, n);
}

/*
 * An intention is SOURCE:DESTINATION, each after the same number of qualifiers.
 * Returns false for other forms, such as an ID.
 */
static bool
put_intention_filter(struct wbuf *w, const char *id)
{
	const char	*source = id;
	size_t		 parts = 1;

	for (const char *s = id; *s != '\0'; s++)
		parts += *s == ':';
	if (parts % 2 != 0)
		return false;
	for (size_t i = 1; i < parts / 2; i++)
		source = strchr(source, ':') + 1;
	wb_str(w, "?filter=");
	put_escaped(w, source, strcspn(source, ":"));
	wb_str(w, "%20");
	id = strrchr(id, ':') + 1;
	put_escaped(w, id, strlen(id));
	return true;
}

/* Returns true if the address has a parameter. */
static bool
put_view(struct wbuf *w, const char *path)
{
	if (take(&path, "intentions")) {
		wb_str(w, "intentions");
		return put_intention_filter(w, path);
	}
	if (take(&path, "services") || take(&path, "routing-config")) {
		wb_str(w, *path != '\0' ? "services/" : "services");
		put_without_tab(w, path);
	} else if (take(&path, "nodes")) {
		wb_str(w, *path != '\0' ? "nodes/" : "nodes");
		put_without_tab(w, path);
	} else if (take(&path, "kv")) {
		wb_str(w, *path != '\0' ? "kv/" : "kv");
		put_key(w, path);
	} else
		put_escaped(w, path, strlen(path));
	return false;
}

char *
page_link_view(const char *path, const char *local_dc)
{
	const char	*view;
	struct wbuf	 w;
	bool		 has_param;

	while ((*path == '_' || *path == '~') && strchr(path, '/') != NULL)
		path = strchr(path, '/') + 1;
	if ((view = strchr(path, '/')) == NULL)
		return xstrdup("/");
	wb_init(&w, 0);
	wb_u8(&w, '/');
	has_param = put_view(&w, view + 1);
	if (!take(&path, local_dc)) {
		wb_str(&w, has_param ? "&dc=" : "?dc=");
		put_escaped(&w, path, (size_t)(view - path));
	}
	return wb_detach_str(&w);
}
