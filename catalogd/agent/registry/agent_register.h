/*
 * Registers whole definitions, which come from files, containers or the API.
 */
#ifndef CATALOGD_AGENT_AGENT_REGISTER_H
#define CATALOGD_AGENT_AGENT_REGISTER_H

#include "catalogd/agent/registry/agent.h"

/*
 * Begins a pass over the files.  agent_drop_unseen() ends it, and drops the old
 * items.  A reload ends all overrides (overrides.h).  A refresh keeps them, and
 * the tags that the catalog has overridden.
 */
void agent_files_begin(struct agent *, enum files_pass);
int agent_file_service(struct agent *, const struct service_def *,
    uint64_t now, struct agent_error *err);
/*
 * Registers the definition's sidecar_service, if it has one, and its checks if
 * the API has replaced it.  Call it after all services have been added, so that
 * the sidecar takes none of their ports.
 */
int agent_file_sidecar(struct agent *, const struct service_def *,
    uint64_t now, struct agent_error *err);
int agent_file_check(struct agent *, const struct check_def *, uint64_t now,
    struct agent_error *err);
/*
 * Gives a new token to the services and checks from files that use TOKEN_FILES.
 * Call it before that token changes.
 */
void agent_replace_files_token(struct agent *, const char *secret);

/* These register with the token for containers.  The second takes chk. */
void agent_add_container_service(struct agent *, const struct service_def *,
    uint64_t now);
struct local_check *agent_add_container_check(struct agent *,
    struct health_check *chk, uint64_t now);

/*
 * These serve the API, and acl has the caller's permissions. They return 0, or
 * -1 with err set. While `staging` is set, they change nothing, but validate
 * the request and report its files to the stage_* callbacks.
 */
int agent_register_service(struct agent *, const struct agent_register *,
    const struct acl *acl, uint64_t now, struct agent_error *err);
int agent_register_check(struct agent *, const struct check_def *,
    const struct acl *acl, uint64_t now, struct agent_error *err);
void agent_deregister_service(struct agent *, const char *id, uint64_t now);
void agent_deregister_check(struct agent *, const char *id, uint64_t now);

#endif
