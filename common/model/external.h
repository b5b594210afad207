/*
 * The names that mark external nodes and their checks in the catalog.
 */
#ifndef COMMON_MODEL_EXTERNAL_H
#define COMMON_MODEL_EXTERNAL_H

/* Node metadata and a check ID, as consul-esm has them. */
#define EXTERNAL_NODE_META	"external-node"
#define EXTERNAL_PROBE_META	"external-probe"
#define EXTERNAL_NODE_HEALTH	"externalNodeHealth"

/* Every output that an agent writes has this text, followed by its name. */
#define EXTERNAL_CHECKED_BY	"(checked by "

#endif
