/*
 * The tables of Connect's CA.
 */
#include <stddef.h>

#include "common/types/connect.h"

SCHEMA_DEFINE(ca_root, CA_ROOT)
SCHEMA_DEFINE(ca_config, CA_CONFIG)
SCHEMA_DEFINE(ca_state, CA_STATE)
SCHEMA_DEFINE(ca_change, CA_CHANGE)
SCHEMA_DEFINE(ca_tables, CA_TABLES)
SCHEMA_DEFINE(sign_request, SIGN_REQUEST)
SCHEMA_DEFINE(issued_cert, ISSUED_CERT)
SCHEMA_DEFINE(leaf_request, LEAF_REQUEST)
SCHEMA_DEFINE(ca_roots, CA_ROOTS)
SCHEMA_DEFINE(sign_answer, SIGN_ANSWER)
