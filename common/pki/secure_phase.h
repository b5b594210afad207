/*
 * How far a cluster is on its way from open to secure.  All hosts go to the
 * same step, and those of two neighbouring steps understand each other, so
 * nobody goes further before all have come as far.
 *
 * An order says which step is in force: its last digit is the step, and a later
 * order is a greater number, also on the way back.  So a host that was away
 * knows whom to follow.  The servers keep the order in their log
 * (catalogd/server/ca/secure_phase.h); a gossip tag only reports it.
 */
#ifndef COMMON_PKI_SECURE_PHASE_H
#define COMMON_PKI_SECURE_PHASE_H

#include <stdint.h>

/*	step, its name, what is so from there on */
#define STEPS(S)							\
	S(OPEN, "open", "traffic is not encrypted and access "		\
	    "control is off")						\
	S(KEYS, "keys", "nodes have the gossip key and a "		\
	    "certificate, but do not require them")			\
	S(ENCRYPT, "encrypt", "nodes encrypt their traffic, but "	\
	    "still accept plaintext")					\
	S(DEMAND, "demand", "nodes reject plaintext traffic")		\
	S(TOKENS, "tokens", "access control is on, but requests "	\
	    "without a token can do everything except manage ACLs")	\
	S(CLOSED, "closed", "requests are denied unless a policy "	\
	    "allows them")

/* The tag of a member: its order, the beginning of the cluster's id, and a key
 * of its own files that is against the step; "2.1f2e3d4c.verify_outgoing". */
#define TAG_SECURE	"secure"
#define TAG_CLUSTER_LEN	8
/* This takes the key's place if the node needs a reload before it is closed. */
#define TAG_RELOAD	"reload"

/* The tag of a member of a secure cluster: crt_marks() of its CA's file, so the
 * first is of the root that signed its certificate. */
#define TAG_ROOTS	"roots"

/* The tag of a member that waits to enroll: ticket_hash() of its claim. */
#define TAG_CLAIM	"claim"

enum secure_step {
#define STEP(id, name, text) STEP_##id,
	STEPS(STEP)
#undef STEP
	STEPS_MAX
};

/* The order in force, from what state.json or a server says: a cluster that
 * began as a secure one has none. */
static inline uint64_t
order_of(uint64_t stored)
{
	return stored == 0 ? STEP_CLOSED : stored;
}

static inline unsigned
order_step(uint64_t order)
{
	return (unsigned)(order % 10);
}

/* The first order after this one that is for that step. */
static inline uint64_t
order_next(uint64_t order, unsigned step)
{
	return order - order % 10 + step + (step <= order % 10 ? 10 : 0);
}

#endif
