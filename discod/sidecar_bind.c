/*
 * The listening sockets of sidecars; see sidecar_bind.h.
 */
#include <errno.h>
#include <netinet/in.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/net/acceptor.h"
#include "common/types/sidecar.h"
#include "discod/sidecar_bind.h"

/*
 * The address comes from a service's registration, so it gets nothing that an
 * ordinary user could not have.
 */
static int
bind_unprivileged(const char *text, const char **error)
{
	struct sockaddr_storage	 address;
	int			 fd = -1;

	if (addr_parse(text, 0, &address) == -1)
		*error = "it is not an IP address";
	else if (addr_port(&address) < IPPORT_RESERVED)
		*error = "a sidecar cannot use a port below 1024";
	else if ((fd = acceptor_bind(&address)) == -1)
		*error = strerror(errno);
	return fd;
}

void
sidecar_bind(struct ipc *link, const struct imsg *m)
{
	struct sidecar_socket	 request;
	struct wbuf		 w;
	const char		*error = NULL;
	int			 fd;

	if (!imsg_read(m, &sidecar_socket_schema, &request))
		return;
	fd = bind_unprivileged(str_or(request.address, ""), &error);
	str_set(&request.error, error);
	wb_init(&w, 0);
	schema_encode_lean(&sidecar_socket_schema, &request, &w);
	ipc_send(link, fd != -1 ? IMSG_BOUND : IMSG_BIND_FAILED, 0, w.p, w.len,
	    fd);
	wb_free(&w);
	schema_clear(&sidecar_socket_schema, &request);
}
