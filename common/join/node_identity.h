/*
 * Who is who.  A node has a name, an id and an address, and each of them may
 * turn up again with others: hosts move, are recreated, renamed and cloned.
 * gossipd and catalogd judge that by this one table; gossipd(8) says what
 * follows from each row.
 */
#ifndef COMMON_JOIN_NODE_IDENTITY_H
#define COMMON_JOIN_NODE_IDENTITY_H

#include <stdbool.h>

/* What somebody is to a node that is known already. */
enum who {
	/*			   name	id	address	*/
	WHO_ITSELF,		/* same	same	same	*/
	WHO_RECREATED,		/* same	other	same	*/
	WHO_MOVED,		/* same	same	other	*/
	WHO_NAMESAKE,		/* same	other	other	*/
	WHO_TWIN,		/* other same	any	*/
	WHO_OTHER		/* other other	any	*/
};

/* What to do about a WHO_TWIN that lives. */
#define WHO_COPY "if one host is a clone, stop it, remove node-id from its " \
    "data directory and start it again; a renamed node is admitted soon"

/* An id that is not known is no one's: it is another. */
static inline enum who
who_is(bool name, bool id, bool address)
{
	if (name)
		return address ? (id ? WHO_ITSELF : WHO_RECREATED) :
		    id ? WHO_MOVED : WHO_NAMESAKE;
	return id ? WHO_TWIN : WHO_OTHER;
}

#endif
