/*
 * Passes the table of ports (ports/ports.h) on to checkd, to the
 * sidecars and to the disk.  A sidecar gets a new listener only after checkd
 * has confirmed the list of ports, so no check can reach it.  The file of the
 * ports also holds the reserved IDs (agent/reserved_ids.h).
 */
#include <stdlib.h>

#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/reserved_ids.h"
#include "catalogd/node/mesh.h"
#include "catalogd/agent/sidecar/reports.h"
#include "catalogd/agent/sidecar/sidecars.h"

/*
 * The pause after a pass grows with the claims that it handles.  Every changed
 * sidecar waits for the next announcement, so that pause has a limit.
 */
#define CLAIMS_PER_MS	10
#define ANNOUNCE_MAX_MS	500
#define RECORD_PAUSE_MS	50

/* announced and recorded are the versions last sent to checkd and to disk. */
struct catalogd_mesh {
	struct mesh_ports	 sent;		/* to checkd */
	uint64_t		 announced, recorded;
	uint64_t		 announce_at, record_at; /* earliest */
	bool			 outdated;	/* the list may have changed */
	bool			 unconfirmed;	/* checkd has yet to respond */
};

static void
confirm(struct catalogd *c)
{
	c->mesh->unconfirmed = false;
	sidecars_confirm(c->sidecars, c->mesh->announced);
}

static void
announce(struct catalogd *c, bool new_link)
{
	struct catalogd_mesh	*m = c->mesh;
	struct ipc		*checkd = child_link(c->child, PROC_CHECKD);
	struct mesh_ports	 list;

	ports_decide(c->agent->ports);
	ports_list(c->agent->ports, &list);
	sidecars_add_listeners(c->sidecars, &list);
	m->announced = ports_changes(c->agent->ports);
	m->outdated = false;
	m->unconfirmed = checkd != NULL && (new_link ||
	    !schema_equal(&mesh_ports_schema, &list, &m->sent));
	if (m->unconfirmed)
		ipc_send_schema(checkd, IMSG_MESH_PORTS, 0, &mesh_ports_schema,
		    &list);
	else
		confirm(c);
	schema_clear(&mesh_ports_schema, &m->sent);
	m->sent = list;
}

static uint64_t
record_version(const struct catalogd *c)
{
	return ports_changes(c->agent->ports) +
	    reserved_ids_changes(c->agent->reserved_ids);
}

static void
record(struct catalogd *c)
{
	ports_decide(c->agent->ports);
	if (c->mesh->recorded != record_version(c))
		agent_files_save_claims(c->files, c->agent);
	c->mesh->recorded = record_version(c);
}

uint64_t
catalogd_mesh_run(struct catalogd *c, uint64_t now)
{
	struct catalogd_mesh	*m = c->mesh;
	uint64_t		 at = ports_run(c->agent->ports, now);
	uint64_t		 pause_ms;

	pause_ms = ports_count(c->agent->ports) / CLAIMS_PER_MS;
	m->outdated |= m->announced != ports_changes(c->agent->ports);
	if (m->outdated && !m->unconfirmed) {
		if (now >= m->announce_at) {
			announce(c, false);
			m->announce_at = now + (pause_ms < ANNOUNCE_MAX_MS ?
			    pause_ms : ANNOUNCE_MAX_MS);
		} else if (m->announce_at < at)
			at = m->announce_at;
	}
	if (m->recorded == record_version(c))
		return at;
	if (now < m->record_at)
		return m->record_at < at ? m->record_at : at;
	record(c);
	m->record_at = now + RECORD_PAUSE_MS + pause_ms;
	return at;
}

void
catalogd_mesh_link(struct catalogd *c)
{
	announce(c, true);
	catalogd_wake(c);
}

void
catalogd_mesh_confirmed(struct catalogd *c)
{
	confirm(c);
	catalogd_wake(c);
}

void
catalogd_mesh_observed(struct catalogd *c, const struct imsg *m)
{
	struct proxy_status status;

	if (c->sidecars == NULL || !imsg_read(m, &proxy_status_schema, &status))
		return;
	sidecar_reports_replace(c->reports, &status);
	c->mesh->outdated = true;
}

void
catalogd_mesh_status(const struct catalogd *c, struct proxy_status *status)
{
	sidecars_status(c->sidecars, status);
	sidecar_reports_list(c->reports, status, ev_now(c->ev));
}

void
catalogd_mesh_metrics(const struct catalogd *c, struct strmap *numbers)
{
	struct proxy_status status;

	catalogd_mesh_status(c, &status);
	sidecar_reports_metrics(c->reports, &status, numbers);
	schema_clear(&proxy_status_schema, &status);
}

void
catalogd_mesh_start(struct catalogd *c)
{
	c->mesh = xcalloc(1, sizeof(*c->mesh));
	c->reports = sidecar_reports_new(c->agent);
}

void
catalogd_mesh_stop(struct catalogd *c)
{
	if (c->mesh == NULL)
		return;
	record(c);
	schema_clear(&mesh_ports_schema, &c->mesh->sent);
	sidecar_reports_free(c->reports);
	free(c->mesh);
}
