/*
 * The keys and certificates of a secure cluster, in the data directory.
 */
#ifndef DISCOD_PROVISION_SECURE_H
#define DISCOD_PROVISION_SECURE_H

#include "common/privsep/helper.h"
#include "discod/provision/provision.h"

/*
 * Handles CONFIG_SECURE: creates the keys of a new cluster.  Returns NULL, or
 * an error message that the caller frees.
 */
char *secure_make(const struct provision *);

/*
 * Does the same for a new first server of an existing cluster, whose keys and
 * order are in the errand.  The caller still clears the errand.
 */
char *secure_recreate(const struct provision *, struct errand *);

/*
 * These write to a directory like secure/, which they create if necessary, and
 * return NULL or an error message that the caller frees.  secure_store() writes
 * the certificates and state that the helper process returned.
 * secure_make_claim() writes a new claim, and copies it to the second argument
 * unless that is NULL.
 */
char *secure_store(const char *dir, const struct errand *);
char *secure_make_claim(const char *dir, struct bytes *);

/*
 * Gives a server a certificate for the name in the configuration, and stores
 * that name.  Returns NULL or an error message that the caller frees.
 */
char *secure_rename_server(const struct provision *);

/*
 * Replaces the stored addresses of the servers with the members join and
 * servers of the list, unless they are the same.  Logs failures.
 */
void secure_write_servers(const struct provision *,
    const struct secure_state *list);

/*
 * Returns true if the node's certificate has less than half of its lifetime
 * left, or is not valid yet.
 */
bool secure_cert_is_old(const struct provision *, int64_t now_s);

/*
 * The next two functions are the body of a worker process.  They log failures
 * and return its exit status, which is 0 if they wrote new files.
 *
 * secure_renew_cert() gets a new node certificate.  After a change of the CA
 * roots, the errand has the new CA (on a server) or the server to contact (on a
 * client); otherwise it is empty.
 *
 * secure_take_step() moves this node to the security phase in order
 * (common/pki/secure_phase.h) or, if order is 0, to that of the server ahead.
 */
int secure_renew_cert(const struct provision *, const struct errand *with);
int secure_take_step(const struct provision *, uint64_t order,
    const char *ahead);

/*
 * Return NULL, or a static error message.  secure_obstacle() checks that this
 * node can change its phase at all.  secure_check_server(), to be called after
 * it, checks that this node can take a phase from its own log.
 */
const char *secure_obstacle(const struct provision *);
const char *secure_check_server(const struct provision *);

#endif
