/*
 * The child processes: starting them, passing them sockets, links and
 * configuration, and restarting them with backoff when they exit.
 */
#ifndef DISCOD_CHILDREN_H
#define DISCOD_CHILDREN_H

#include "discod/parent.h"

/* Events for the layers above.  Every function must be set. */
struct kid_hooks {
	/* The child has reported READY, for the first time or again. */
	void	(*ready)(struct kid *);
	/* Any message but READY, REFUSE and FAULT.  It is borrowed. */
	void	(*message)(struct kid *, const struct imsg *);
	/* The child has closed its link to discod. */
	void	(*link_closed)(struct kid *);
	/* The child has exited while the agent leaves or stops. */
	void	(*gone)(struct kid *);
	/* A child cannot run, so the agent must stop.  The reason is logged. */
	void	(*failed)(struct parent *);
};

/* Allocates the table of children and starts none.  Borrows the hooks. */
void kids_init(struct parent *, const struct kid_hooks *);
void kids_clear(struct parent *);

/* Returns true if the configuration needs that daemon. */
bool kid_wanted(const struct parent *, enum proc);

/*
 * Starts each wanted child that is off.  During startup a failure exits through
 * start_fail(); after a reload it is logged.
 */
void kids_start(struct parent *);

/* Sends the current configuration to the children. */
void kids_send_conf(struct parent *);

/* Sends it to one daemon. */
void kids_send_conf_to(struct parent *, enum proc);

/* Closes the daemons' carry-over files, which a forked worker must not have. */
void kids_close_carryover(struct parent *);

/* Takes the certificate from auto_encrypt, and gives it to apid if needed. */
void kids_use_issued(struct parent *, struct conf_tls *);

/* Records gossipd's JOINED, and sends catalogd a withheld configuration. */
void kids_joined(struct parent *);

/* Stops a daemon's processes cleanly and restarts them without backoff. */
void kid_renew(struct parent *, enum proc);

/* Logs the reason and kills a child.  It is restarted as after any exit. */
void kid_kill(struct kid *, const char *why);

/* Handles a result of waitpid(2).  An unknown pid is ignored. */
void kids_exited(struct parent *, pid_t, int status);

/* Returns true if no child has a process. */
bool kids_all_gone(const struct parent *);

const char *kid_state_name(enum kid_state);

#endif
