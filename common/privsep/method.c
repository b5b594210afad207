/*
 * The table of methods.  See method.def.
 */
#include <stdio.h>
#include <string.h>

#include "common/privsep/method.h"
#include "common/codec/msgpack.h"
#include "common/base/util.h"
#include "common/types/errors.h"

enum { WRITE, READ };

enum {
	HTTP = METHOD_FROM_HTTP,
	OWN = METHOD_FROM_OWN,
	HTTP_OWN = HTTP | OWN,
	WIRE = METHOD_FROM_WIRE,
	OPEN = HTTP | WIRE,
	STRANGERS = WIRE | METHOD_FROM_STRANGER,
	SERVERS = HTTP | METHOD_FROM_SERVER
};

enum {
	NOBODY = 0,
	ANYBODY = METHOD_ANYBODY,
	KNOWN = METHOD_KNOWN,
	NAMES = METHOD_NAMES,
	ROWS = METHOD_ROWS,
	NAMES_ROWS = NAMES | ROWS,
	ACL_READ = METHOD_NEEDS(ACL_ACL, MAY_READ),
	ACL_WRITE = METHOD_NEEDS(ACL_ACL, MAY_WRITE),
	AGENT_READ = METHOD_NEEDS(ACL_AGENT, MAY_READ),
	AGENT_WRITE = METHOD_NEEDS(ACL_AGENT, MAY_WRITE),
	KEYRING_READ = METHOD_NEEDS(ACL_KEYRING, MAY_READ),
	OPERATOR_READ = METHOD_NEEDS(ACL_OPERATOR, MAY_READ),
	OPERATOR_WRITE = METHOD_NEEDS(ACL_OPERATOR, MAY_WRITE)
};

enum { ASK, PUT, CSR };
static const struct method_limits limits[] = {
	/* Names, filters and options fit into a URL. */
	[ASK] = { 2u << 20, 4096 },
	/*
	 * The log takes 8 MB of what users write, and the network's encoding is
	 * longer, for it has the unset fields, too.  A full transaction has some
	 * 30,000 parts.
	 */
	[PUT] = { 32u << 20, 1u << 18 },
	/* Of some hundred names, on a key of 8,192 bits. */
	[CSR] = { 65536, 64 }
};

const struct method method_list[METHODS] = {
#define METHOD(who, tag, text, access, callers, need, req, ans, most)	\
	[METHOD_##tag] = { .name = text, .id = METHOD_##tag,		\
	    .by = METHOD_BY_##who, .read = access, .door = callers,	\
	    .right = need, .size = most },
#include "common/privsep/method.def"
};

/* By the hash of the name: 1 + the method's number, behind others of that hash. */
#define SLOTS	512
_Static_assert(METHODS < UINT8_MAX && METHODS * 2 < SLOTS, "room for all");

static size_t
slot_of(const char *name)
{
	return hash_bytes(name, strlen(name), 0) % SLOTS;
}

static void
fill(uint8_t slots[SLOTS])
{
	size_t	i, at;

	for (i = 0; i < METHODS; i++) {
		at = slot_of(method_list[i].name);
		while (slots[at] != 0)
			at = (at + 1) % SLOTS;
		slots[at] = (uint8_t)(i + 1);
	}
}

/* Each call looks for its method several times. */
const struct method *
method_find(const char *name)
{
	static uint8_t	slots[SLOTS];
	static bool	filled;
	size_t		at;

	if (!filled)
		fill(slots);
	filled = true;
	for (at = slot_of(name); slots[at] != 0; at = (at + 1) % SLOTS)
		if (strcmp(method_list[slots[at] - 1].name, name) == 0)
			return &method_list[slots[at] - 1];
	return NULL;
}

const struct method_limits *
method_limits(const struct method *m)
{
	return &limits[m->size];
}

bool
method_renews(const struct method *m)
{
	return m->id == METHOD_session_renew || m->id == METHOD_lease_renew ||
	    m->id == METHOD_shared_renew;
}

enum method_class
method_class(const struct method *m, bool blocking)
{
	if (!m->read || method_renews(m))
		return METHOD_CLASS_WRITE;
	return blocking ? METHOD_CLASS_WATCH : METHOD_CLASS_READ;
}

bool
method_private(const struct method *m)
{
	return (m->door & (METHOD_FROM_WIRE | METHOD_FROM_SERVER)) == 0;
}

bool
method_needs(const struct method *m, enum acl_resource *resource,
    enum acl_access *access)
{
	unsigned	need = m->right - METHOD_NEEDS(0, 0);

	if (m->right == NOBODY || m->right >= METHOD_ANYBODY)
		return false;
	*resource = need / 3;
	*access = need % 3;
	return true;
}

unsigned
method_callers(enum proc p)
{
	switch (p) {
	case PROC_APID:
		return METHOD_FROM_HTTP;
	case PROC_CATALOGD:
		return METHOD_FROM_OWN;
	case PROC_RPCD:		/* which knows who is a server */
		return METHOD_FROM_WIRE | METHOD_FROM_SERVER;
	default:
		return 0;
	}
}

/* Is there any method of this one's service, which the caller may know of? */
static bool
service_known(const char *name, unsigned callers)
{
	size_t	i, len = (size_t)(strrchr(name, '.') - name) + 1;

	for (i = 0; i < METHODS; i++)
		if ((method_list[i].door & callers) != 0 &&
		    strncmp(method_list[i].name, name, len) == 0)
			return true;
	return false;
}

static size_t
parts(const uint8_t *body, size_t len)
{
	struct rbuf	r;

	rb_init(&r, body, len);
	return mp_skip_within(&r, MP_DEPTH_MAX);
}

/* Does the request keep its method's limits?  False: err says which it breaks. */
static bool
request_fits(const struct method *m, const uint8_t *body, size_t len, char *err,
    size_t errlen)
{
	const struct method_limits	*max = method_limits(m);

	if (len > max->bytes)
		(void)snprintf(err, errlen,
		    "request too large: %zu bytes, but %s accepts at most %u",
		    len, m->name, max->bytes);
	else if (len > max->parts && parts(body, len) > max->parts)
		(void)snprintf(err, errlen,
		    "request too large: %s accepts at most %u values", m->name,
		    max->parts);
	else
		return true;
	return false;
}

const struct method *
method_admit(const char *name, const uint8_t *body, size_t len,
    unsigned callers, char *err, size_t errlen)
{
	const struct method	*m = method_find(name);

	if (strchr(name, '.') == NULL)
		(void)snprintf(err, errlen, "rpc: service/method request "
		    "ill-formed: %s", name);
	else if (m == NULL || (m->door & callers) == 0)
		(void)snprintf(err, errlen, ERR_CANNOT_FIND "%s %s",
		    service_known(name, callers) ? "method" : "service", name);
	else if (request_fits(m, body, len, err, errlen))
		return m;
	return NULL;
}
