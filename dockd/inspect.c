/*
 * The engine's descriptions of containers and events; see inspect.h.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <stdlib.h>

#include "common/base/util.h"
#include "common/schema/schema.h"
#include "common/types/names.h"
#include "dockd/inspect.h"

#define ID_MAX		255
#define PORTS_MAX	1024	/* a range can publish thousands */

bool
inspect_id_valid(const char *id)
{
	if (id == NULL || !isalnum((unsigned char)*id) || strlen(id) > ID_MAX)
		return false;
	for (; *id != '\0'; id++)
		if (!isalnum((unsigned char)*id) && strchr("_.-", *id) == NULL)
			return false;
	return true;
}

uint16_t
inspect_port_number(const char *text, const char **end)
{
	size_t		 n = strspn(text, "0123456789");
	unsigned long	 port = n > 0 ? strtoul(text, NULL, 10) : 0;

	if (end != NULL)
		*end = text + n;
	else if (text[n] != '\0')
		return 0;
	return port <= UINT16_MAX ? (uint16_t)port : 0;
}

const struct json *
inspect_get(const struct json *j, const char *path)
{
	size_t	 n;

	for (; j != NULL && *path != '\0'; path += n + (path[n] == '.')) {
		n = strcspn(path, ".");
		j = j->type == JSON_OBJECT ? j->child : NULL;
		while (j != NULL &&
		    (strncmp(j->key, path, n) != 0 || j->key[n] != '\0'))
			j = j->next;
	}
	return j;
}

const char *
inspect_text(const struct json *j, const char *path)
{
	j = inspect_get(j, path);
	return j != NULL && j->type == JSON_STRING ? j->str : "";
}

bool
inspect_flag(const struct json *j, const char *path)
{
	j = inspect_get(j, path);
	return j != NULL && j->type == JSON_BOOL && j->truth;
}

const struct json *
inspect_first(const struct json *j, const char *path)
{
	j = inspect_get(j, path);
	return j != NULL ? j->child : NULL;
}

const char *
inspect_event(const struct json *event)
{
	/* Docker's and Podman's.  Some have details after the word. */
	static const char *const actions[] = {
		"checkpoint", "cleanup", "destroy", "die", "health_status",
		"pause", "remove", "rename", "restart", "restore", "start",
		"stop", "unpause"
	};
	const char	*action = inspect_text(event, "Action");
	const char	*id = inspect_text(event, "Actor.ID");

	for (size_t i = 0; i < NELEM(actions); i++)
		if (strncmp(action, actions[i], strlen(actions[i])) == 0)
			return inspect_id_valid(id) ? id : NULL;
	return NULL;
}

bool
inspect_event_died(const struct json *event)
{
	return strcmp(inspect_text(event, "Action"), "die") == 0;
}

const char *
inspect_name(const struct json *container)
{
	const char	*name = inspect_text(container, "Name");

	return name + (*name == '/');
}

bool
inspect_running(const struct json *container)
{
	return inspect_flag(container, "State.Running") &&
	    !inspect_flag(container, "State.Paused") &&
	    !inspect_flag(container, "State.Restarting");
}

static bool
is_specific_ip(const char *text)
{
	static const uint8_t	 any[16];
	uint8_t			 ip[16] = { 0 };

	return (inet_pton(AF_INET, text, ip) == 1 ||
	    inet_pton(AF_INET6, text, ip) == 1) &&
	    memcmp(ip, any, sizeof(ip)) != 0;
}

static const char *
address_in(const struct json *settings)
{
	const char	*ip = str_or(inspect_text(settings, "IPAddress"),
			    inspect_text(settings, "GlobalIPv6Address"));

	return is_specific_ip(ip) ? ip : NULL;
}

const char *
inspect_address(const struct json *container, const char *network)
{
	const struct json	*j;

	for (j = inspect_first(container, "NetworkSettings.Networks");
	    j != NULL; j = j->next)
		if (address_in(j) != NULL && (network == NULL ||
		    strcmp(str_or(j->key, ""), network) == 0))
			return address_in(j);
	return network != NULL ? NULL :
	    address_in(inspect_get(container, "NetworkSettings"));
}

/* The key is "80/tcp".  Of two protocols with one number, TCP counts. */
static void
add_port(struct inspect_ports *ports, const struct json *j)
{
	const char		*rest, *ip = inspect_text(j->child, "HostIp");
	struct inspect_port	 port = {
		.host_ip = is_specific_ip(ip) ? ip : NULL,
		.number = inspect_port_number(str_or(j->key, ""), &rest),
		.host_port = inspect_port_number(inspect_text(j->child,
		    "HostPort"), NULL)
	};
	size_t			 i = 0;

	if (port.number == 0)
		return;
	port.not_tcp = *rest != '\0' && strcmp(rest, "/tcp") != 0;
	while (i < ports->n && ports->item[i].number != port.number)
		i++;
	if (i == ports->n && ports->n < PORTS_MAX)
		*(struct inspect_port *)VEC_ADD(ports) = port;
	else if (i < ports->n && port.host_port != 0 &&
	    (ports->item[i].host_port == 0 || !port.not_tcp))
		ports->item[i] = port;
}

void
inspect_ports(const struct json *container, struct inspect_ports *out)
{
	static const char *const paths[] = {
		"NetworkSettings.Ports", "Config.ExposedPorts"
	};
	const struct json	*j;

	memset(out, 0, sizeof(*out));
	for (size_t i = 0; i < NELEM(paths); i++)
		for (j = inspect_first(container, paths[i]); j != NULL;
		    j = j->next)
			add_port(out, j);
}

const char *
inspect_health(const struct json *container, const char **output)
{
	const struct json	*health, *log;
	const char		*status;

	health = inspect_get(container, "State.Health");
	status = inspect_text(health, "Status");
	log = inspect_get(health, "Log");
	*output = str_or(inspect_text(log != NULL ? log->last : NULL, "Output"),
	    status);
	if (*status == '\0' || strcmp(status, "none") == 0)
		return NULL;
	return strcmp(status, "healthy") == 0 ? HEALTH_PASSING :
	    HEALTH_CRITICAL;
}
