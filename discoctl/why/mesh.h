/*
 * "discoctl why SOURCE DESTINATION": the diagnosis of a connection in the
 * service mesh.
 */
#ifndef DISCOCTL_WHY_MESH_H
#define DISCOCTL_WHY_MESH_H

#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

/*
 * Fills in a result that the caller clears.  It prints nothing.  The datacenter
 * of the destination may be NULL.
 */
void why_mesh(struct ctl *, const char *source, const char *destination,
    const char *datacenter, struct why *);

#endif
