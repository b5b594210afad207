/*
 * The fsGroup of a Kubernetes pod.  The kubelet lets only that group read the
 * tokens that cloud queries need.
 *
 * The group can also read the pod's other volumes, so scripts must not have it.
 * execd keeps it as its saved group ID, and gives it only to discocloud.
 */
#ifndef DISCOD_POD_GROUP_H
#define DISCOD_POD_GROUP_H

#include <sys/types.h>

/* Returns the group of a token if this process is a member of it, or else 0. */
gid_t pod_group(void);

#endif
