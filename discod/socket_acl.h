/*
 * The POSIX ACL that lets the users in acl.admins open the agent's Unix socket.
 */
#ifndef DISCOD_SOCKET_ACL_H
#define DISCOD_SOCKET_ACL_H

#include "discod/config/config.h"

/* Sets or removes the ACL after the start and each reload.  Logs a failure. */
void admins_admit(const struct config *);

#endif
