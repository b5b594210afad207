/*
 * Enrollment with a ticket.  See enroll.h.
 *
 *	a claim in secure.new/ -> Ticket.Join -> the credentials in secure.new/
 *	    -> earlier files moved aside -> secure.new/ renamed to secure/
 *
 * The same command resumes after a failure in any step.  The claim lets the
 * host use the ticket again, and the file "ticket", which is written last,
 * shows that a directory has the complete credentials of that ticket.
 */
#include <sys/stat.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/pki/ticket.h"
#include "common/types/errors.h"
#include "discod/config/config_int.h"
#include "discod/config/secrets.h"
#include "discod/provision/enroll.h"
#include "discod/provision/helper_run.h"
#include "discod/provision/secure.h"
#include "discod/provision/set_aside.h"

#define STAGING		"secure.new"
#define TICKET_FILE	"ticket"	/* the hash of the ticket's secret */

struct enrollment {
	const struct provision	*provision;
	char			*current;	/* the path of secure/ */
	char			*staging;
	char			 hash[TICKET_HASH_TEXT];
	struct ticket		 ticket;
	struct errand		 errand;
	const char		*former_token;
	bool			 changed;	/* old credentials are void */
	bool			 any_role;	/* the ticket decides */
	char			*moved_to;	/* the earlier files */
};

static char *
path_in(const char *dir, const char *name)
{
	char *path;

	xasprintf(&path, "%s/%s", dir, name);
	return path;
}

static char *
file_error(const char *action, const char *path)
{
	char *error;

	xasprintf(&error, "cannot %s %s: %s", action, path, strerror(errno));
	return error;
}

static bool
has_state(const char *dir)
{
	char *path = path_in(dir, SECURE_STATE_FILE);
	bool found = access(path, F_OK) == 0;

	free(path);
	return found;
}

/* Returns true if the directory has the credentials of this ticket. */
static bool
is_complete(const struct enrollment *e, const char *dir)
{
	char *path = path_in(dir, TICKET_FILE);
	char *hash = file_read(path, TICKET_HASH_TEXT, NULL);
	bool complete = hash != NULL && strcmp(hash, e->hash) == 0;

	free(hash);
	free(path);
	return complete && has_state(dir);
}

/* The option is the ticket itself, a file, or "-" for standard input. */
static char *
read_ticket(struct enrollment *e, const char *option)
{
	const char *reason = NULL;
	char *error, why[256];

	if (strncmp(option, TICKET_MARK, strlen(TICKET_MARK)) == 0)
		e->errand.ticket = xstrdup(option);
	else
		e->errand.ticket = secret_read(strcmp(option, "-") == 0 ?
		    "/dev/stdin" : option, &reason);
	/* A ticket that was pasted with a mistake is taken for a file name. */
	if (e->errand.ticket == NULL) {
		xasprintf(&error, "%s: %s", strchr(option, '/') != NULL ||
		    strlen(option) <= TICKET_CA_LEN ? option :
		    "-ticket is neither a ticket nor a readable file", reason);
		return error;
	}
	if (ticket_parse(e->errand.ticket, &e->ticket, why, sizeof(why)) == -1)
		return xstrdup(why);
	ticket_hash(e->ticket.secret, e->hash);
	return NULL;
}

/* Returns an error if a key contradicts a ticket for a new datacenter. */
static char *
check_new_datacenter(const struct config *cfg, const char *name)
{
	const struct values *v = cfg->values;
	enum key key;
	char *error;

	if (v_set(v, KEY_SERVER) && !v_bool(v, KEY_SERVER))
		key = KEY_SERVER;
	else if (v_bool(v, KEY_NON_VOTING))
		key = KEY_NON_VOTING;
	else if (v_set(v, KEY_DATACENTER) &&
	    strcmp(cfg->agent.datacenter, name) != 0)
		key = KEY_DATACENTER;
	else if (strcasecmp(str_or(v_str(v, KEY_PRIMARY_DC), ""), name) == 0)
		key = KEY_PRIMARY_DC;
	else
		return NULL;
	xasprintf(&error, "%s: %s conflicts with a ticket for the first server "
	    "of the datacenter %s; remove it first",
	    str_or(v_where(v, key), "the configuration"), config_keys[key].path,
	    name);
	return error;
}

/* Returns true if every server in the ticket has an address of this host. */
static bool
leads_only_here(const struct ticket *ticket)
{
	struct iface_vec ifaces = { 0 };
	struct sockaddr_storage server, own;
	bool here = true;

	ifaces_read(&ifaces);
	for (size_t i = 0; here && i < ticket->servers.n; i++) {
		here = false;
		if (addr_parse(ticket->servers.item[i], 0, &server) == -1)
			break;
		for (size_t k = 0; !here && k < ifaces.n; k++)
			here = addr_parse(ifaces.item[k].ip, 0, &own) == 0 &&
			    addr_equal_ip(&server, &own);
	}
	ifaces_clear(&ifaces);
	return here;
}

/* Reads the claim of an earlier attempt, or stores a new one. */
static char *
prepare_claim(struct enrollment *e)
{
	char *path = path_in(e->staging, SECURE_CLAIM), *error = NULL;
	char *claim;
	size_t len = 0;

	claim = file_read(path, TICKET_SECRET_LEN, &len);
	if (claim != NULL && len == TICKET_SECRET_LEN)
		bytes_set(&e->errand.claim, claim, len);
	else
		error = secure_make_claim(e->staging, &e->errand.claim);
	free(claim);
	free(path);
	return error;
}

