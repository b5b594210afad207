/*
 * The order in which the servers of a datacenter change between Consul and
 * disco.  Pure: adopt.c asks the agent and runs the steps.
 */
#ifndef DISCOCTL_CMD_ADOPT_PLAN_H
#define DISCOCTL_CMD_ADOPT_PLAN_H

#include <stdbool.h>
#include <stddef.h>

#include "common/codec/json.h"

enum adopt_step {
	/* to disco */
	STEP_DISCO, STEP_DISCO_STANDBY, STEP_DISCO_RESTORE,
	/* to Consul */
	STEP_RETIRE, STEP_CONSUL_RESTORE, STEP_CONSUL,
	STEP_NONE
};
/* As disco-move takes it. */
const char *adopt_step_name(enum adopt_step);

struct adopt_host {
	char	*name, *address, *build, *id;
	char	*version;	/* such as "1.16.4"; NULL: unknown */
	bool	 alive, server, disco, leads, read_replica;
	bool	 retired;	/* was a server, and will be one of Consul's */
};

/*
 * Writes the arguments of disco-move for a step on that host, and returns buf.
 * A host that leaves Consul 1.9 or later passes that version on to disco.
 */
#define ADOPT_ARGS_SIZE 40
const char *adopt_step_args(const struct adopt_host *, enum adopt_step,
    char buf[ADOPT_ARGS_SIZE]);

/* A datacenter at one moment. */
struct adopt_view {
	struct adopt_host	*host;		/* by name; none that left */
	size_t			 n;
	bool			 led;		/* somebody leads */
};

/* members: of /v1/agent/members; leader: "10.0.0.2:8300", or "". */
void adopt_view_init(struct adopt_view *, const struct json *members,
    const char *leader);
void adopt_view_clear(struct adopt_view *);
struct adopt_host *adopt_find(const struct adopt_view *, const char *name);

/*
 * The next step and whose it is, or STEP_NONE: all servers have changed.  Those
 * that follow come first, and the one that leads last.
 */
enum adopt_step adopt_next(const struct adopt_view *, bool back,
    const struct adopt_host **);
/* Why no step may be done now, or NULL; the text is in buf. */
const char *adopt_obstacle(const struct adopt_view *, bool back, char *buf,
    size_t len);
/* Has a step on that host brought about what it is for? */
bool adopt_done(const struct adopt_view *, const char *name, enum adopt_step);

#endif
