/*
 * The address of the Kubernetes API, and the credentials for it.
 */
#ifndef DISCOCLOUD_K8S_ACCESS_H
#define DISCOCLOUD_K8S_ACCESS_H

#include "discocloud/search.h"

/*
 * Sets the request's base URL, authorization and TLS settings from a kubeconfig
 * file, or else from the pod's service account.  Returns 0 or -1.
 */
int k8s_access(struct search *, struct request *);

#endif
