/*
 * From an argument vector to a process with limits, in a session of its own.
 */
#ifndef EXECD_SPAWN_H
#define EXECD_SPAWN_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "common/schema/schema.h"

struct child;

struct spawn {
	struct child		*daemon;	/* execd; NULL in unit tests */
	const struct strs	*args;
	const struct strs	*variables;	/* more NAME=VALUE, or NULL */
	unsigned		 cpu_s;		/* limit of CPU time; 0: none */
	int			 in;		/* standard input; -1: nothing */
	bool			 unconfined;	/* It gets all that we have. */
	bool			 saved_group;	/* It gets our saved group ID. */
};

/* Before the process is closed to others, which closes its /proc to itself. */
void spawn_prepare(void);
/* Returns argv[0] for a program of disco's own.  The caller frees it. */
char *spawn_find_ours(const char *name);
/*
 * Starts a process; *fd reads its standard output and error.  -1: it could not
 * be started, and err says why in Consul's words.
 */
pid_t spawn(const struct spawn *, int *fd, char *err, size_t errlen);

#endif
