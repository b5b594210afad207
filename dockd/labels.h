/*
 * Reads a container's disco.* labels, and registrator's SERVICE_* labels and
 * environment variables, into one table of settings.  Pure.
 */
#ifndef DOCKD_LABELS_H
#define DOCKD_LABELS_H

#include "common/codec/json.h"

enum label_key {
	LABEL_SERVICE, LABEL_IGNORE, LABEL_PORT, LABEL_NETWORK, LABEL_TAGS,
	LABEL_META, LABEL_HTTP, LABEL_HTTPS, LABEL_METHOD, LABEL_TCP,
	LABEL_GRPC, LABEL_GRPC_TLS, LABEL_SKIP_VERIFY, LABEL_TTL,
	LABEL_INTERVAL, LABEL_TIMEOUT, LABEL_STATUS, LABEL_PORTS,
	LABEL_COMMAND,		/* registrator's checks that are refused */
	LABEL_UNSUPPORTED,	/* its settings that have no effect */
	LABEL_OTHER,		/* any other SERVICE_* */
	LABEL_KEYS
};

struct label {
	char		*name;		/* as written */
	const char	*value;		/* borrowed from the container */
	const char	*meta_key;	/* name without prefixes and port */
	enum label_key	 key;
	uint16_t	 port;		/* 0: it applies to every port */
	bool		 registrator;
	bool		 variable;	/* it is from the environment */
};

/* In order of precedence. */
struct labels { struct label *item; size_t n; bool set; };

/*
 * Returns NULL, or what is wrong, which the caller frees.  The caller clears
 * the table in both cases.
 */
char *labels_read(const struct json *container, struct labels *);
void labels_clear(struct labels *);
/* Does the container name a service? */
bool labels_have_name(const struct json *container);
/* Returns the setting for exactly that port, or NULL. */
const struct label *labels_exact(const struct labels *, uint16_t port,
    enum label_key);
/* Returns the setting for that port, or else the general one, or NULL. */
const struct label *labels_find(const struct labels *, uint16_t port,
    enum label_key);
/*
 * Parses "NAME:PORT,...", whose first port is the default.  Returns NULL if the
 * list is valid and not empty, or else a static reason.  The caller clears it.
 */
struct service_port_vec;
const char *labels_read_ports(const char *text, struct service_port_vec *);

#endif
