/*
 * The messages that read and change the security phase of a cluster.  An order
 * is the number that selects a phase; see common/pki/secure_phase.h.
 */
#ifndef COMMON_TYPES_PHASE_H
#define COMMON_TYPES_PHASE_H

#include "common/schema/schema.h"
#include "common/types/history.h"

/* The states of a key that the phase "closed" replaces.  A kept key has none. */
#define REKEY_PENDING	"pending"
#define REKEY_REPLACED	"replaced"

/* With this operation, Internal.KeyringRotate continues with its last key. */
#define KEYRING_RESUME	"resume"

/* The response of Disco.Phase: the order, and the Raft peers' RPC addresses. */
#define PHASE_STATUS(F, T)						\
	F(T, UINT, , order, "Order", 0, NULL)				\
	F(T, STR, , gossip_key, "GossipKey", S_OPT|S_OMIT, NULL)	\
	F(T, STR, , root, "Root", S_OPT|S_OMIT, NULL)			\
	F(T, STRS, , servers, "Servers", S_NOJSON, NULL)
SCHEMA_DECLARE(phase_status, PHASE_STATUS)

/* Disco.SetPhase.  In an open cluster, the node creates the keys. */
#define PHASE_SET(F, T)							\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, UINT, , order, "Order", 0, NULL)				\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, BOOL, , rekey, "Rekey", S_OPT, NULL) /* if it closes */	\
	F(T, STR, , token, "Token", S_SECRET, NULL)			\
	CAUSE_FIELD(F, T)
SCHEMA_DECLARE(phase_set, PHASE_SET)

#endif
