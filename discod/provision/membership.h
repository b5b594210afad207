/*
 * What "discoctl cluster create", "join" and "rename" do to the data directory.
 * The configuration is that of config_load_identity().
 *
 * Each function returns NULL, or a message that the caller frees.
 */
#ifndef DISCOD_PROVISION_MEMBERSHIP_H
#define DISCOD_PROVISION_MEMBERSHIP_H

#include "common/privsep/control.h"
#include "discod/provision/provision.h"

/* A change that is made, until the agent has started with it. */
struct membership_change {
	char	*data_dir;	/* NULL: there is no change */
	char	*moved_to;	/* the earlier files, or NULL */
	char	*mark;		/* CONFIG_ENROLLED, if the change created it */
	bool	 joined;
	bool	 was_secure;
	bool	 was_member;	/* of any cluster */
};

enum membership_state {
	MEMBERSHIP_OTHER,	/* the request needs membership_apply() */
	MEMBERSHIP_REACHED
};

/* Returns why the request is refused.  It changes nothing. */
char *membership_check(const struct config *, const struct control_request *,
    enum membership_state *);

/*
 * Returns true if the request brings a ticket of this host's own cluster, and
 * no new name.  This function and the next take the running configuration.
 */
bool membership_may_stay(const struct config *, const struct control_request *);

/*
 * Asks the ticket's servers to confirm this host as it is, and waits for them.
 * Without an error, the state says whether they have.
 */
char *membership_confirm(const struct provision *,
    const struct control_request *, enum membership_state *);

/* Gives the node the name that the request asks for, unless one is set. */
void membership_name_node(struct config *, const struct control_request *);

/*
 * Gives the host the credentials that the request asks for, and moves its
 * earlier files aside.  After an error, the host has those files again.  No
 * agent may use the data directory.
 */
char *membership_apply(const struct provision *, const struct control_request *,
    struct membership_change *);

/*
 * Writes CONFIG_ENROLLED unless it exists.  Returns a warning if the host would
 * not stay closed after the loss of its data directory.  change may be NULL.
 */
char *membership_mark(const struct config *, struct membership_change *change);

/* Takes a change back.  Returns why it could not. */
char *membership_undo(const struct membership_change *);

/* Records that the Raft log does not come from the requested backup. */
void membership_forget_backup(const char *data_dir);

void membership_clear(struct membership_change *);

#endif
