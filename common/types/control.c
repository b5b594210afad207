/*
 * The schemas of the control socket's messages.
 */
#include <stddef.h>

#include "common/types/control.h"

SCHEMA_DEFINE(control_request, CONTROL_REQUEST)
SCHEMA_DEFINE(control_reply, CONTROL_REPLY)
