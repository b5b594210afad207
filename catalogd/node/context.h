/*
 * catalogd's configuration and the handles of its parts.  A part keeps its own
 * state behind its handle, and has its own header.
 */
#ifndef CATALOGD_CONTEXT_H
#define CATALOGD_CONTEXT_H

#include "catalogd/acl/rights.h"
#include "catalogd/agent/registry/agent_files.h"
#include "catalogd/agent/registry/alias.h"
#include "catalogd/agent/api/api.h"
#include "catalogd/agent/sync/coord_send.h"
#include "catalogd/agent/sync/sync.h"
#include "catalogd/calls/link_calls.h"
#include "catalogd/calls/peers.h"
#include "catalogd/calls/route.h"
#include "catalogd/server/pool/pool.h"
#include "catalogd/server/server.h"
#include "catalogd/server/snapshot/import.h"
#include "catalogd/server/snapshot/periodic.h"
#include "catalogd/server/snapshot/rpc.h"
#include "catalogd/agent/views/said.h"
#include "catalogd/agent/views/views.h"
#include "common/privsep/child.h"
#include "common/types/sidecar.h"

struct catalogd {
	struct child		*child;
	struct ev		*ev;
	struct conf_agent	 conf;
	struct conf_catalog	 cat;
	/* Definitions in files, until all of them are there. */
	struct service_def_vec	 services;
	struct check_def_vec	 checks;

	struct tokens		*tokens;	/* this agent's own */
	struct rights		*rights;	/* resolves tokens */
	struct token_review	*review;
	struct dns_workers	*dns;

	struct agent		*agent;
	struct agent_files	*files;
	struct agent_api	*api;
	struct sync		*sync;
	struct route_call	*leave_call;	/* deregisters this node */
	struct sync_calls	*sync_calls;
	struct origin		*origin;	/* of a new log; NULL: none */
	struct server		*server;	/* NULL on a client */
	struct exchanges	*exchanges;	/* of snapshots */
	struct snap_files	*snap_files;	/* NULL: a client, or in memory */
	struct route		*route;
	struct link_calls	*calls;
	struct gossip		*gossip;
	struct coord_send	*coord;
	struct standby		*standby;	/* NULL: this node is none */
	struct takeover		*takeover;	/* NULL unless it has a vote */
	struct phases		*phases;		/* NULL until started */
	struct roots		*roots;		/* NULL until started */
	struct views		*views;
	struct lists		*lists;
	struct local_reads	*reads;		/* NULL on a server */
	struct aliases		*aliases;
	struct sidecars		*sidecars;	/* NULL without proxyd */
	struct sidecar_reports	*reports;
	struct catalogd_mesh	*mesh;
	struct containers	*containers;	/* NULL unless enabled */
	struct externals	*externals;	/* NULL unless enabled */
	struct externals	*shared_checks;	/* the same, on a server */

	struct ev_job		*job;		/* settle() */
	struct ev_timer		*timer;
	struct ev_timer		*alive;
	struct notes_own	*notes;		/* what others hear of us */
	struct hint_relay	*hints;
	struct maint_requests	*maint_requests;
	struct leader		*leader;	/* do the servers have one? */
	struct peer_table	 lan;
	bool			 silent;	/* no server responds to rpcd */
	bool			 started;
	bool			 leaving;
};

/* Runs what is due at the end of this turn of the loop. */
static inline void
catalogd_wake(struct catalogd *c)
{
	if (c->job != NULL)
		ev_job_set(c->job);
}

#endif
