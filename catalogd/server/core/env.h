/*
 * The callbacks through which a server reaches the rest of catalogd: gossipd,
 * rpcd, the views and the agent.  The server links to none of them, so a unit
 * test can run a cluster in one process.
 */
#ifndef CATALOGD_SERVER_CORE_ENV_H
#define CATALOGD_SERVER_CORE_ENV_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/privsep/call.h"
#include "common/types/msg.h"

struct msg_call;
struct wbuf;

/* Every callback receives arg last.  Pointers are valid only during a call. */
struct server_env {
	/*
	 * Sends a Serf user event ("consul:new-leader").  Returns false if
	 * gossipd is down, in which case the event is not sent.
	 */
	bool	(*fire)(const char *name, const void *payload, size_t,
		    void *arg);
	/* Reports that the name of a service or node appeared or vanished. */
	void	(*name)(enum view_kind, const char *name, bool exists,
		    void *arg);
	/* Reports that any name may have changed; see server_names(). */
	void	(*names)(void *arg);
	/* Optional.  Reports that server_voters() may have a new result. */
	void	(*voters)(void *arg);
	/* Optional.  Reports that the permissions of tokens changed. */
	void	(*rights)(void *arg);
	/* Optional.  Reports that server_ca_certs() may have a new result. */
	void	(*roots)(void *arg);
	/*
	 * Optional.  Reports that the security table, the gossip key or the
	 * leader may have changed; see ca/secure_phase.h.
	 */
	void	(*phase)(void *arg);
	/*
	 * Optional.  Reports a change of a shared instance's check, or with NULL
	 * that the store has been replaced.
	 */
	void	(*shared_check)(const char *id, void *arg);
	/*
	 * Start and cancel a call to another server, another datacenter or this
	 * node's gossipd, like route_call_server() and route_cancel().
	 */
	void	*(*call)(const struct msg_call *, const uint8_t *body,
		    size_t len, uint64_t timeout_ms, call_fn *, void *fn_arg,
		    void *arg);
	void	(*call_cancel)(void *handle, void *arg);
	/*
	 * Returns true if the datacenter exists, or if gossip has not yet
	 * delivered its first member list.
	 */
	bool	(*datacenter)(const char *name, void *arg);
	/*
	 * Optional.  Returns the token for replicating the primary datacenter's
	 * ACLs (borrowed), or "" if there is none.
	 */
	const char *(*replication_token)(void *arg);
	/* Optional.  Returns the backlog of responses; see read_order.h. */
	size_t	(*backlog)(void *arg);
	/* Requests a Raft connection.  The result goes to server_dialed(). */
	void	(*dial)(uint32_t id, const char *address, void *arg);
	/*
	 * Optional.  Passes an HTTP request to checkd; see http_client.h.  The
	 * result goes to server_fetched().  Returns false if checkd is down.
	 */
	bool	(*fetch)(uint32_t id, const struct msg_fetch *, void *arg);
	/*
	 * Optional.  Asks discod to read Vault's files again.  The result goes
	 * to vault_files_arrived().
	 */
	void	(*read_ca_files)(void *arg);
	/*
	 * Optional.  Asks discod to look for acl-bootstrap-reset.  The result
	 * goes to bootstrap_reset_looked().
	 */
	void	(*look_for_reset)(void *arg);
	/* Optional.  Returns all agents' hints (borrowed), or NULL. */
	const struct wbuf *(*hints)(void *arg);
	/* Makes gossipd treat a failed member as one that left. */
	void	(*force_leave)(const char *node, void *arg);
	/*
	 * Optional.  Asks discod to open the destination of history_log.  The
	 * result goes to server_history_log().
	 */
	void	(*open_log)(void *arg);
	/* Removes a file in the background.  Needed if there is a directory. */
	void	(*remove_file)(const char *path, void *arg);
	/* Optional.  Replaces a file in the background, and ignores errors. */
	void	(*save_file)(const char *path, const char *text, void *arg);
	void	*arg;
};

#endif
