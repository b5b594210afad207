/*
 * A TCP connection to a name or address: resolved, then each address in turn,
 * the next one 300 ms after the one before at the latest.
 */
#ifndef CHECKD_DIAL_H
#define CHECKD_DIAL_H

#include "common/net/ev.h"
#include "common/model/cidr.h"
#include "checkd/mesh_guard.h"
#include "checkd/resolver.h"
#include "checkd/target.h"

/* The owner of the slots of a check that names none. */
#define DIAL_NO_OWNER	"external checks"

struct limit;
struct dial;

enum dial_result {
	DIAL_FAILED,
	DIAL_REFUSED,		/* The error is a closed port. */
	DIAL_CONNECTED,
	DIAL_AT_ONCE		/* It has connected within connect(2). */
};

/* fd is yours; -1: error is what the check's output says.  Never from within
 * dial_start(); the dial is gone when it comes. */
typedef void dial_fn(int fd, enum dial_result, const char *error, void *arg);

/*
 * Addresses that are not allowed are not dialled; none left is an error.  Each
 * concurrent attempt after the first costs the target's owner one of the slots.
 * The slots and the check may be NULL.  They, the list, the guard and the
 * target's owner must outlive the dial.
 */
struct dial *dial_start(struct ev *, struct resolver *, const struct nets *,
    bool external, const struct mesh_guard *, struct limit *slots,
    const struct msg_check *, const struct target *, dial_fn *, void *arg);
/* Is it in the list?  Of none: all are. */
bool may_dial(const struct nets *, const struct sockaddr_storage *);
/*
 * Returns why a check may not contact the address, or NULL if it may.  An
 * external check may also not contact loopback and link-local addresses.
 */
const char *dial_refusal(const struct nets *, bool external,
    const struct sockaddr_storage *);
void dial_cancel(struct dial *);	/* NULL is fine */
/* "dial tcp 10.0.0.1:80: i/o timeout": for who ran out of time. */
const char *dial_timeout(const struct dial *, char *buf, size_t len);

#endif