/* Only the servers know a ticket's role, and a refusal does not use it up. */
static char *
redeem(struct enrollment *e)
{
	char *error = errand_run(e->provision, PROC_RPCD, &e->errand), *advice;

	if (e->any_role && err_is_server_ticket(error)) {
		free(error);
		str_set(&e->errand.error, NULL);
		e->errand.state.server = true;
		error = errand_run(e->provision, PROC_RPCD, &e->errand);
	}
	if (error == NULL || e->errand.refused || !leads_only_here(&e->ticket))
		return error;
	xasprintf(&advice, "%s; this host has that address too, so it has "
	    "connected to itself; if your hosts share one address, as virtual "
	    "machines behind NAT do, set advertise_addr on each to an address "
	    "that the others can reach, restart the agents, and create a new "
	    "ticket", error);
	free(error);
	return advice;
}

/* Obtains the credentials and writes them to the staging directory. */
static char *
fetch(struct enrollment *e)
{
	const struct conf_agent *agent = &e->provision->cfg->agent;
	char *marker = path_in(e->staging, TICKET_FILE);
	char *ca_key = path_in(e->staging, SECURE_CA_KEY), *error;
	char *founding = path_in(e->staging, SECURE_FOUNDING);
	const bool founds = e->ticket.founds[0] != '\0';

	str_set(&e->errand.node, agent->node_name);
	str_set(&e->errand.state.agent, e->former_token);
	e->errand.state.server = agent->server || founds;
	if ((error = prepare_claim(e)) == NULL &&
	    (error = redeem(e)) == NULL) {
		e->changed = true;
		/* These may be left from an attempt with another ticket. */
		(void)file_remove(marker);
		(void)file_remove(ca_key);
		(void)file_remove(founding);
		error = secure_store(e->staging, &e->errand);
	}
	if (error == NULL && founds &&
	    file_write_atomic(founding, "\n", 1, 0600) == -1)
		error = file_error("write", founding);
	if (error == NULL &&
	    file_write_atomic(marker, e->hash, strlen(e->hash), 0600) == -1)
		error = file_error("write", marker);
	free(founding);
	free(ca_key);
	free(marker);
	return error;
}

static bool
is_same_cluster(const struct enrollment *e)
{
	char *old = secure_cluster_id(e->current);
	char *new = secure_cluster_id(e->staging);
	bool same = !str_empty(old) && strcmp(old, str_or(new, "")) == 0;

	free(new);
	free(old);
	return same;
}

static char *
install(struct enrollment *e)
{
	char *claim = path_in(e->current, SECURE_CLAIM), *error;

	e->changed = true;
	error = set_aside(e->provision->cfg->data_dir, is_same_cluster(e),
	    &e->moved_to);
	if (error == NULL && (rename(e->staging, e->current) == -1 ||
	    file_sync_dir_of(e->current) == -1))
		error = file_error("install", e->staging);
	if (error == NULL)
		(void)file_remove(claim);
	free(claim);
	return error;
}

static char *
replace_credentials(struct enrollment *e)
{
	char *error;
	int lock = -1;

	if (e->ticket.founds[0] != '\0' && (error = check_new_datacenter(
	    e->provision->cfg, e->ticket.founds)) != NULL)
		return error;
	error = data_dir_lock(e->provision->cfg->data_dir, &lock);
	if (error == NULL && !is_complete(e, e->staging))
		error = fetch(e);
	if (error == NULL)
		error = install(e);
	if (lock != -1)
		close(lock);
	return error;
}

static char *
enroll(struct enrollment *e)
{
	const struct config *cfg = e->provision->cfg;
	char *error, *advice;

	e->current = config_secure_path(cfg->data_dir, "");
	e->staging = path_in(cfg->data_dir, STAGING);
	error = read_ticket(e, cfg->ticket);
	if (error == NULL && !is_complete(e, e->current))
		error = replace_credentials(e);
	if (!err_is_timeout(error))
		return error;
	xasprintf(&advice, "%s; the ticket is still valid for this host, so "
	    "you can repeat the same command", error);
	free(error);
	return advice;
}

static void
enrollment_clear(struct enrollment *e)
{
	schema_clear(&errand_schema, &e->errand);
	ticket_clear(&e->ticket);
	free(e->moved_to);
	free(e->staging);
	free(e->current);
}

enum enroll_result
enroll_host(const struct provision *provision, char **message)
{
	struct enrollment e = { .provision = provision };
	enum enroll_result result = ENROLL_DONE;

	/* An old ticket in the options must not keep a host from booting. */
	if ((*message = enroll(&e)) != NULL)
		result = !e.changed && has_state(e.current) ? ENROLL_SKIPPED :
		    ENROLL_FAILED;
	else if (e.moved_to != NULL)
		xasprintf(message, "this host has enrolled; its earlier files "
		    "are now in %s", e.moved_to);
	enrollment_clear(&e);
	return result;
}

char *
enroll_in_any_role(const struct provision *provision, const char *former_token,
    char **moved_to)
{
	/* A rename does not change the role. */
	struct enrollment e = { .provision = provision,
	    .former_token = former_token, .any_role = former_token == NULL &&
	    !v_set(provision->cfg->values, KEY_SERVER) };
	char *error = enroll(&e);

	*moved_to = xstrdup(e.moved_to);
	enrollment_clear(&e);
	return error;
}

bool
enroll_has_used(const char *data_dir, const struct ticket *ticket)
{
	struct enrollment e = { .current = config_secure_path(data_dir, "") };
	bool used;

	ticket_hash(ticket->secret, e.hash);
	used = is_complete(&e, e.current);
	enrollment_clear(&e);
	return used;
}

char *
enroll_suspend(const char *data_dir)
{
	char *current = config_secure_path(data_dir, "");
	char *staging = path_in(data_dir, STAGING), *error = NULL;

	if (rename(current, staging) == -1)
		error = file_error("rename", current);
	free(staging);
	free(current);
	return error;
}
