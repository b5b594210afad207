/*
 * Reads of the service mesh's data over HTTP.  They print nothing, and threads
 * can run them at once if each has its own struct ctl.
 */
#ifndef DISCOCTL_LIB_MESH_H
#define DISCOCTL_LIB_MESH_H

#include "common/proxy/follow.h"
#include "common/types/kv_session.h"
#include "discoctl/lib/ctl.h"

#define VIRTUAL_PATH	"/v1/disco/virtual-addresses"

/* Only the member for the kind of the request is filled in. */
struct mesh_result {
	char				*error;		/* NULL: success */
	uint64_t			 index;
	struct ca_roots			 roots;
	struct issued_cert		 leaf;
	struct indexed_intentions	 intentions;
	bool				 default_allow;
	struct chain_response		 chain;
	struct query_execute_response	 instances;
	struct virtual_response		 virtuals;
};

/*
 * Sends a request, and returns NULL if the status is 200.  Otherwise it returns
 * the reason, which the caller frees.  The caller always frees the answer.
 */
char *mesh_request(struct ctl *, const char *method, const char *path,
    const char *body, struct answer *);
/* Decodes the JSON of a response.  Returns NULL or a reason, as above. */
char *mesh_decode(struct schema *, const struct json *, void *obj);

/* Blocks as the request says.  The caller clears the result. */
void mesh_read(struct ctl *, const struct feed_request *, struct mesh_result *);
void mesh_result_clear(struct mesh_result *);

#endif
