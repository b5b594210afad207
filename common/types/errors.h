/*
 * Error texts that are part of the protocol, and predicates for them.
 *
 * Consul's RPC and HTTP API have no error codes.  Agents and clients recognize
 * an error by its text, so the texts in this file must never be reworded.  Code
 * that produces one of them uses the macro, and code that reacts to one uses
 * the predicate.  No other code may branch on the text of an error: inside a
 * node, use a code such as enum call_status.
 *
 * Many errors quote the request, so a predicate never searches for its text.
 * Most skip the prefixes that forwarding adds, and match the start of the rest.
 * An error must therefore never begin with text from a request.  Every predicate
 * accepts NULL and returns false for it.
 */
#ifndef COMMON_TYPES_ERRORS_H
#define COMMON_TYPES_ERRORS_H

#include <stdbool.h>
#include <stddef.h>

/* ---- access control ---- */

#define ERR_PERMISSION_DENIED	"Permission denied"
#define ERR_ACL_NOT_FOUND	"ACL not found"
#define ERR_ACL_DISABLED	"ACL support disabled"
#define ERR_ACL_BOOTSTRAPPED	"ACL bootstrap no longer allowed"
/* Followed by advice.  The server's default policy is allow, or it has no ACLs. */
#define ERR_KEYRING_OPEN \
	"disco's servers accept keyring requests from a client only if the " \
	"default ACL policy is deny"

bool err_is_permission_denied(const char *);
bool err_is_acl_not_found(const char *);
bool err_is_acl_disabled(const char *);
/* True only if the server that was called, and no other, has ACLs disabled. */
bool err_is_acl_disabled_there(const char *);
bool err_is_acl_bootstrapped(const char *);
bool err_is_keyring_open(const char *);
/*
 * Either the token lacks a permission or the servers do not know it.  A server
 * made this decision, so a denial is not an outage.
 */
bool err_is_denial(const char *);
/*
 * Returns ERR_PERMISSION_DENIED with the token's accessor and the missing
 * permission, in Consul's format.  The caller frees it.  An empty accessor is
 * not named, nor is the permission if resource is NULL.  name may be empty.
 */
char *err_denial_new(const char *accessor, const char *resource,
    const char *access, const char *name);
/* Returns the length of an error without the detail that the above adds. */
size_t err_brief_length(const char *error);
/*
 * For an agent method's own "Permission denied": returns the part that names
 * the missing permission, or ERR_PERMISSION_DENIED if there is no such part.
 * Returns NULL for any other error.  The result is borrowed.
 */
const char *err_agent_denial(const char *);

/* ---- reaching a server ---- */

#define ERR_NO_LEADER		"No cluster leader"
#define ERR_LEADERSHIP_LOST	"leadership lost while committing log"
#define ERR_NO_SERVERS		"No known Consul servers"
#define ERR_NO_DC_PATH		"No path to datacenter"
#define ERR_RATE_LIMITED	"RPC rate limit exceeded"
/* A server refuses a call because of limits.request_limits. */
#define ERR_RETRY_ELSEWHERE \
	"rate limit exceeded, try again later or against a different server"
#define ERR_RETRY_LATER \
	"rate limit exceeded for operation that can only be performed by the " \
	"leader, try again later"
/*
 * A server has no room for a call.  Consul searches errors for its texts, and
 * finds both ERR_RETRY_ELSEWHERE and the older ERR_RATE_LIMITED in this one.
 */
#define ERR_OVERLOADED		"RPC " ERR_RETRY_ELSEWHERE
#define ERR_RESPONSE_TOO_LARGE	"response too large"
#define ERR_EOF			"EOF"
/* Prefixes: the connection could not be opened; the call was sent and failed. */
#define ERR_DIAL_PREFIX		"rpc error getting client: "
#define ERR_CALL_PREFIX		"rpc error making call: "
/* Followed by "service NAME" or "method NAME". */
#define ERR_CANNOT_FIND		"rpc: can't find "

