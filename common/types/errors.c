/*
 * Predicates for the error texts of Consul's protocol.  See errors.h.
 */
#include <string.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "common/codec/go_string.h"
#include "common/types/errors.h"

/* Followed by the ID, the name and ERR_NAME_RESERVED. */
#define ERR_RENAME_PREFIX \
	"failed inserting node: Error while renaming Node ID: "

/* What a process puts before an error that it passes on. */
static const char *const wrappers[] = {
	ERR_CALL_PREFIX,
	/* Consul's servers: resolving a token failed; old versions' prefix. */
	"Error communicating with the ACL Datacenter: ", "rpc error: ",
	/* Consul's servers from 1.15, before ERR_ACL_NOT_FOUND. */
	"token does not exist: ", "token has expired: "
};

static bool
begins(const char *error, const char *text)
{
	return error != NULL && strncmp(error, text, strlen(text)) == 0;
}

static bool
equals(const char *error, const char *text)
{
	return error != NULL && strcmp(error, text) == 0;
}

/* Returns the rest of the error after text, or NULL if it starts otherwise. */
static const char *
after(const char *error, const char *text)
{
	return begins(error, text) ? error + strlen(text) : NULL;
}

/* Returns the original error, without the prefixes that were added to it. */
static const char *
unwrap(const char *error)
{
	const char	*rest;

	for (size_t i = 0; i < NELEM(wrappers);)
		if ((rest = after(error, wrappers[i++])) != NULL) {
			error = rest;
			i = 0;
		}
	return error;
}

static bool
caused_by(const char *error, const char *text)
{
	return begins(unwrap(error), text);
}

/* Matches start, then a name without spaces, then a space and text. */
static bool
caused_by_named(const char *error, const char *start, const char *text)
{
	const char	*name = after(unwrap(error), start);

	return name != NULL && begins(after(strchr(name, ' '), " "), text);
}

/*
 * Returns true if a connection failed with this text.  The reason for a failed
 * dial has several parts, none of which comes from the request.
 */
static bool
transport_failed(const char *error, const char *text)
{
	error = unwrap(error);
	return equals(error, text) ||
	    (begins(error, ERR_DIAL_PREFIX) && strstr(error, text) != NULL);
}

/* ---- access control ---- */

bool
err_is_permission_denied(const char *error)
{
	return caused_by(error, ERR_PERMISSION_DENIED);
}

bool
err_is_acl_not_found(const char *error)
{
	return caused_by(error, ERR_ACL_NOT_FOUND);
}

bool
err_is_acl_disabled(const char *error)
{
	return caused_by(error, ERR_ACL_DISABLED);
}

/* An error that the server only passed on has more than one prefix. */
bool
err_is_acl_disabled_there(const char *error)
{
	return error != NULL && (strcmp(error, ERR_ACL_DISABLED) == 0 ||
	    strcmp(error, ERR_CALL_PREFIX ERR_ACL_DISABLED) == 0);
}

bool
err_is_keyring_open(const char *error)
{
	return caused_by(error, ERR_KEYRING_OPEN);
}

bool
err_is_acl_bootstrapped(const char *error)
{
	/* The HTTP API reports it as a denial. */
	return caused_by(error, ERR_ACL_BOOTSTRAPPED) ||
	    caused_by(after(error, ERR_PERMISSION_DENIED ": "),
	    ERR_ACL_BOOTSTRAPPED);
}

bool
err_is_denial(const char *error)
{
	return err_is_permission_denied(error) || err_is_acl_not_found(error);
}

char *
err_denial_new(const char *accessor, const char *resource, const char *access,
    const char *name)
{
	struct wbuf	w;

	wb_init(&w, 0);
	wb_str(&w, ERR_PERMISSION_DENIED ": token");
	if (!str_empty(accessor))
		wb_printf(&w, " with AccessorID '%s'", accessor);
	if (resource == NULL)
		wb_str(&w, " lacks a permission that this request needs");
	else
		wb_printf(&w, " lacks permission '%s:%s'", resource, access);
	if (resource != NULL && !str_empty(name)) {
		wb_str(&w, " on ");
		go_quote(&w, name);
	}
	return wb_detach_str(&w);
}

size_t
err_brief_length(const char *error)
{
	const char	*denial = strstr(error, ERR_PERMISSION_DENIED ": token");

	if (denial == NULL ||
	    (!err_is_permission_denied(error) && denial != error))
		return strlen(error);
	return (size_t)(denial - error) + strlen(ERR_PERMISSION_DENIED);
}

const char *
err_agent_denial(const char *error)
{
	const char	*rest = after(error, ERR_PERMISSION_DENIED);

	if (rest == NULL)
		return NULL;
	return begins(rest, ": Missing") ? after(rest, ": ") :
	    ERR_PERMISSION_DENIED;
}

/* ---- reaching a server ---- */

