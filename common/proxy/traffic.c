/*
 * The counters of a sidecar's connections; see traffic.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/net/relay.h"
#include "common/proxy/traffic.h"

/* The callers of all sidecars, so that their status fits into one message. */
#define ENGINE_CALLERS_MAX	16384
#define CALLER_NAME_MAX		256

/* ---- destinations ---- */

struct traffic_cluster *
traffic_cluster_ref(struct engine_sidecar *sidecar, const char *name,
    const char *datacenter)
{
	struct traffic_cluster *cluster;

	LIST_FOREACH(cluster, &sidecar->clusters, entry)
		if (str_equal(cluster->name, name) &&
		    str_equal(cluster->datacenter, datacenter))
			break;
	if (cluster == NULL) {
		cluster = xcalloc(1, sizeof(*cluster));
		cluster->name = xstrdup(str_or(name, ""));
		cluster->datacenter = xstrdup(str_or(datacenter, ""));
		LIST_INSERT_HEAD(&sidecar->clusters, cluster, entry);
	}
	cluster->refs++;
	return cluster;
}

void
traffic_cluster_unref(struct traffic_cluster *cluster)
{
	if (cluster == NULL || --cluster->refs > 0)
		return;
	LIST_REMOVE(cluster, entry);
	free(cluster->name);
	free(cluster->datacenter);
	free(cluster);
}

/* A numbered table has only the healthy instances, and no count of the rest. */
static void
count_instances(const struct engine_listener *listener,
    struct traffic_cluster *cluster)
{
	const struct upstream_target	*target;
	const struct instance_table	*table;

	cluster->healthy = cluster->members = 0;
	cluster->has_members = true;
	for (size_t i = 0; i < listener->tables->n; i++) {
		target = &listener->upstream->targets.item[i];
		if ((table = listener->tables->of[i]) != NULL)
			cluster->healthy += instance_table_list(table)->n;
		cluster->members += target->unusable;
		cluster->has_members &= target->table == 0;
	}
	cluster->members += cluster->healthy;
}

/* Like Envoy, it takes the application for one healthy instance. */
void
traffic_count_members(struct engine_sidecar *sidecar)
{
	const struct engine_listener	*listener;
	struct traffic_cluster		*cluster;

	LIST_FOREACH(cluster, &sidecar->clusters, entry) {
		cluster->has_members = str_empty(cluster->name);
		cluster->healthy = cluster->members = cluster->has_members;
	}
	TAILQ_FOREACH(listener, &sidecar->listeners, entry)
		if (listener->upstream != NULL)
			count_instances(listener, listener->path.cluster);
}

void
traffic_begin(struct engine_conn *conn, const struct engine_listener *listener)
{
	struct traffic_cluster *cluster;

	if (listener == NULL)
		return;
	cluster = conn->cluster = listener->path.cluster;
	cluster->refs++;
	cluster->attempts++;
	cluster->open++;
	if (listener->upstream != NULL)
		relay_count(conn->relay, &cluster->received, &cluster->sent);
	else
		relay_count(conn->relay, &cluster->sent, &cluster->received);
}

void
traffic_end(struct engine_conn *conn)
{
	if (conn->cluster != NULL)
		conn->cluster->open--;
	traffic_cluster_unref(conn->cluster);
	if (conn->admitter != NULL)
		conn->admitter->admitted--;
	traffic_cluster_unref(conn->admitter);
	conn->cluster = conn->admitter = NULL;
}

/* ---- callers ---- */

/*
 * Returns the caller's entry, or NULL if there is no room.  The list has the
 * most recent caller first, and a new one evicts the last of a full list.
 */
static struct sidecar_caller *
find_caller(struct engine_sidecar *sidecar, const char *name)
{
	struct sidecar_caller_vec	*list = &sidecar->status.callers;
	struct sidecar_caller		 found;
	size_t				 i = 0;

	while (i < list->n && strcmp(list->item[i].service, name) != 0)
		i++;
	if (i == list->n) {
		if (list->n < SIDECAR_CALLERS_MAX &&
		    sidecar->engine->callers < ENGINE_CALLERS_MAX) {
			(void)VEC_ADD(list);
			sidecar->engine->callers++;
		} else if (list->n > 0)
			schema_clear(&sidecar_caller_schema, &list->item[--i]);
		else
			return NULL;
		list->item[i] = (struct sidecar_caller){
			.service = xstrdup(name)
		};
	}
	found = list->item[i];
	memmove(&list->item[1], &list->item[0], i * sizeof(found));
	list->item[0] = found;
	return &list->item[0];
}

void
traffic_count_caller(struct engine_conn *conn, enum caller_outcome outcome,
    const char *error)
{
	struct sidecar_caller *caller;

	if (strlen(conn->caller) > CALLER_NAME_MAX ||
	    (caller = find_caller(conn->sidecar, conn->caller)) == NULL)
		return;
	caller->connections += outcome == CALLER_CONNECTED;
	caller->denied += outcome == CALLER_DENIED;
	caller->failures += outcome == CALLER_FAILED;
	if (error == NULL)
		return;
	str_set(&caller->last_error, error);
	caller->last_error_at = gotime_of(ev_wall_ns());
}
