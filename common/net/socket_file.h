/*
 * Unix sockets that belong to a service.  A socket file outlasts its listener,
 * so a symbolic link beside it, PATH.owner, records the service.  Only that
 * service can bind the path again, and no other file is ever replaced.
 *
 * The functions block, and are safe in any thread.
 */
#ifndef COMMON_NET_SOCKET_FILE_H
#define COMMON_NET_SOCKET_FILE_H

#define SOCKET_FILE_MODE_MAX	0777

/*
 * Returns a socket that does not block, and on which the caller has yet to call
 * listen(2).  Otherwise it returns -1 and sets errno.
 */
int socket_file_bind(const char *path, unsigned mode, const char *service);
/* Like strerror(), but explains the errors of that function. */
const char *socket_file_strerror(int error);

#endif
