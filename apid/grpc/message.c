/*
 * The protocol buffers of logins and logouts; see message.h.  The position of a
 * field in these lists is its number.
 */
#include "apid/grpc/message.h"
#include "common/base/util.h"
#include "common/schema/schema_protobuf.h"

#define META_PAIR(F, T)							\
	F(T, STR, , key, "key", 0, NULL)				\
	F(T, STR, , value, "value", 0, NULL)
SCHEMA_DECLARE(pb_meta_pair, META_PAIR)
SCHEMA_DEFINE(pb_meta_pair, META_PAIR)

#define LOGIN_REQUEST(F, T)						\
	F(T, STR, , auth_method, "auth_method", 0, NULL)		\
	F(T, STR, , bearer, "bearer_token", S_SECRET, NULL)		\
	F(T, LIST, pb_meta_pair, meta, "meta", 0, NULL)			\
	F(T, STR, , name_space, "namespace", 0, NULL)			\
	F(T, STR, , partition, "partition", 0, NULL)			\
	F(T, STR, , datacenter, "datacenter", 0, NULL)
SCHEMA_DECLARE(pb_login_request, LOGIN_REQUEST)
SCHEMA_DEFINE(pb_login_request, LOGIN_REQUEST)

#define LOGIN_TOKEN(F, T)						\
	F(T, STR, , accessor, "accessor_id", 0, NULL)			\
	F(T, STR, , secret, "secret_id", S_SECRET, NULL)
SCHEMA_DECLARE(pb_login_token, LOGIN_TOKEN)
SCHEMA_DEFINE(pb_login_token, LOGIN_TOKEN)

#define LOGIN_RESPONSE(F, T)						\
	F(T, STRUCT, pb_login_token, token, "token", 0, NULL)
SCHEMA_DECLARE(pb_login_response, LOGIN_RESPONSE)
SCHEMA_DEFINE(pb_login_response, LOGIN_RESPONSE)

#define LOGOUT_REQUEST(F, T)						\
	F(T, STR, , token, "token", S_SECRET, NULL)			\
	F(T, STR, , datacenter, "datacenter", 0, NULL)
SCHEMA_DECLARE(pb_logout_request, LOGOUT_REQUEST)
SCHEMA_DEFINE(pb_logout_request, LOGOUT_REQUEST)

bool
grpc_login_decode(const uint8_t *p, size_t n, struct acl_login *out)
{
	struct pb_login_request	 in;
	struct acl_login_params	*auth;

	if (pb_decode(&pb_login_request_schema, p, n, &in) == -1)
		return false;
	auth = xcalloc(1, sizeof(*auth));
	auth->auth_method = xstrdup(in.auth_method);
	auth->bearer = xstrdup(in.bearer);
	for (size_t i = 0; i < in.meta.n; i++)
		strmap_put(&auth->meta, str_or(in.meta.item[i].key, ""),
		    str_or(in.meta.item[i].value, ""));
	*out = (struct acl_login){
		.datacenter = xstrdup(in.datacenter), .auth = auth
	};
	schema_clear(&pb_login_request_schema, &in);
	return true;
}

bool
grpc_logout_decode(const uint8_t *p, size_t n, struct acl_logout *out)
{
	struct pb_logout_request	in;

	if (pb_decode(&pb_logout_request_schema, p, n, &in) == -1)
		return false;
	*out = (struct acl_logout){
		.datacenter = in.datacenter, .token = in.token
	};
	return true;
}

void
grpc_login_encode(const struct acl_token *t, struct wbuf *w)
{
	struct pb_login_response out = { { t->accessor, t->secret } };

	pb_encode(&pb_login_response_schema, &out, w);
}
