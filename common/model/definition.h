/*
 * What the definition of a service or a check may say, and what it means:
 * written in a file, sent to the agent's API, or registered with the servers.
 * Pure.  The rules and their words are Consul's; where it lets one place say
 * what it refuses in another, the table in definition.c has a column for each.
 */
#ifndef COMMON_MODEL_DEFINITION_H
#define COMMON_MODEL_DEFINITION_H

#include <stdbool.h>
#include <stddef.h>

#include "common/model/check_kind.h"
#include "common/types/conf.h"
#include "common/types/rpc.h"

/* What is larger would not fit the messages between our processes, in which it
 * travels along with others. */
#define DEF_ID_MAX		1024
#define DEF_BYTES_MAX		262144

enum def_place {
	DEF_FILE,	/* of the configuration */
	DEF_API,	/* of the agent */
	DEF_DISK,	/* left by a former run, or by Consul's agent */
	DEF_CATALOG,	/* the servers' */
	DEF_PLACES
};

enum def_rule {
	DEF_NAME,	/* there is one */
	DEF_SIZE,	/* it fits our messages */
	DEF_LIMITS,	/* the servers take it; see common/types/limits.h */
	DEF_ADDRESS,	/* somebody has it: it is not 0.0.0.0 */
	DEF_PORTS,	/* named ports are valid, and no upstream picks one */
	DEF_WEIGHTS,	/* DNS can say them */
	DEF_META,
	DEF_PROXY,	/* Consul's servers find its fields */
	DEF_CONNECT,	/* and take it */
	DEF_DNS,	/* DNS can be asked for its name */
	DEF_CHECK,	/* the fields of a check go together */
	DEF_TEXT,	/* names that it sends have no control characters */
	DEF_STATUS,	/* passing, warning or critical */
	DEF_SCRIPTS,	/* this agent runs them */
	DEF_MINIMUM,	/* of an interval */
	DEF_ONE_TEST,	/* a check defines only the test that it runs */
	DEF_RULES
};

/* A rule that a definition breaks.  Texts are valid during the call. */
struct def_fault {
	enum def_rule		 rule;
	bool			 refused;	/* else a warning */
	const char		*why;
	const char		*remedy;	/* what to write; NULL: see why */
	const struct check_def	*check;		/* of the service; or NULL */
};
typedef void def_fault_fn(const struct def_fault *, void *arg);

/* Both tell fn of every rule that is broken, in the order in which Consul looks
 * for what it refuses.  scripts: the agent runs commands for such a place. */
void service_def_judge(const struct service_def *, enum def_place,
    bool scripts, def_fault_fn *, void *arg);
void check_def_judge(const struct check_def *, enum def_place, bool scripts,
    def_fault_fn *, void *arg);
/* As it is on disk and in the catalog. */
void node_service_judge(const struct node_service *, enum def_place,
    def_fault_fn *, void *arg);

/* What is below its minimum is raised to it. */
void check_def_raise(struct check_def *);
bool check_def_empty(const struct check_def *);
bool check_status_valid(const char *);
/*
 * Some check IDs are reserved for node health and for maintenance, in any case.
 * Returns the ID of the service that one is reserved for, which points into id;
 * "" if it is reserved for the node; or NULL if it is not reserved.
 */
const char *check_id_reserved_for(const char *id);
/* Returns true if the address is empty, an IP address or a host name. */
bool service_address_is_valid(const char *);
/* NULL, or why DNS cannot be asked for a service or node of that name. */
const char *dns_name_fault(const char *name);
/* Is it no metadata, in why's words?  reserved: keys of Consul's own may be. */
#define META_FAULT_MAX		1024
bool meta_fault(const struct strmap *, bool reserved, char *why, size_t size);

/* The definitions in `check` and `checks` that are not empty, in order.  The
 * array is the caller's to free, the elements are not. */
size_t service_def_checks(const struct service_def *,
    const struct check_def ***);
/* With every default filled in; out is the caller's to clear. */
void service_def_resolve(const struct service_def *, struct node_service *out);
/* The i-th of n checks of a service, from 0, as the servers are told of it; out
 * is the caller's to clear. */
void service_check_resolve(const struct node_service *,
    const struct check_def *, size_t i, size_t n, struct health_check *out);
/* The agent's defaults alone, for a service that comes from disk. */
void node_service_defaults(struct node_service *);
/* The servers' defaults; weights that DNS cannot say become 1. */
void node_service_repair(struct node_service *);
void health_check_defaults(struct health_check *);

#endif
