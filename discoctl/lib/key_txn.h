/*
 * Writes many keys in as few transactions as the agent accepts.
 */
#ifndef DISCOCTL_LIB_KEY_TXN_H
#define DISCOCTL_LIB_KEY_TXN_H

#include "discoctl/lib/ctl.h"

#define KEY_TXN_OPS		128
#define KEY_TXN_OPS_CONSUL	64
/* The agents' default limit for a transaction's body, and for a value. */
#define KEY_TXN_BYTES		((size_t)512 << 10)

enum key_verb { KEY_SET, KEY_CAS, KEY_DELETE_CAS };

/* All strings are borrowed. */
struct key_op {
	enum key_verb	 verb;
	const char	*key;
	const char	*value;		/* valid Base64, or NULL */
	const char	*ttl;		/* a duration, or NULL */
	uint64_t	 flags;
	uint64_t	 index;		/* for check-and-set; 0: a new key */
};

struct key_txn {
	const struct key_op	*ops;
	size_t			 n;
	size_t			 ops_max;	/* in one transaction */
	size_t			 done;		/* operations that succeeded */
	size_t			 requests;	/* and their requests */
};

/* Returns how many requests the remaining operations need. */
size_t key_txn_count(const struct key_txn *);
/*
 * Sends the next request, and advances done.  Returns false after printing an
 * error.  If the agent has lower limits than expected, it sends fewer keys.
 */
bool key_txn_step(struct ctl *, struct key_txn *);

#endif
