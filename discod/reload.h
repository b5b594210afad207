/*
 * New configurations for a running agent.
 *
 * A reload is what the operator requests.  It reads the files, and ends the
 * changes that the API has made against them.  Every event that the agent causes
 * itself is a refresh, which does neither.
 */
#ifndef DISCOD_RELOAD_H
#define DISCOD_RELOAD_H

#include "discod/parent.h"

/* Notes the state of the files, and polls them if auto_reload_config is set. */
void reload_init(struct parent *);

/*
 * Reads the configuration again and sends it to the children.  Returns 0, or -1
 * with the reason in err, and then the old configuration stays in effect.  Both
 * results are logged.  Success invalidates all pointers into the old one.
 * requested is false if the agent reloads by itself.
 */
int suite_reload(struct parent *, bool requested, char *err, size_t errlen);

/* Returns 0, or -1 after a log line; see config_refresh() and suite_reload(). */
int suite_refresh(struct parent *);
/* A hook may write the new address into a file, so a move tries those first. */
int suite_refresh_for_move(struct parent *);

/*
 * Reloads and responds to the call.  During startup it defers both until
 * reload_if_due().  by names the requester in the history, and may be NULL.
 */
void reload_for_call(struct parent *, struct ipc *, uint32_t id,
    const char *by);

/* Performs a reload that was requested during startup, if there was one. */
void reload_if_due(struct parent *);

void suite_log_warnings(const struct config *);

#endif
