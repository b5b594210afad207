/*
 * The owners of services, nodes, checks and requests.  See owner.h.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/model/owner.h"
#include "common/model/sidecar_def.h"
#include "common/types/rpc.h"

#define UUID_CHARS	36

const char *
owner_of_service(struct owner_name *o, const char *service)
{
	const char	*name = str_or(service, "");
	size_t		 len = strnlen(name, LIMITS_NAME_MAX);
	size_t		 suffix = strlen(SIDECAR_SUFFIX);

	if (len > suffix && strcmp(name + len - suffix, SIDECAR_SUFFIX) == 0)
		len -= suffix;
	(void)snprintf(o->text, sizeof(o->text), "service %.*s", (int)len,
	    name);
	return o->text;
}

/* The rows of one node can spell its name in different cases. */
const char *
owner_of_node(struct owner_name *o, const char *node)
{
	(void)snprintf(o->text, sizeof(o->text), "node %.*s", LIMITS_NAME_MAX,
	    str_or(node, ""));
	for (char *p = o->text; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	return o->text;
}

/* Without a service ID, the service's name is whatever the caller has sent. */
const char *
owner_of_check(struct owner_name *o, const struct health_check *c)
{
	return str_empty(c->service_id) ? owner_of_node(o, c->node) :
	    owner_of_service(o, c->service_name);
}

const char *
owner_of_token(struct owner_name *o, const char *accessor)
{
	if (str_empty(accessor))
		(void)snprintf(o->text, sizeof(o->text),
		    "callers without a known token");
	else
		(void)snprintf(o->text, sizeof(o->text), "token %.*s",
		    OWNER_SUBJECT_LEN, accessor);
	return o->text;
}

char *
owner_of_pair(const char *caller, const char *destination)
{
	char *key, *p;

	caller = str_or(caller, "");
	destination = str_or(destination, "");
	xasprintf(&key, "%zu %s %s", strlen(caller), caller, destination);
	for (p = strchr(key, '\0') - strlen(destination); *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	return key;
}

uint64_t
owner_hash_token(const void *secret, size_t len, uint64_t salt)
{
	const uint8_t	*p = secret;
	uint8_t		 lower[UUID_CHARS];
	uint64_t	 hash;

	if (len != sizeof(lower))
		return hash_bytes(secret, len, salt);
	for (size_t i = 0; i < len; i++)
		lower[i] = (uint8_t)tolower(p[i]);
	hash = hash_bytes(lower, len, salt);
	explicit_bzero(lower, len);
	return hash;
}

const uint8_t *
owner_find_token(const uint8_t *request, size_t len, size_t *n)
{
	struct rbuf	 r;
	const uint8_t	*p;

	rb_init(&r, request, len);
	for (size_t i = mp_get_map(&r); i > 0 && rb_ok(&r); i--) {
		p = mp_get_raw(&r, n);
		if (p != NULL && *n == 5 && memcmp(p, "Token", 5) == 0) {
			p = mp_get_raw(&r, n);
			return p != NULL && *n > 0 ? p : NULL;
		}
		mp_skip(&r);
	}
	return NULL;
}
