/*
 * Reloading the configuration of a running agent.
 */
#ifndef DISCOD_RELOAD_H
#define DISCOD_RELOAD_H

#include "discod/parent.h"

/* Starts to poll the files if auto_reload_config is set. */
void reload_init(struct parent *);

/*
 * Reads the configuration again and sends it to the children.  Returns 0, or -1
 * with the reason in err, and then the old configuration stays in effect.  Both
 * results are logged.  Success invalidates all pointers into the old one.
 */
int suite_reload(struct parent *, char *err, size_t errlen);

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
