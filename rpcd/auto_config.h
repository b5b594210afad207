/*
 * Asks the servers for a client's configuration, or for its next certificate,
 * as an errand of discod's.
 */
#ifndef RPCD_AUTO_CONFIG_H
#define RPCD_AUTO_CONFIG_H

#include "common/privsep/helper.h"

/* Changes the errand's auto_config_task into the answer; else err says why. */
void auto_config_get(struct errand *, char *err, size_t errlen);

#endif
