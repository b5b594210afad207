/*
 * auto_reload_config: polls the configuration files for changes.
 */
#ifndef DISCOD_AUTO_RELOAD_H
#define DISCOD_AUTO_RELOAD_H

#include <stdbool.h>

#include "common/net/ev.h"
#include "discod/config/config.h"

struct auto_reload;

/*
 * Called when files have changed and then stayed the same for a second.  If it
 * returns false, it is called again at the next poll.
 */
typedef bool auto_reload_fn(void *arg);

/* Borrows the configuration, which a reload must replace in place. */
struct auto_reload *auto_reload_new(struct ev *, const struct config *,
    auto_reload_fn *, void *arg);

/* Starts or stops polling, as the reloaded configuration requires. */
void auto_reload_update(struct auto_reload *);
void auto_reload_free(struct auto_reload *);

#endif
