/*
 * The table of the ports that this node's services and checks use.
 *
 * The table stores only facts, from which common/ports/rules.h computes the
 * uses that are in force.  The API refuses any other.  Files and stored
 * registrations always load, and do without what they cannot have.
 *
 * Every function accepts NULL for the table, which then permits everything.
 */
#ifndef CATALOGD_PORTS_PORTS_H
#define CATALOGD_PORTS_PORTS_H

#include "common/acl/acl.h"
#include "common/types/conf.h"
#include "common/types/msg.h"
#include "common/types/rpc.h"
#include "common/types/sidecar.h"

#define PORTS_RESERVED_MS	(10 * 60 * 1000)
/* The quota of services alone would allow a million named ports. */
#define PORTS_NAMED_MAX		16384

struct ports;

struct ports_env {
	/* The table reads the configuration in place. */
	const struct conf_agent		*conf;
	const struct conf_catalog	*cat;
	uint64_t			 max_listeners;
	/*
	 * Resolves a registration's token to a borrowed ACL, or to NULL if it
	 * is not valid.  It returns false if the result is not known yet.
	 */
	bool	(*resolve)(const char *secret, const struct acl **, void *arg);
	/* It is called when ports_exempt_check() has a new result. */
	void	(*check_changed)(const char *id, void *arg);
	void	*arg;
};

/* A service or a check.  All members are borrowed. */
struct port_registration {
	const char			*id, *owner, *token;
	const struct node_service	*service;	/* NULL for a check */
	const struct msg_check		*check;
	/* A file's service has this sidecar, for which no port was free. */
	const struct node_service	*portless;
	/* Its source is trusted. */
	bool				 trusted;
	const struct acl		*acl;		/* NULL if no request */
};

/* ---- table.c ---- */

/* Add the files and the stored registrations, and then call ports_loaded(). */
struct ports *ports_new(const struct ports_env *);
void ports_loaded(struct ports *);
void ports_free(struct ports *);

/* Adds or replaces the uses of a registration. */
void ports_set(struct ports *, const struct port_registration *);
/* Removes them.  With reserve, the upstreams and the target stay reserved. */
void ports_remove(struct ports *, const char *id, bool of_check, bool reserve);
/* Ends the reservations that a service's ID has left. */
void ports_release(struct ports *, const char *id);
/* Does what is due.  Returns when to call it again, or UINT64_MAX. */
uint64_t ports_run(struct ports *, uint64_t now);

size_t ports_count(const struct ports *);
/* Returns a number that grows with every change. */
uint64_t ports_changes(const struct ports *);

/* ---- decide.c ---- */

/* Applies the rules after changes.  Call it before the next three functions. */
void ports_decide(struct ports *);
/* Returns ports_changes() as of a sidecar's last change, or 0 if not served. */
uint64_t ports_version(const struct ports *, const char *id);
/* Removes from the settings what the sidecar may not use, and says why. */
void ports_restrict(const struct ports *, struct sidecar *,
    struct strs *problems);
/*
 * Returns NULL if a sidecar of that service may serve metrics at the address,
 * or else a static reason.  Metrics own no port, and yield to every other use.
 */
const char *ports_metrics_fault(const struct ports *, const char *service,
    const char *address);
/*
 * Returns NULL if a gateway may listen on the address, or a static reason.  The
 * rules are those by which the API admits an upstream of another program.
 */
const char *ports_gateway_refusal(struct ports *, const char *id,
    const char *address);
/* Fills in what checkd must guard.  The caller clears the list. */
void ports_list(const struct ports *, struct mesh_ports *);
/* Sets the members that exempt a check from the rules. */
void ports_exempt_check(const struct ports *, struct msg_check *);
/* Returns true if the table trusts the source of a service or check. */
bool ports_trusts(const struct ports *, const char *id, bool of_check);

struct port_conflict {
	const char	*id;		/* the ID of the service or check */
	bool		 of_check;
	const char	*address;
	const char	*rival;		/* NULL if it is the agent itself */
	bool		 reserved;	/* The rival has only a reservation. */
	bool		 inherited;	/* The use stays in force. */
};
/* Reports the first conflict of each service and check that has one. */
void ports_each_conflict(struct ports *,
    void (*)(const struct port_conflict *, void *arg), void *arg);

/* ---- admit.c ---- */

/* Returns NULL if the API may accept it, or a reason that the caller frees. */
char *ports_admit(struct ports *, const struct port_registration *,
    uint64_t now);
/* Returns true if the port is in the range of the sidecars' automatic ports. */
bool ports_in_range(const struct conf_catalog *, int64_t port);
/* Returns the service with the oldest use of the port on this host, or NULL. */
const char *ports_first_owner(const struct ports *, uint16_t port);
/* Sets the condition that names the largest user of that range. */
void ports_report_range(const struct ports *);

/* ---- record.c ---- */

#define RECORDED_CLAIMANT(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, BOOL, , of_check, "OfCheck", S_OMIT, NULL)			\
	F(T, STR, , owner, "Owner", 0, NULL)				\
	F(T, UINT, , trust, "Trust", S_OMIT, NULL)			\
	F(T, LIST, mesh_port, uses, "Uses", S_OMIT, NULL)
SCHEMA_DECLARE(recorded_claimant, RECORDED_CLAIMANT)

#define PORTS_RECORD(F, T)						\
	F(T, UINT, , version, "Version", 0, NULL)			\
	F(T, UINT, , arrivals, "Arrivals", 0, NULL)			\
	F(T, LIST, recorded_claimant, claimants, "Claimants", S_OMIT, NULL)
SCHEMA_DECLARE(ports_record, PORTS_RECORD)

/* Fills in an empty record for a restart. */
void ports_record(struct ports *, struct ports_record *);
/*
 * Loads the record, or else the lines of version 0.6.0. Call it before the
 * first registration. Without this call, every use counts as inherited.
 */
void ports_recall(struct ports *, const struct ports_record *,
    const struct strs *lines);

#endif
