/*
 * The gossip tags and messages that tell the clusters in one LAN pool apart.
 * As text, a cluster ID has up to 16 hexadecimal digits.
 */
#ifndef COMMON_TYPES_CLUSTER_ID_H
#define COMMON_TYPES_CLUSTER_ID_H

#include "common/types/rpc.h"

/* A server's cluster ID.  Consul and disco before 1.2 lack this tag. */
#define TAG_CLUSTER	"disco_cluster"
/* The tag has this value until the server has opened or received a Raft log. */
#define CLUSTER_ID_NONE	"0"
#define CLUSTER_ID_FORMAT "%llx"
#define CLUSTER_ID_SIZE	17

/* A server with -dev has the time of its start here, in ms since 1970. */
#define TAG_DEV		"disco_dev"

/* IMSG_VOTERS */
#define MSG_VOTERS(F, T)						\
	F(T, UINT, , cluster, "cluster", 0, NULL)			\
	F(T, LIST, raft_server, voters, "voters", 0, NULL)
SCHEMA_DECLARE(msg_voters, MSG_VOTERS)

/* IMSG_HOME.  It lists the home cluster's servers only if another is shunned. */
#define MSG_HOME(F, T)							\
	F(T, STR, , cluster, "cluster", 0, NULL)			\
	F(T, STRS, , servers, "servers", 0, NULL)			\
	F(T, STRS, , shunned, "shunned", 0, NULL)
SCHEMA_DECLARE(msg_home, MSG_HOME)

#endif
