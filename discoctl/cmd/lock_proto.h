/*
 * A lock, or a semaphore of several holders, in the keys below a prefix, as
 * Consul's command and library use them: both kinds of client may compete.
 *
 *	lock		PREFIX/.lock is acquired by a session
 *	semaphore	each contender acquires PREFIX/SESSION; who holds is a
 *			list in PREFIX/.lock that is changed by compare and swap
 *
 * When a session ends, no other session can acquire its keys during the lock
 * delay.  A contender therefore takes the slot of a dead holder only after it
 * has acquired that holder's key.
 */
#ifndef DISCOCTL_CMD_LOCK_PROTO_H
#define DISCOCTL_CMD_LOCK_PROTO_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include "discoctl/lib/ctl.h"

#define LOCK_DELAY_MS	15000	/* the default */
#define LOCK_DELAY_MAX_MS 60000	/* the longest that servers enforce */
/* The clock of lock_now_ms(), which runs on while the machine is suspended. */
#define LOCK_CLOCK	CLOCK_BOOTTIME

struct lock {
	struct ctl	*ctl;
	const char	*prefix;
	const char	*name;		/* of its session */
	uint64_t	 limit;		/* of holders; 1: a lock */
	uint64_t	 delay_ms;	/* the lock delay of its session */
	char		*key;		/* PREFIX/.lock */
	char		*session;
	uint64_t	 renewed_ms;
	unsigned long long index;	/* of what was read last */
};

/* The servers have confirmed that the session holds the lock. */
struct lock_confirmation {
	uint64_t	sent_ms;	/* when the request was sent */
	uint64_t	fencing_token;	/* the ModifyIndex of the held key */
};

enum lock_state {
	LOCK_OURS,
	LOCK_WAIT,	/* somebody else's */
	LOCK_FAILED	/* said why */
};

/* With a session of its own.  -1: said why not. */
int lock_open(struct lock *);
/* Tries to get it, waiting at most so long for a change. */
enum lock_state lock_try(struct lock *, unsigned wait_s);
/*
 * Checks that the lock is still held, and fills in the confirmation if so.  It
 * waits up to a second for a change, unless the last call was slow or failed.
 */
enum lock_state lock_confirm(struct lock *, struct lock_confirmation *);
/* Lets go of it, and ends the session.  True: nobody wanted it, and the key is
 * gone too. */
bool lock_close(struct lock *, bool held);
uint64_t lock_now_ms(void);

#endif
