/*
 * Reads the engine's descriptions of containers and events.  Pure.  Every
 * function accepts any JSON, and results borrow from it.
 */
#ifndef DOCKD_INSPECT_H
#define DOCKD_INSPECT_H

#include "common/codec/json.h"

/* A port of a container, and where it is published. */
struct inspect_port {
	const char	*host_ip;	/* NULL: on every address */
	uint16_t	 number;
	uint16_t	 host_port;	/* 0: it is not published */
	bool		 not_tcp;	/* it is for UDP or SCTP only */
};
struct inspect_ports { struct inspect_port *item; size_t n; bool set; };

/* Is it an ID or name that is safe as one segment of a URL's path? */
bool inspect_id_valid(const char *);
/* Parses a decimal port.  Returns 0 if it is invalid.  end may be NULL. */
uint16_t inspect_port_number(const char *, const char **end);
/* Returns the member at a path such as "State.Health", or NULL. */
const struct json *inspect_get(const struct json *, const char *path);
/* The same for a string, which is "" if it is missing. */
const char *inspect_text(const struct json *, const char *path);
bool inspect_flag(const struct json *, const char *path);
/* The first element or member of the value at a path, or NULL. */
const struct json *inspect_first(const struct json *, const char *path);

/* Returns the ID of the container that an event may have changed, or NULL. */
const char *inspect_event(const struct json *);
bool inspect_event_died(const struct json *);

const char *inspect_name(const struct json *container);
/* A paused container is not running. */
bool inspect_running(const struct json *container);
/* Returns its IP address in a network, or in any if that is NULL; or NULL. */
const char *inspect_address(const struct json *container, const char *network);
/* The published and the exposed ports.  The caller frees out->item. */
void inspect_ports(const struct json *container, struct inspect_ports *out);
/* Returns the status of its HEALTHCHECK as that of a check, or NULL. */
const char *inspect_health(const struct json *container, const char **output);

#endif
