/*
 * One connection of a probe: dialled, with TLS if asked for, then bytes both
 * ways.  What they mean is the probe's.
 */
#ifndef CHECKD_CONN_H
#define CHECKD_CONN_H

#include "common/base/buf.h"
#include "checkd/dial.h"
#include "checkd/poller.h"
#include "checkd/secure.h"

/* What all probes that use the network share. */
struct net {
	struct ev		*ev;
	struct resolver		*resolver;
	struct trust		*trust;
	struct poller		*poller;
	struct mesh_guard	*guard;
	struct limit		*slots;		/* set by checks_new() */
	struct nets		 allow;
	/* If set, it borrows each socket of a check, or gets -1 if refused. */
	void			(*dialed)(const struct msg_check *,
				    uint16_t port, int fd, bool at_once,
				    void *arg);
	void			*dialed_arg;
	/*
	 * The checks come from the catalog.  They must not reach this host, and
	 * their output must not quote the target.
	 */
	bool			 external;
};

/* None comes from within conn_start(); conn_free() may be called in all. */
struct conn_ops {
	/* Connected, and TLS agreed upon. */
	void	(*up)(void *arg);
	void	(*data)(const uint8_t *, size_t, void *arg);
	/* The end: error is NULL when the peer closed. */
	void	(*down)(const char *error, void *arg);
};

struct conn;

/*
 * The options apply if the target has TLS.  Both are copied.  The check is as
 * for dial_start().
 */
struct conn *conn_start(struct net *, const struct msg_check *,
    const struct target *, const struct secure_options *,
    const struct conn_ops *, void *arg);
void conn_free(struct conn *);		/* NULL is fine; closes */
/* The send buffer.  up() and data() append to it, and it is sent afterwards. */
struct wbuf *conn_output(struct conn *);
/* Has the TCP connection been established? */
bool conn_connected(const struct conn *);
/* Has the TLS server selected HTTP/2, or refused every protocol on offer? */
bool conn_is_h2(const struct conn *);
bool conn_alpn_refused(const struct conn *);
/* Is it still being dialled?  Then text says so for who ran out of time. */
bool conn_dialling(const struct conn *, char *text, size_t len);

#endif
