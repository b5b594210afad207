/*
 * Decoding of JSON request bodies.
 *
 * On invalid input these functions reply 400 with the text that Consul would
 * send, because clients compare it.  The handler then only has to return.
 */
#ifndef APID_HTTP_BODY_H
#define APID_HTTP_BODY_H

#include <stdbool.h>
#include <stddef.h>

#include "apid/http/request.h"
#include "common/codec/json.h"
#include "common/schema/schema.h"

/*
 * Decodes the body into obj, which the caller clears with schema_clear().
 * flags are the SJ_ values of schema_json_decode().  Returns -1 after replying.
 */
int body_json(struct request *, struct schema *, unsigned flags, void *obj);

/*
 * The same in two steps, for a handler that inspects the keys first.
 * body_tree() returns NULL after replying.  tree_json() always frees the tree.
 */
struct json *body_tree(struct request *);
int tree_json(struct request *, struct json *, struct schema *,
    unsigned flags, void *obj);

/*
 * Validates the named ports of a catalog write and fills in its Port.  Returns
 * false after replying.
 */
struct node_service;
bool body_ports(struct request *, struct node_service *);

/*
 * Returns true and writes Consul's error text to err if the value is neither an
 * object nor null.  Returns false for schemas that go_types.c does not list.
 */
bool not_object(const struct schema *, const struct json *, char *err,
    size_t errlen);

#endif
