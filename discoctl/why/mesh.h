/*
 * "discoctl why SOURCE DESTINATION": the diagnosis of a connection in the
 * service mesh.
 */
#ifndef DISCOCTL_WHY_MESH_H
#define DISCOCTL_WHY_MESH_H

#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

#define SIDECARS_PATH	"/v1/disco/sidecars?all"

/*
 * Fills in a result that the caller clears.  It prints nothing.  The datacenter
 * of the destination may be NULL.
 */
void why_mesh(struct ctl *, const char *source, const char *destination,
    const char *datacenter, struct why *);
/*
 * Returns two sentences, which the caller frees, if the intentions deny the
 * connection, and otherwise NULL.  It tries no connection.  It replaces
 * *target with the service whose intentions decide, which the caller frees.
 */
char *why_mesh_denial(struct ctl *, const char *source, const char *destination,
    const char *datacenter, char **target);
/*
 * Returns a sentence on the parts of a router or splitter that need HTTP, or
 * NULL.  The caller frees it.  The entry's tree is modified.
 */
char *why_mesh_routing(struct json *entry);

#endif
