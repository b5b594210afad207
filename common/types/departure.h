/*
 * Departures: what the servers learn about a node's end beyond what gossip says.
 *
 * A client that was enrolled for one host is stopped by SIGTERM.  It leaves the
 * gossip pool, but stays in the catalog.  SERF_STOPPED, as the output of its
 * critical serfHealth, is the only record of that.
 */
#ifndef COMMON_TYPES_DEPARTURE_H
#define COMMON_TYPES_DEPARTURE_H

#include "common/types/rpc.h"

#define SERF_STOPPED		"Agent was stopped"

/* The kinds of departures.  The last two are the commands that remove a node. */
#define DEPARTURE_STOP		"stop"
#define DEPARTURE_LEAVE		"leave"
#define DEPARTURE_FORCE_LEAVE	"force-leave"
/* The kind of the history's row for those two. */
#define HISTORY_REMOVAL		"removal"

/*
 * Disco.Departure.  The response is true if the node was stopped, or had left
 * without such a command.  Gossip may have forgotten such a node.
 */
#define DEPARTURE(F, T)							\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , kind, "Kind", 0, NULL)				\
	F(T, STR, , by, "By", 0, NULL)	/* who asked the agent */	\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(departure, DEPARTURE)

#endif
