/*
 * /v1/disco/acl/explain/: whether a token has a permission, and by which rule.
 */
#ifndef APID_EXPLAIN_H
#define APID_EXPLAIN_H

#include "apid/http/request.h"

void ep_acl_explain(struct request *);

#endif
