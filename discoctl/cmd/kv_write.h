/*
 * The request that writes a key, for "kv put" and "kv import".
 */
#ifndef DISCOCTL_CMD_KV_WRITE_H
#define DISCOCTL_CMD_KV_WRITE_H

#include <stddef.h>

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
