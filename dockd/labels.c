/*
 * The table of a container's settings; see labels.h.
 */
#include <stdlib.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/model/service_ports.h"
#include "common/schema/schema.h"
#include "dockd/inspect.h"
#include "dockd/labels.h"

#define OWN_PREFIX		"disco."
#define REGISTRATOR_PREFIX	"SERVICE_"
#define META_PREFIX		"meta."
#define LABELS_MAX		256
#define VALUE_MAX		4096

/* What follows the prefix and the optional port. */
static const struct {
	const char	*own, *registrator;
	enum label_key	 key;
} names[] = {
	{ "service", "NAME", LABEL_SERVICE },
	{ "ignore", "IGNORE", LABEL_IGNORE },
	{ "port", NULL, LABEL_PORT },
	{ "ports", NULL, LABEL_PORTS },
	{ "network", NULL, LABEL_NETWORK },
	{ "tags", "TAGS", LABEL_TAGS },
	{ "check.http", "CHECK_HTTP", LABEL_HTTP },
	{ "check.https", "CHECK_HTTPS", LABEL_HTTPS },
	{ "check.method", "CHECK_HTTP_METHOD", LABEL_METHOD },
	{ NULL, "CHECK_HTTPS_METHOD", LABEL_METHOD },
	{ "check.tcp", "CHECK_TCP", LABEL_TCP },
	{ "check.grpc", "CHECK_GRPC", LABEL_GRPC },
	{ "check.grpc_use_tls", "CHECK_GRPC_USE_TLS", LABEL_GRPC_TLS },
	{ "check.tls_skip_verify", "CHECK_TLS_SKIP_VERIFY", LABEL_SKIP_VERIFY },
	{ "check.ttl", "CHECK_TTL", LABEL_TTL },
	{ "check.interval", "CHECK_INTERVAL", LABEL_INTERVAL },
	{ "check.timeout", "CHECK_TIMEOUT", LABEL_TIMEOUT },
	{ "check.status", "CHECK_INITIAL_STATUS", LABEL_STATUS },
	{ NULL, "CHECK_SCRIPT", LABEL_COMMAND },
	{ NULL, "CHECK_CMD", LABEL_COMMAND },
	{ NULL, "CHECK_DEREGISTER_AFTER", LABEL_UNSUPPORTED },
	{ NULL, "ID", LABEL_UNSUPPORTED }
};

static const char *
skip(const char *s, const char *prefix)
{
	size_t	 n = strlen(prefix);

	return strncmp(s, prefix, n) == 0 ? s + n : NULL;
}

/* Sets the port and the key from the name.  False: the name is unknown. */
static bool
classify(struct label *l)
{
	const char	*rest, *end, *name;
	uint16_t	 port;

	rest = skip(l->name, l->registrator ? REGISTRATOR_PREFIX : OWN_PREFIX);
	port = inspect_port_number(rest, &end);
	if (port != 0 && *end == (l->registrator ? '_' : '.')) {
		l->port = port;
		rest = end + 1;
	}
	l->key = LABEL_META;
	if (!l->registrator && (l->meta_key = skip(rest, META_PREFIX)) != NULL)
		return true;
	l->meta_key = rest;
	for (size_t i = 0; i < NELEM(names); i++) {
		name = l->registrator ? names[i].registrator : names[i].own;
		l->key = names[i].key;
		if (name != NULL &&
		    (l->registrator ? strcasecmp : strcmp)(rest, name) == 0)
			return l->port == 0 ||
			    (l->key != LABEL_PORT && l->key != LABEL_PORTS);
	}
	l->key = LABEL_OTHER;
	return l->registrator;
}

static bool
is_optional(const struct label *l)
{
	return l->key == LABEL_OTHER || l->key == LABEL_UNSUPPORTED;
}

/* Counts the settings that are optional, or those that are not. */
static size_t
count(const struct labels *all, bool optional)
{
	size_t	 n = 0;

	for (size_t i = 0; i < all->n; i++)
		n += is_optional(&all->item[i]) == optional;
	return n;
}

/*
 * Takes the name.  Applications have SERVICE_* variables of their own, so an
 * unknown one is never an error.
 */
