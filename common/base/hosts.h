/*
 * Names that need no server: literal addresses and /etc/hosts, read before the
 * sandbox closes.  Everything else goes to dnsd by RESOLVE.
 */
#ifndef COMMON_BASE_HOSTS_H
#define COMMON_BASE_HOSTS_H

#include <stddef.h>
#include <sys/socket.h>

#define HOSTS_FILE_MAX (16u << 20)	/* block lists are a few MB */

/* What dnsd reads of the host: from its root directory it cannot open them. */
enum host_file { HOST_HOSTS, HOST_RESOLV_CONF, HOST_FILES };
extern const char *const host_files[HOST_FILES];	/* their paths */

struct hosts;

/* Reads the file (NULL: /etc/hosts); a missing one is an empty one. */
struct hosts *hosts_load(const char *path);
struct hosts *hosts_parse(char *text);	/* of such a file; writes to it */
void hosts_free(struct hosts *);
/* Up to max addresses of that name in file order; localhost is always known.
 * Port is 0.  The number found. */
size_t hosts_lookup(const struct hosts *, const char *name,
    struct sockaddr_storage *out, size_t max);

#endif
