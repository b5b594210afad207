/*
 * The sentences in which the log and doctor explain a standby's state.  The
 * caller frees each result.
 */
#ifndef CATALOGD_TAKEOVER_TAKEOVER_TEXT_H
#define CATALOGD_TAKEOVER_TAKEOVER_TEXT_H

#include "catalogd/takeover/trial.h"
#include "common/takeover/decide.h"

/* Returns why the standby waits, or NULL if that will change in a moment. */
char *takeover_describe_wait(const struct takeover_decision *,
    const char *data_dir);
/* Returns what a takeover would lose, or NULL if it would lose nothing. */
char *takeover_describe_loss(const struct trial_result *,
    const struct takeover_state *);
/* Returns whether a takeover would succeed, and when it happens. */
char *takeover_describe_outlook(const struct takeover_decision *,
    const struct trial_result *);

#endif
