/*
 * The losses of a takeover from Consul, and which of them accept_feature_loss
 * accepts.  A map of losses has sentences for each kind.
 */
#ifndef COMMON_TAKEOVER_LOSS_H
#define COMMON_TAKEOVER_LOSS_H

#include "common/takeover/vote.h"
#include "common/types/conf.h"

/* The other kinds are in the table adopt_features. */
#define LOSS_CA			"ca"
#define LOSS_VAULT_VERIFY	"vault-skip-verify"
#define LOSS_INTENTIONS		"doubtful-intentions"
#define LOSS_SKIPPED		"skipped-entries"
#define LOSS_UNCHECKED		"unchecked-records"

bool loss_kind_exists(const char *kind);
/* Adds sentences to those that the summary has for the kind. */
void loss_add(struct consul_summary *, const char *kind, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
bool loss_is_accepted(const struct takeover_state *, const char *kind);
/*
 * Describes the losses that the state does not accept, or all without a state.
 * Returns NULL if there is none, or a text that the caller frees.
 */
char *loss_describe(const struct strmap *losses, const struct takeover_state *);
/*
 * Adds the variables that Consul would apply to this data on this host, with a
 * sentence for each name.  They are no loss that needs to be accepted.
 */
void loss_find_variables(const struct consul_summary *,
    const struct conf_catalog *, struct strmap *variables);

#endif
