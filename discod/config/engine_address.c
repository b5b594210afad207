/*
 * The address of the container engine; see engine_address.h.
 */
#include <bsd/string.h>
#include <sys/un.h>

#include "common/base/addr.h"
#include "discod/config/engine_address.h"

#define DOCKER_PORT	2375

socklen_t
engine_address_parse(const char *text, struct sockaddr_storage *to)
{
	struct sockaddr_un	*local = (struct sockaddr_un *)to;
	char			 host[ADDR_TEXT_MAX];
	int			 port;

	memset(to, 0, sizeof(*to));
	if (strncmp(text, "unix:///", 8) == 0) {
		local->sun_family = AF_UNIX;
		return strlcpy(local->sun_path, text + 7,
		    sizeof(local->sun_path)) < sizeof(local->sun_path) ?
		    sizeof(*local) : 0;
	}
	if (strncmp(text, "tcp://", 6) != 0 ||
	    hostport_split(text + 6, host, sizeof(host), &port) == -1 ||
	    addr_parse(strcmp(host, "localhost") == 0 ? "127.0.0.1" : host,
	    port == -1 ? DOCKER_PORT : (uint16_t)port, to) == -1)
		return 0;
	return addr_len(to);
}
