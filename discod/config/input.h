/*
 * The operator's input: files, options and -hcl, merged in their order.
 */
#ifndef DISCOD_CONFIG_INPUT_H
#define DISCOD_CONFIG_INPUT_H

#include "discod/config/config_int.h"

/*
 * Reads the input into c->values, which has the defaults, and into the
 * definitions.  It follows the record of the running configuration, or that of
 * the data directory if running is NULL, and creates the next one in c->record.
 */
void input_read(const struct flags *, const struct config *running,
    struct config *c, struct defs *, struct problems *);

#endif
