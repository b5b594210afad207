/*
 * Fuzzes the requests of the gRPC methods Login and Logout.  Whatever decodes
 * must be usable as the request of the RPC method.
 */
#include <stdlib.h>

#include "apid/grpc/message.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
check_and_clear(struct schema *schema, void *request)
{
	struct wbuf	w;

	wb_init(&w, 0);
	schema_encode_lean(schema, request, &w);
	schema_clear(schema, request);
	if (schema_decode_all(schema, w.p, w.len, request, NULL) == -1)
		abort();
	schema_clear(schema, request);
	wb_free(&w);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct acl_login	login;
	struct acl_logout	logout;

	if (grpc_login_decode(p, n, &login))
		check_and_clear(&acl_login_schema, &login);
	if (grpc_logout_decode(p, n, &logout))
		check_and_clear(&acl_logout_schema, &logout);
	return 0;
}
