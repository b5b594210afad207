/*
 * Which commands may run: those of the configuration, word for word.
 */
#ifndef EXECD_ALLOW_H
#define EXECD_ALLOW_H

#include <stdbool.h>

#include "common/types/conf.h"
#include "common/types/msg.h"

bool exec_allowed(const struct conf_exec *, const struct strs *args);
/*
 * Returns true if the command is one of the configuration's own.  A check from
 * the API is not, even if it has the same arguments as one in a file.
 */
bool exec_configured(const struct conf_exec *, const struct msg_run *);

#endif
