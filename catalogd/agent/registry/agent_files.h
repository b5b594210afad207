/*
 * Where services, checks and their states are kept on disk:
 *
 *	services/MD5		what the API registered
 *	checks/MD5
 *	checks/state/MD5	the last state of a check
 *	admitted		the keys of admission.h
 *	alive			when this node was last alive, whether it was
 *				still running, and which record of the ports
 *				that agent kept
 *
 * States of probed checks are believed only if the node was alive a moment
 * ago: after a long sleep nobody knows.
 */
#ifndef CATALOGD_AGENT_FILES_H
#define CATALOGD_AGENT_FILES_H

#include "catalogd/agent/registry/agent.h"
#include "common/net/writer.h"

/* This is all that an idle client writes, so it is rare. */
#define ALIVE_EVERY_MS	600000

struct agent_files;

/*
 * Makes what is missing; NULL when it cannot (logged).  dir "": nothing is
 * kept, everything succeeds.
 */
struct agent_files *agent_files_open(const char *dir, struct writer *);
/* Waits for the writer first. */
void agent_files_free(struct agent_files *);

/*
 * What was stored: admissions, claims and states first, services after those in
 * files, then checks.  agent_files_states() keeps the pointer to the agent, so
 * save no state after that agent is freed.
 */
void agent_files_admissions(struct agent_files *, struct agent *);
void agent_files_claims(struct agent_files *, struct agent *);
void agent_files_states(struct agent_files *, struct agent *, int64_t wall_s,
    int64_t uptime_s);
void agent_files_services(struct agent_files *, struct agent *);
void agent_files_checks(struct agent_files *, struct agent *, uint64_t now,
    int64_t wall_s);

/*
 * Without a directory, a restart can still keep what the API has registered.
 * agent_files_export() fills two lists with the texts of the files.  The next
 * process passes each to agent_files_import() before it loads the stored ones.
 */
void agent_files_export(struct agent *, uint64_t now, int64_t wall_ns,
    struct strs *services, struct strs *checks);
void agent_files_import(struct agent_files *, bool is_check, const char *text);

/*
 * These collect the files of one request, as struct agent_ops describes.  now
 * and wall_ns are the same moment on the monotonic and the wall clock.
 */
void agent_files_stage_service(struct agent_files *, const char *id,
    const struct local_service *);
void agent_files_stage_check(struct agent_files *, const char *id,
    const struct local_check *, uint64_t now, int64_t wall_ns);
void agent_files_stage_tokens(struct agent_files *, const char *text);
/*
 * Ends a request's files, even if there are none, so that another request can
 * share the next commit.  The two must have no file in common.
 */
void agent_files_end_request(struct agent_files *);
/*
 * Starts to write them.  Returns 0 if there are none, an errno value, or
 * EINPROGRESS.  In that case done is called later for each request in turn, as
 * agent_api_stored() describes, and must call agent_files_end_commit().  That
 * puts the request's files back to the agent's state unless it was applied.
 */
int agent_files_commit(struct agent_files *, writer_done_fn *done, void *arg);
void agent_files_end_commit(struct agent_files *, bool applied, struct agent *,
    uint64_t now, int64_t wall_ns);

/* These queue a change in the background.  A failure is logged. */
/* Call this every ALIVE_EVERY_MS, and without `running` at a clean stop. */
void agent_files_alive(struct agent_files *, int64_t wall_s, bool running);
void agent_files_save_state(struct agent_files *, const char *id,
    const char *status, const char *output, int64_t expires_s);
/* Call this after the definitions in files have been applied. */
void agent_files_save_ports(struct agent_files *, struct agent *);
/* Does nothing unless tokens_file_is_outdated(). */
void agent_files_save_tokens(struct agent_files *, const struct tokens *);
/* Does nothing unless they have changed. */
void agent_files_save_admissions(struct agent_files *, struct agent *);
/* Stores the owners of proxyd's listeners if they have changed. */
void agent_files_save_claims(struct agent_files *, struct agent *);
/* Waits for these changes.  Returns 0, or the errno value of the last one. */
int agent_files_flush(struct agent_files *);
void agent_files_drop_service(struct agent_files *, const char *id);
void agent_files_drop_check(struct agent_files *, const char *id);
void agent_files_drop_state(struct agent_files *, const char *id);

#endif
