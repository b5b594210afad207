/*
 * The client of a request: its address, or its process on the Unix socket.
 */
#ifndef APID_HTTP_PEER_H
#define APID_HTTP_PEER_H

#include <sys/socket.h>

#include <stdbool.h>
#include <stddef.h>

#include "apid/http/request.h"

#define CLIENT_TEXT_MAX 64	/* buffer size for client_text() */

/* Gets the client's IP address.  Returns false on the Unix socket. */
bool client_addr(const struct request *, struct sockaddr_storage *);
/* Did the client connect over the Unix socket or from a loopback address? */
bool client_is_near(const struct request *);
/* Is it root or a user in acl.admins, connected over the Unix socket? */
bool client_is_admin(const struct request *);
/* Describes the client for a log message.  Returns buf. */
const char *client_text(const struct request *, char *buf, size_t);
/* Logs a message and names the client.  Remote clients are rate-limited. */
void client_log(const struct request *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Fills r->asker from the token, or from the user on the Unix socket. */
void client_identify(struct request *);
/* Replies 403 and returns true if this is a cross-site request (csrf.h). */
bool refuse_foreign_page(struct request *);

#endif
