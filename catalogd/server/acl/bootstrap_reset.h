/*
 * The file acl-bootstrap-reset, which allows another ACL bootstrap.  An operator
 * writes it to the leader's data directory.  catalogd cannot read there, so it
 * asks discod to look for the file and to hand it over.
 */
#ifndef CATALOGD_SERVER_ACL_BOOTSTRAP_RESET_H
#define CATALOGD_SERVER_ACL_BOOTSTRAP_RESET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BOOTSTRAP_RESET_FILE	"acl-bootstrap-reset"

struct reply;
struct server;

/*
 * Returns true if discod has looked for the file since the reply's call arrived.
 * Otherwise it makes the call wait for that.
 */
bool bootstrap_reset_await(struct server *, struct reply *);
/* Delivers the result of env.look_for_reset().  Only -dev gives a text. */
void bootstrap_reset_looked(struct server *, const void *text, size_t len);
/* Returns the index in the file, or 0 if there is none. */
uint64_t bootstrap_reset_index(const struct server *);
/* Removes the file, which would allow a bootstrap again after a restore. */
void bootstrap_reset_remove(const struct server *);
void bootstrap_reset_free(struct server *);

#endif
