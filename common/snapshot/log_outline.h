/*
 * The outline of a stopped server's Raft log.  "catalogd -outline DIR [USER]"
 * prints its fields as a 64-bit and an 8-bit number.
 */
#ifndef COMMON_SNAPSHOT_LOG_OUTLINE_H
#define COMMON_SNAPSHOT_LOG_OUTLINE_H

#include <stdbool.h>
#include <stdint.h>

#define LOG_OUTLINE_ARG	"-outline"

struct log_outline {
	/* The index of the snapshot's configuration, or 0 without a snapshot. */
	uint64_t	conf_index;
	/* This server is the only voter in the last configuration. */
	bool		votes_alone;
};

#endif