bool
err_is_no_leader(const char *error)
{
	return caused_by(error, ERR_NO_LEADER);
}

bool
err_is_no_servers(const char *error)
{
	return begins(error, ERR_NO_SERVERS);
}

bool
err_is_no_dc_path(const char *error)
{
	return caused_by(error, ERR_NO_DC_PATH);
}

bool
err_is_response_too_large(const char *error)
{
	return caused_by(error, ERR_RESPONSE_TOO_LARGE);
}

bool
err_is_rate_limited(const char *error)
{
	return caused_by(error, ERR_RATE_LIMITED) || err_is_overloaded(error);
}

bool
err_is_overloaded(const char *error)
{
	return caused_by(error, ERR_OVERLOADED) ||
	    caused_by(error, ERR_RETRY_ELSEWHERE);
}

bool
err_is_retry_later(const char *error)
{
	return caused_by(error, ERR_RETRY_LATER);
}

bool
err_is_not_executed(const char *error)
{
	return err_is_no_leader(error) || err_is_no_servers(error) ||
	    begins(error, ERR_DIAL_PREFIX);
}

bool
err_is_connection_refused(const char *error)
{
	return transport_failed(error, "Connection refused");
}

bool
err_is_connection_lost(const char *error)
{
	return equals(error, ERR_EOF) ||
	    transport_failed(error, "stream closed") ||
	    transport_failed(error, "session shutdown");
}

bool
err_is_path_lost(const char *error)
{
	return err_is_connection_lost(error) ||
	    transport_failed(error, ERR_EOF) ||
	    transport_failed(error, "unexpected " ERR_EOF);
}

bool
err_is_leadership_lost(const char *error)
{
	return caused_by(error, ERR_LEADERSHIP_LOST);
}

bool
err_is_timeout(const char *error)
{
	return caused_by(error, "timed out");
}

bool
err_is_deadline(const char *error)
{
	return error != NULL && strstr(error, ERR_DEADLINE) != NULL;
}

bool
err_is_unimplemented(const char *error)
{
	return caused_by(error, ERR_CANNOT_FIND);
}

bool
err_is_unknown_method(const char *error)
{
	return caused_by(error, ERR_CANNOT_FIND "method");
}

bool
err_is_bad_request(const char *error)
{
	return begins(error, ERR_CANNOT_FIND) ||
	    begins(error, "rpc: service/method request ill-formed") ||
	    begins(error, "codec.decoder: ");
}

/* ---- objects ---- */

bool
err_is_query_not_found(const char *error)
{
	return caused_by(error, ERR_QUERY_NOT_FOUND);
}

bool
err_is_no_chain(const char *error)
{
	return caused_by(error, ERR_NO_CHAIN);
}

bool
err_is_intention_not_found(const char *error)
{
	return equals(unwrap(error), ERR_INTENTION_NOT_FOUND);
}

bool
err_is_connect_disabled(const char *error)
{
	return caused_by(error, ERR_CONNECT_DISABLED);
}

bool
err_is_ca_state_read_only(const char *error)
{
	return equals(unwrap(error), ERR_CA_STATE_READ_ONLY);
}

bool
err_is_not_registered(const char *error)
{
	return caused_by(error, ERR_UNKNOWN_SERVICE) ||
	    caused_by(error, ERR_UNKNOWN_CHECK);
}

bool
err_is_node_conflict(const char *error)
{
	return caused_by(error, ERR_RENAME_PREFIX) ||
	    caused_by_named(error, "Node ID ", ERR_ID_IN_USE);
}

bool
err_is_node_still_alive(const char *error)
{
	return caused_by_named(error, "the node named ", ERR_NODE_STILL_ALIVE);
}

bool
err_is_unconfirmed(const char *error)
{
	return caused_by(error, ERR_UNCONFIRMED) ||
	    caused_by(error, ERR_NO_TICKET);
}

bool
err_is_server_ticket(const char *error)
{
	return begins(unwrap(error), ERR_TICKET_ROLE "server");
}

const char *
err_registration_reason(const char *error, size_t *len)
{
	const char	*colon = strstr(error, ": "), *end;

	if (begins(error, "failed inserting ") && colon != NULL)
		error = colon + 2;
	end = strstr(error, " on node \"");
	*len = end != NULL ? (size_t)(end - error) : strlen(error);
	return error;
}

/* ---- requests and commands ---- */

bool
err_is_unknown_field(const char *error, const char *key)
{
	size_t	n = strlen(key);

	if (!begins(error, ERR_UNKNOWN_FIELD "\""))
		return false;
	error += strlen(ERR_UNKNOWN_FIELD "\"");
	return strncasecmp(error, key, n) == 0 && equals(error + n, "\"");
}

bool
err_is_watch_failure(const char *line)
{
	return begins(line, "Error ");
}

bool
err_is_handler_failure(const char *line)
{
	return begins(line, "Error executing handler");
}
