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
#define CLIENT_OWNER_MAX 96	/* buffer size for client_owner() */

/* Gets the client's IP address.  Returns false on the Unix socket. */
bool client_addr(const struct request *, struct sockaddr_storage *);
/* Did the client connect over the Unix socket or from a loopback address? */
bool client_is_near(const struct request *);
/* Is it root or a user in acl.admins, connected over the Unix socket? */
bool client_is_admin(const struct request *);
/* Is it the user that apid runs as, connected in the same way? */
bool client_is_own_user(const struct request *);
/* Describes the client for a log message.  Returns buf. */
const char *client_text(const struct request *, char *buf, size_t);
/*
 * Names the client for a budget: its address or user, and a digest of the token
 * unless that is NULL.  Returns buf.
 */
const char *client_owner(const struct request *, const char *token,
    char buf[CLIENT_OWNER_MAX]);
/*
 * Logs a request that changes the agent or the cluster.  If the log has no room
 * for unverified callers, the line waits for client_log_end().
 */
void client_log_request(struct request *);
void client_log_end(const struct request *);
/* Logs a message and names the client. */
void client_log(const struct request *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Is the client discoctl or the web UI, which show an error to their user? */
bool client_shows_errors(const struct request *);
/* Sets only the token of r->asker.  The headers must have arrived. */
void client_read_token(struct request *);
/* Fills r->asker from the token, or from the user on the Unix socket. */
void client_identify(struct request *);
/* Replies 403 and returns true if this is a cross-site request (csrf.h). */
bool refuse_foreign_page(struct request *);

#endif