bool err_is_no_leader(const char *);
/* This agent knows no server.  The same text from another agent is not a match. */
bool err_is_no_servers(const char *);
bool err_is_no_dc_path(const char *);
/* The agent's own rate limit refused the call, or err_is_overloaded(). */
bool err_is_rate_limited(const char *);
/* The response exceeds limits.response_max_size here or on the server. */
bool err_is_response_too_large(const char *);
/* A server refused the call, and it is safe to retry it after a backoff. */
bool err_is_overloaded(const char *);
/* The leader refused a write because of its rate limit. */
bool err_is_retry_later(const char *);
/* The call was certainly not executed, so even a write can be retried. */
bool err_is_not_executed(const char *);
/*
 * The connection to the next hop ended during the call.  A read can be retried;
 * the outcome of a write is unknown.
 */
bool err_is_connection_lost(const char *);
/* Nothing listens on the port of the next hop. */
bool err_is_connection_refused(const char *);
/* Like err_is_connection_lost(), for a connection anywhere on the path. */
bool err_is_path_lost(const char *);
/* The leader changed during a write, so its outcome is unknown. */
bool err_is_leadership_lost(const char *);
/* A server gave up waiting for the call, so its outcome is unknown. */
bool err_is_timeout(const char *);
/* An agent on the path gave up waiting for its next hop. */
#define ERR_DEADLINE ERR_CALL_PREFIX "i/o deadline reached"
bool err_is_deadline(const char *);
/* The server does not implement the method, or the method's whole service. */
bool err_is_unimplemented(const char *);
/* The server implements the service, but not this method of it. */
bool err_is_unknown_method(const char *);
/* The server could not dispatch the request, and closes the stream after this. */
bool err_is_bad_request(const char *);

/* ---- objects ---- */

#define ERR_QUERY_NOT_FOUND	"Query not found"
#define ERR_INTENTION_NOT_FOUND	"Intention not found"
#define ERR_CONNECT_DISABLED	\
	"Connect must be enabled in order to use this endpoint"
#define ERR_CA_STATE_READ_ONLY	"CA Provider State is read-only"
/* Followed by the service and the reason. */
#define ERR_NO_CHAIN		"cannot compile the discovery chain of "
/* Followed by the ID. */
#define ERR_UNKNOWN_SERVICE	"Unknown service"
#define ERR_UNKNOWN_CHECK	"Unknown check"
/* Parts of the errors for a node name and a node ID that are in use. */
#define ERR_NAME_RESERVED	"is reserved by node"
#define ERR_ID_IN_USE		"is that of node"
/* Part of the error for a valid ticket whose node has not stopped yet. */
#define ERR_NODE_STILL_ALIVE	"is still alive"
/* Followed by "server" or "client": the host has asked for the other role. */
#define ERR_NO_TICKET		"no such ticket"
#define ERR_UNCONFIRMED		"this host must enroll again"
#define ERR_TICKET_ROLE		"the ticket is for a "

bool err_is_query_not_found(const char *);
bool err_is_no_chain(const char *);
/* These two match only the bare text, as Consul's HTTP API does. */
bool err_is_intention_not_found(const char *);
bool err_is_ca_state_read_only(const char *);
bool err_is_connect_disabled(const char *);
/* The catalog has no service or check with that ID. */
bool err_is_not_registered(const char *);
/* Another live node has this node's name or ID. */
bool err_is_node_conflict(const char *);
/* The ticket will be accepted once the node that it names has failed or left. */
bool err_is_node_still_alive(const char *);
bool err_is_server_ticket(const char *);
/* The leader does not confirm a ticket's holder, or is too old to do so. */
bool err_is_unconfirmed(const char *);
/*
 * Finds REASON in "failed inserting TABLE: REASON on node NAME", which is all that
 * a transaction reports.  Returns a pointer into the error, which must not be
 * NULL, and stores the length in *len.
 */
const char *err_registration_reason(const char *, size_t *len);

/* ---- requests and commands ---- */

/* Followed by the quoted key. */
#define ERR_UNKNOWN_FIELD	"json: unknown field "

/* A JSON body has this unknown key.  Case is ignored, as it is in keys. */
bool err_is_unknown_field(const char *, const char *key);
/* This line of "discoctl watch" reports a failure. */
bool err_is_watch_failure(const char *line);
/* Returns true if such a line reports the failure of a handler's command. */
bool err_is_handler_failure(const char *line);

#endif
