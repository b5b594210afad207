/*
 * Mistakes in the template of a configuration that weaken the agent's security:
 * a placeholder that was not replaced, and a variable that is empty.
 */
#ifndef DISCOD_CONFIG_TEMPLATE_H
#define DISCOD_CONFIG_TEMPLATE_H

#include "discod/config/config_int.h"

/*
 * Records in each value which empty variable it came from.  Call it after
 * values_tree(), with the map that environment_expand() has filled.
 */
void template_note_empty(struct values *, const struct strmap *empty);

/* Returns true if a key that has an effect is still the text of a placeholder. */
bool template_is_placeholder(const struct values *, enum key);

/*
 * Adds each mistake in the effective values to c->mistakes and c->warnings.
 * Neither shows a value, because it might be a real secret.  It also removes a
 * management or recovery token that is a placeholder from c->catalog.
 */
void template_check(struct config *c, bool expanded);

#endif
