/*
 * The request that writes one key.
 */
#ifndef DISCOCTL_LIB_KEY_WRITE_H
#define DISCOCTL_LIB_KEY_WRITE_H

#include <stddef.h>

/* The flags with which Consul's clients mark a lock and a semaphore. */
#define LOCK_FLAGS	"3304740253564472344"
#define SEM_FLAGS	"16210313421097356768"

struct answer;
struct ctl;

struct key_write {
	const char	*key;
	const char	*params;	/* escaped, as for key_path() */
	const char	*ttl;		/* a duration, or NULL */
	const void	*value;
	size_t		 len;
};

/* Like request(), it returns 0, or -1 after it has printed the error. */
int send_key_write(struct ctl *, const struct key_write *, const char *what,
    struct answer *);

#endif
