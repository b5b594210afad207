/*
 * What agents know, laid over the last view that a server has confirmed.  Pure.
 *
 * It does what a leader would do to the catalog: the services of a member that
 * failed are critical, those of one that left are gone, and one that came is
 * there.  A node that gossip never had is somebody else's, and stays as it is.
 * An instance is what the note of its agent says (said.h), unless the servers
 * have drained it by a request that the agent has not taken.
 *
 * While servers have a leader, a note holds until they say something new of its
 * instance.  Then it is overtaken, for theirs may be the later word.
 *
 * Any holder of the gossip key can write a note in any member's name.  With
 * ACLs, another node's note can therefore only remove an instance or change its
 * health, in every mode, and gossip does not affect external nodes.
 */
#ifndef CATALOGD_OVERLAY_H
#define CATALOGD_OVERLAY_H

#include "catalogd/agent/views/said.h"

/* A server that is back is behind gossip for this long at most. */
#define OVERLAY_AFTER_MS	30000

/*
 * What gossip says of a node, and if asked its address.  MEMBER_NONE: nothing.
 * member: it has had that node, so that one it does not know now has failed.
 */
typedef enum member_status overlay_member_fn(const char *node, bool member,
    const char **address, void *arg);
/* May the token read of that service or node?  NULL: the one of DNS. */
typedef bool overlay_may_fn(const char *token, enum view_kind, const char *name,
    void *arg);

/* What counts, from most to least. */
enum overlay_mode {
	OVERLAY_ALONE,	/* no leader answers: members and all notes */
	OVERLAY_AFTER,	/* one does again: members, notes not overtaken */
	OVERLAY_AHEAD,	/* as usual: notes not overtaken */
	OVERLAY_GUARDED	/* as usual where servers ask who registers: of these
			   notes only health and ends */
};

struct overlay {
	enum overlay_mode	 mode;
	bool			 acls;		/* the servers use ACLs */
	const char		*self;		/* this node's name */
	struct said		*said;
	const char		*token;		/* of the reader */
	overlay_member_fn	*member;
	overlay_may_fn		*may;		/* NULL: he is judged later */
	void			*arg;
};

void overlay_view(const struct overlay *, struct msg_view *);
/*
 * Sets the health of a reverse view's entries, by which dnsd orders the names:
 * live members, then nodes that gossip does not know, then failed members.
 */
void overlay_rank_owners(const struct overlay *, struct msg_view *);
/* May the reader know of that service or node? */
bool overlay_may(const struct overlay *, enum view_kind, const char *name);
/* Does a note about the service hold? */
bool overlay_concerns(const struct overlay *, const char *service);
/* Would an empty view of that name get an entry? */
bool overlay_knows(const struct overlay *, enum view_kind, const char *name);
/*
 * Servers with a leader have said `now` of a service, after `before`: marks the
 * notes that this overtakes.
 *
 * Without `before`, nothing shows whether a note or the response is newer.  A
 * live member's report of a failure or a removal then stays, because the member
 * may be unable to reach the servers.  If that note is outdated, it lasts until
 * its withdrawal arrives, at the latest with a state exchange.
 */
void overlay_overtake(const struct overlay *, const char *service,
    const struct msg_view *before, const struct msg_view *now);

/* Returns the gossip status that applies to the node of an instance. */
enum member_status overlay_status(const struct overlay *,
    const struct view_entry *);
/* Returns true if the note can change the instance's address, port and tags. */
bool overlay_trusts(const struct overlay *, const struct said_note *);

/* For answers that are no views: the note that holds for an instance, or NULL; */
const struct said_note *overlay_note(const struct overlay *,
    const struct view_entry *);
/* whether the instance is not one of that service any more; */
bool overlay_ends(const struct said_note *, const char *service);
/* whether the reader is shown an instance that the servers did not give him. */
bool overlay_adds(const struct overlay *, const struct said_note *);

#endif
