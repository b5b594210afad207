/*
 * What is known of a method before it is called: common/privsep/method.def as a table.
 *
 * A value that is 0 closes a door: answered by nobody, called by nobody, sent
 * once, no bytes of a request.  Schemas are not in the table: whoever reads
 * bodies takes theirs from method.def, so that no process has those of all
 * others in its memory.
 */
#ifndef COMMON_PRIVSEP_METHOD_H
#define COMMON_PRIVSEP_METHOD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/acl/acl.h"
#include "common/privsep/proc.h"

enum method_id {
#define METHOD(by, id, ...) METHOD_##id,
#include "common/privsep/method.def"
	METHODS		/* how many there are */
};

/* Who answers; method.def says more. */
enum method_by {
	METHOD_BY_NOBODY, METHOD_BY_DISCOD, METHOD_BY_GOSSIPD, METHOD_BY_AGENT,
	METHOD_BY_STORE, METHOD_BY_POOLS
};

/* Who calls, as bits: method.def says which of them a method lets in. */
enum method_caller {
	METHOD_FROM_HTTP	= 1,	/* apid */
	METHOD_FROM_OWN		= 2,	/* catalogd of this node */
	METHOD_FROM_WIRE	= 4,	/* an agent, by the network */
	METHOD_FROM_SERVER	= 8,	/* a server of the cluster, as well */
	METHOD_FROM_STRANGER	= 16	/* the network, without a certificate */
};

/*
 * The right that a method needs, as method.def says it: 0 is refused, a bit, or
 * one of METHOD_NEEDS().
 */
enum method_right {
	METHOD_ANYBODY	= 256,
	METHOD_NAMES	= 512,	/* the method's own judge decides */
	METHOD_ROWS	= 1024,	/* rows of the answer are left out */
	METHOD_KNOWN	= 2048	/* any token that there is */
};
#define METHOD_NEEDS(resource, access)	(1 + (resource) * 3 + (access))

/*
 * What a request may be at most.  A part is a value, key, list or map of its
 * msgpack: a byte each on the wire, and much more once decoded.
 */
struct method_limits {
	uint32_t	bytes, parts;
};

/*
 * A server gives each class of calls its own memory budget (rpcd/admission.h)
 * and its own queue.  It serves the queues in this order.
 */
enum method_class {
	METHOD_CLASS_WRITE,	/* writes and session renewals */
	METHOD_CLASS_READ,
	METHOD_CLASS_WATCH,	/* blocking queries */
	METHOD_CLASSES
};

/* Bytes of what method_admit() says; longer names are cut. */
#define METHOD_ERR_MAX	320

struct method {
	char		 name[48];	/* "Catalog.Register" */
	enum method_id	 id : 16;
	enum method_by	 by : 8;
	bool		 read;		/* changes nothing, may be repeated */
	uint8_t		 door;		/* METHOD_FROM_ bits */
	uint8_t		 size;		/* of its requests: method_limits() */
	uint16_t	 right;		/* METHOD_NEEDS(), or bits */
};

/* All of them, by id. */
extern const struct method method_list[METHODS];

/* NULL: there is no such method. */
const struct method *method_find(const char *name);
const struct method_limits *method_limits(const struct method *);
/* blocking: the request has an index to wait for. */
enum method_class method_class(const struct method *, bool blocking);
/* Returns true for a read that restarts a TTL, and so counts as a write. */
bool method_renews(const struct method *);
/* No host but this one may call it. */
bool method_private(const struct method *);
/* Its right, if it is always the same one.  False: it needs none, or depends. */
bool method_needs(const struct method *, enum acl_resource *,
    enum acl_access *);
/* The callers that a process speaks for, as METHOD_FROM_ bits. */
unsigned method_callers(enum proc);
/*
 * The method, if these callers may have it with that request.  NULL: err says
 * why not, in the words of peers.
 */
const struct method *method_admit(const char *name, const uint8_t *body,
    size_t len, unsigned callers, char *err, size_t errlen);

#endif