static char *
add(struct labels *all, struct label l)
{
	char	*why = NULL;

	if (!classify(&l))
		xasprintf(&why, "unknown label %.200s; see dockd(8)", l.name);
	else if (is_optional(&l)) {
		if (count(all, true) < LABELS_MAX) {
			*(struct label *)VEC_ADD(all) = l;
			return NULL;
		}
	} else if (strlen(l.value) > VALUE_MAX)
		xasprintf(&why, "%.200s is longer than %d bytes", l.name,
		    VALUE_MAX);
	else if (count(all, false) == LABELS_MAX)
		xasprintf(&why, "it has more than %d settings", LABELS_MAX);
	else {
		*(struct label *)VEC_ADD(all) = l;
		return NULL;
	}
	free(l.name);
	return why;
}

static char *
add_labels(struct labels *all, const struct json *container, bool registrator)
{
	const struct json	*j = inspect_first(container, "Config.Labels");
	char			*why = NULL;

	for (; j != NULL && why == NULL; j = j->next)
		if (j->key != NULL && skip(j->key, registrator ?
		    REGISTRATOR_PREFIX : OWN_PREFIX) != NULL)
			why = add(all, (struct label){ .name = xstrdup(j->key),
			    .value = inspect_text(j, ""),
			    .registrator = registrator });
	return why;
}

static char *
add_environment(struct labels *all, const struct json *container)
{
	const struct json	*j = inspect_first(container, "Config.Env");
	const char		*text, *equals;
	char			*why = NULL;

	for (; j != NULL && why == NULL; j = j->next) {
		text = inspect_text(j, "");
		if (skip(text, REGISTRATOR_PREFIX) != NULL &&
		    (equals = strchr(text, '=')) != NULL)
			why = add(all, (struct label){
			    .name = xstrndup(text, (size_t)(equals - text)),
			    .value = equals + 1, .registrator = true,
			    .variable = true });
	}
	return why;
}

char *
labels_read(const struct json *container, struct labels *all)
{
	char	*why;

	memset(all, 0, sizeof(*all));
	if ((why = add_labels(all, container, false)) != NULL ||
	    (why = add_labels(all, container, true)) != NULL)
		return why;
	return add_environment(all, container);
}

void
labels_clear(struct labels *all)
{
	for (size_t i = 0; i < all->n; i++)
		free(all->item[i].name);
	free(all->item);
	memset(all, 0, sizeof(*all));
}

bool
labels_have_name(const struct json *container)
{
	struct labels	 all;
	bool		 found = false;

	free(labels_read(container, &all));
	for (size_t i = 0; i < all.n; i++)
		found = found || all.item[i].key == LABEL_SERVICE;
	labels_clear(&all);
	return found;
}

static const struct label *
first(const struct labels *all, uint16_t port, enum label_key key)
{
	for (size_t i = 0; i < all->n; i++)
		if (all->item[i].port == port && all->item[i].key == key)
			return &all->item[i];
	return NULL;
}

/* An empty value unsets, so that a label can undo what an image has set. */
const struct label *
labels_exact(const struct labels *all, uint16_t port, enum label_key key)
{
	const struct label	*l = first(all, port, key);

	return l != NULL && *l->value != '\0' ? l : NULL;
}

/* With registrator, an empty value for a port also unsets the general one. */
const struct label *
labels_find(const struct labels *all, uint16_t port, enum label_key key)
{
	const struct label	*l = first(all, port, key);

	return labels_exact(all,
	    l != NULL && (*l->value != '\0' || l->registrator) ? port : 0, key);
}

const char *
labels_read_ports(const char *text, struct service_port_vec *ports)
{
	struct service_port	*p;
	size_t			 n;

	do {
		text += strspn(text, " ");
		n = strcspn(text, ":");
		p = VEC_ADD(ports);
		p->name = xstrndup(text, n);
		p->is_default = ports->n == 1;
		if (text[n] == ':')
			p->port = inspect_port_number(text + n + 1, &text);
		if (p->port == 0 || (*text != ',' && *text != '\0'))
			return "use a list such as http:80,metrics:9100";
	} while (*text++ == ',');
	return service_ports_fault(0, ports);
}
