/*
 * What the operator gave to the last start or reload.  A refresh builds its
 * configuration from this, and not from the files as they are by then.
 */
#ifndef DISCOD_CONFIG_GIVEN_H
#define DISCOD_CONFIG_GIVEN_H

#include "discod/config/config_int.h"

/* The text of a key's certificate, CA or private key. */
struct given_pem {
	char	*path, *text;		/* NULL if the key was not used */
	int64_t	 begins_s, ends_s;	/* as certs_dates() sets them */
	bool	 own;			/* The agent writes the file. */
};

struct given {
	struct values	 values;	/* without the agent's own defaults */
	struct defs	 defs;		/* with their templates */
	struct iface_vec ifaces;	/* what the templates selected from */
	struct given_pem pem[KEY_MAX];
};

/* Copies what has been read.  given_read_pem() adds the certificates. */
struct given *given_new(const struct config *, const struct defs *,
    const struct iface_vec *);
/* Takes the place of reading the files.  The targets must be zeroed. */
void given_restore(const struct config *running, struct config *, struct defs *);
void given_free(struct given *);

/*
 * Returns the text of the key's file or directory, which the caller frees, and
 * remembers it in env->given unless that is NULL.  A refresh gets the text in use
 * instead if the file is unreadable or outside its dates.  Otherwise a failure
 * returns NULL, with errno and the reason set.
 */
char *given_read_pem(const struct config_env *, enum key, const char *path,
    char *why, size_t size);

#endif
