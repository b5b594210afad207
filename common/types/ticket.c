/*
 * The tables of tickets and of what is got for one.
 */
#include <stddef.h>

#include "common/types/ticket.h"

SCHEMA_DEFINE(ticket_row, TICKET_ROW)
SCHEMA_DEFINE(ticket_set, TICKET_SET)
SCHEMA_DEFINE(ticket_list, TICKET_LIST)
SCHEMA_DEFINE(ticket_holder, TICKET_HOLDER)
SCHEMA_DEFINE(ticket_use, TICKET_USE)
SCHEMA_DEFINE(secure_state, SECURE_STATE)
SCHEMA_DEFINE(secure_certs, SECURE_CERTS)
SCHEMA_DEFINE(ticket_join, TICKET_JOIN)
SCHEMA_DEFINE(ticket_joined, TICKET_JOINED)
SCHEMA_DEFINE(errand, ERRAND)
SCHEMA_DEFINE(secure_request, SECURE_REQUEST)
