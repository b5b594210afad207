/*
 * Reads the engine's descriptions of containers and events.  Pure.  Every
 * function accepts any JSON, and results borrow from it.
 */
#ifndef DOCKD_INSPECT_H
#define DOCKD_INSPECT_H

#include "common/codec/json.h"

#define INSPECT_SIGNALS	64	/* the numbers of signals are below this */

/* Everything that is known about a container.  Any member can be NULL. */
struct inspection {
	const struct json	*container;
	/* The container whose network it uses, which is usually itself. */
	const struct json	*owner;
	const struct json	*networks;	/* all that the engine has */
	bool			 podman;
	/* This host can connect to the containers on the engine's bridges. */
	bool			 local_bridges;
};

enum inspect_protocol {
	INSPECT_TCP = 1, INSPECT_UDP = 2, INSPECT_SCTP = 4
};

/* A port of a container, with sets of enum inspect_protocol. */
struct inspect_port {
	uint16_t	 number;
	uint8_t		 exposed;	/* includes those published */
	uint8_t		 published;
};
struct inspect_ports { struct inspect_port *item; size_t n; bool set; };

/* The strings of an event are borrowed. */
struct inspect_event {
	const char	*id;		/* of the container */
	int64_t		 time_s;	/* since 1970; or 0 */
	unsigned	 signal;	/* that it was sent; or 0 */
	bool		 died, started;
};

/* Is it a version of the API, such as "1.41"? */
bool inspect_version_valid(const char *);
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

/* Returns false if the event cannot have changed a container. */
bool inspect_event(const struct json *, struct inspect_event *out);
/* Does the response to /info show an engine that uses this host's network? */
bool inspect_local_bridges(const struct json *info);
/* Returns the name of a container in the list of containers, or its ID. */
const char *inspect_listed_name(const struct json *entry);

const char *inspect_name(const struct json *container);
/* A paused container is not running. */
bool inspect_running(const struct json *container);
/* Returns why a container is not running, for the log. */
const char *inspect_why_stopped(const struct json *container);
/* Returns the number of the signal that tells it to stop, or 0. */
unsigned inspect_stop_signal(const struct json *container);
/* Returns its stop timeout in seconds, which is INT32_MAX if it has no end. */
int32_t inspect_stop_timeout(const struct json *container);
const char *inspect_network_mode(const struct json *container);
/* Returns the ID of the container whose network it shares, or NULL. */
const char *inspect_network_owner(const struct json *container);
/* A container loses a shared network for good when the owner stops. */
bool inspect_network_alive(const struct json *container,
    const struct json *owner);
/* Finds a member of NetworkSettings.Networks in the list of networks. */
const struct json *inspect_network(const struct json *networks,
    const struct json *attachment);
/*
 * Lists the ports of a container, which owner publishes for it.  The caller
 * frees out->item.
 */
void inspect_ports(const struct json *container, const struct json *owner,
    struct inspect_ports *out);
/* Returns the first binding of a published port, or NULL. */
const struct json *inspect_bindings(const struct json *container, uint16_t port,
    enum inspect_protocol);
/* Returns the host's port in a binding, or 0. */
uint16_t inspect_host_port(const struct json *binding);
const char *inspect_protocol_name(enum inspect_protocol);
/* Returns the status of its HEALTHCHECK as that of a check, or NULL. */
const char *inspect_health(const struct json *container, const char **output);

#endif
