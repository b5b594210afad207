/*
 * Streams for another datacenter.  Consul's clients send them to their own
 * servers.  The server repeats a blocking health query there with the client's
 * token, and turns the differences between the results into events.  The query
 * counts against the budget for blocking queries of the client's address.
 */
#ifndef CATALOGD_SERVER_STREAM_REMOTE_H
#define CATALOGD_SERVER_STREAM_REMOTE_H

struct server;
struct subscribe_request;
struct subscriber;

/*
 * Starts feeding the subscriber, whose request must be for one of Consul's
 * topics.  Both are borrowed until remote_free().  An error of a query ends the
 * subscriber with that error, and its client subscribes again.
 */
struct remote *remote_new(struct server *, struct subscriber *,
    const struct subscribe_request *);
/* Accepts NULL. */
void remote_free(struct remote *);

#endif
