/*
 * The user, sandbox, memory and processor time of a daemon, from /proc.
 */
#ifndef DISCOD_PROCESS_STATUS_H
#define DISCOD_PROCESS_STATUS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct daemon_status;

/*
 * The facts that are expensive to get and rarely change.  Keep one for each
 * daemon, and zero it before its first use.
 */
struct process_sample {
	pid_t		pid;
	uid_t		uid;
	uint64_t	at_ms;
	uint64_t	file_rss;	/* the resident bytes of files */
	uint64_t	file_share;	/* its proportional share of them */
	char		user[64];
};

/* Fills in what the kernel reports for the process d->pid. */
void process_status_read(struct daemon_status *d, struct process_sample *,
    bool chrooted, bool landlock, uint64_t now_ms);

#endif
