/*
 * Names that need no server: literal addresses and /etc/hosts, read before the
 * sandbox closes.  Everything else goes to dnsd by RESOLVE.
 */
#ifndef COMMON_BASE_HOSTS_H
#define COMMON_BASE_HOSTS_H

#include <stddef.h>
#include <sys/socket.h>

#define HOSTS_FILE_MAX (16u << 20)	/* block lists are a few MB */
#define HOST_LOOKUPS_MAX 256		/* that dnsd has open at once */
#define HOST_LOOKUP_MS 30000		/* dnsd answers a RESOLVE by then */

/* The sources of names.  discod passes each to the daemons when it changes. */
enum host_file { HOST_HOSTS, HOST_RESOLV_CONF, HOST_FILES };
extern const char *const host_files[HOST_FILES];	/* their paths */
/* Opens one; a missing file reads as empty.  Returns -1 after logging. */
int host_file_open(enum host_file);

struct hosts;

/* Reads the file (NULL: /etc/hosts); a missing one is an empty one. */
struct hosts *hosts_load(const char *path);
struct hosts *hosts_parse(char *text);	/* of such a file; writes to it */
/* Replaces the entries with the file's.  Returns 0, or -1 after logging. */
int hosts_reread(struct hosts *, int fd);
void hosts_free(struct hosts *);
/* Up to max addresses of that name in file order; localhost is always known.
 * Port is 0.  The number found. */
size_t hosts_lookup(const struct hosts *, const char *name,
    struct sockaddr_storage *out, size_t max);

#endif
