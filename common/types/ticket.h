/*
 * Tickets, and what a host gets for one.
 */
#ifndef COMMON_TYPES_TICKET_H
#define COMMON_TYPES_TICKET_H

#include "common/schema/schema.h"

/* A ticket as the servers keep it. */
#define TICKET_ROW(F, T)						\
	F(T, STR, , hash, "Hash", 0, NULL)	/* ticket_hash() */	\
	F(T, STR, , role, "Role", 0, NULL)	/* client, server */	\
	/* The role "datacenter" admits the first server of this one. */ \
	F(T, STR, , founds, "NewDatacenter", S_OMIT|S_OPT, NULL)	\
	F(T, STR, , node, "Node", S_OMIT, NULL) /* the only one */	\
	F(T, STR, , network, "Network", S_OMIT, NULL) /* the only one */ \
	F(T, UINT, , uses, "Uses", 0, NULL)	/* that it is good for */ \
	F(T, UINT, , used, "Used", 0, NULL)				\
	F(T, STR, , by, "UsedBy", S_OMIT, NULL)	/* the last node */	\
	F(T, TIME, , expires, "ExpirationTime", 0, NULL)		\
	F(T, DUR, , lasts, "ExpirationTTL", S_OMIT|S_DURTEXT, NULL) /* when it
						is made */
SCHEMA_DECLARE(ticket_row, TICKET_ROW)

/* Ticket.Set.  remove: it begins with this hash; else the ticket is new. */
#define TICKET_SET(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , remove, "Remove", 0, NULL)				\
	F(T, STRUCT, ticket_row, ticket, "Ticket", 0, NULL)		\
	F(T, STR, , token, "Token", S_SECRET, NULL)
SCHEMA_DECLARE(ticket_set, TICKET_SET)

/* Ticket.List.  What a line needs besides its secret. */
#define TICKET_LIST(F, T)						\
	F(T, LIST, ticket_row, tickets, "Tickets", S_EMPTY, NULL)	\
	F(T, STR, , ca, "CA", 0, NULL)		/* SHA-256 in hex */	\
	F(T, STRS, , servers, "Servers", 0, NULL) /* "10.0.0.1:8300" */
SCHEMA_DECLARE(ticket_list, TICKET_LIST)

/* An enrolled host that asks whether it can stay as it is. */
#define TICKET_HOLDER(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , address, "Address", 0, NULL) /* as advertised */	\
	F(T, STR, , token, "Token", S_SECRET, NULL)
SCHEMA_DECLARE(ticket_holder, TICKET_HOLDER)

/* Ticket.Use: says that a host has come with it. */
#define TICKET_USE(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , hash, "Hash", 0, NULL)				\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , from, "From", 0, NULL)	/* its address and port */ \
	F(T, BOOL, , server, "Server", 0, NULL)				\
	F(T, BOOL, , member, "Member", 0, NULL)	/* hash is a claim's */	\
	F(T, STR, , claim, "Claim", 0, NULL)	/* a hash, if any */	\
	F(T, STR, , founds, "NewDatacenter", S_OPT, NULL)		\
	/* A host that is being renamed shows the token of its old name. */ \
	F(T, STR, , former_token, "FormerToken", S_OPT|S_SECRET, NULL)	\
	F(T, PTR, ticket_holder, holder, "Holder", S_OPT, NULL)		\
	/* It replaces Hash, so that an older leader finds no ticket. */ \
	F(T, STR, , held, "HeldHash", S_OPT, NULL)			\
	/* The response is then the ticket's Uses instead of true. */	\
	F(T, BOOL, , wants_uses, "WantsUses", S_OPT, NULL)		\
	F(T, STR, , token, "Token", S_SECRET, NULL)
SCHEMA_DECLARE(ticket_use, TICKET_USE)

/* What a node of a secure cluster keeps beside its certificates. */
#define SECURE_STATE(F, T)						\
	F(T, STR, , node, "node_name", S_OMIT|S_OPT, NULL)		\
	F(T, STR, , datacenter, "datacenter", S_OMIT, NULL)		\
	F(T, STR, , primary, "primary_datacenter", S_OMIT, NULL)	\
	F(T, STR, , domain, "domain", S_OMIT, NULL)			\
	F(T, BOOL, , server, "server", 0, NULL)				\
	/* The client was enrolled with a ticket for one host. */	\
	F(T, BOOL, , own_ticket, "own_ticket", S_OMIT|S_OPT, NULL)	\
	F(T, STR, , encrypt, "encrypt", S_SECRET, NULL)			\
	F(T, STR, , master, "master", S_OMIT|S_SECRET, NULL)		\
	F(T, STR, , agent, "agent", S_OMIT|S_SECRET, NULL)		\
	/* These three are for the servers of a secondary datacenter. */ \
	F(T, STR, , replication, "replication", S_OMIT|S_SECRET, NULL)	\
	F(T, BOOL, , replicate_tokens, "replicate_tokens", S_OMIT, NULL) \
	F(T, STRS, , join_wan, "retry_join_wan", S_OMIT|S_OPT, NULL)	\
	F(T, STR, , cluster, "cluster", S_OMIT, NULL) /* the CA's UUID */ \
	F(T, STRS, , join, "retry_join", S_OMIT, NULL)			\
	F(T, STRS, , servers, "servers", S_OMIT, NULL) /* for the next	\
					certificate: "10.0.0.1:8300" */	\
	F(T, UINT, , order, "order", S_OMIT, NULL) /* common/pki/secure_phase.h; 0: it \
					began as a secure cluster */
SCHEMA_DECLARE(secure_state, SECURE_STATE)

/*
 * Certificates as PEM.  ca: the roots, that which signs first.  ca_key: its key,
 * and behind it certificates of that root by older ones, which go with whatever
 * it signs; a client has none.
 */
#define SECURE_CERTS(F, T)						\
	F(T, STR, , ca, "ca", 0, NULL)					\
	F(T, STR, , ca_key, "ca_key", S_SECRET, NULL)			\
	F(T, STR, , cert, "cert", 0, NULL)				\
	F(T, STR, , key, "key", S_SECRET, NULL)
SCHEMA_DECLARE(secure_certs, SECURE_CERTS)

/*
 * Ticket.Join.  The caller has one of three credentials: a ticket's secret, the
 * claim of a member that enrolls for the first time, or its current certificate
 * with a proof.  See common/pki/enrollment.h.  A token beside a ticket is that
 * of the name which the host gives up.  A request with a holder has no CSR, so
 * that an older server rejects it, and its response has only the failure.
 */
#define TICKET_JOIN(F, T)						\
	F(T, BYTES, , secret, "Secret", S_SECRET, NULL)			\
	F(T, BYTES, , claim, "Claim", S_SECRET, NULL)			\
	F(T, STR, , cert, "Cert", 0, NULL)	/* and its issuer */	\
	F(T, BYTES, , proof, "Proof", 0, NULL)				\
	F(T, STR, , token, "Token", S_SECRET, NULL) /* the node's */	\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, BOOL, , server, "Server", 0, NULL)				\
	F(T, STR, , founds, "NewDatacenter", S_OPT, NULL)		\
	F(T, PTR, ticket_holder, holder, "Holder", S_OPT, NULL)		\
	F(T, STR, , csr, "CSR", 0, NULL)
SCHEMA_DECLARE(ticket_join, TICKET_JOIN)
#define TICKET_JOINED(F, T)						\
	F(T, STR, , failure, "Failure", S_OPT, NULL)			\
	F(T, STRUCT, secure_state, state, "State", 0, NULL)		\
	F(T, STRUCT, secure_certs, certs, "Certs", 0, NULL)
SCHEMA_DECLARE(ticket_joined, TICKET_JOINED)

/* What a program of the suite is started for alone, and what it answers. */
#define ERRAND(F, T)							\
	F(T, STR, , node, "node", 0, NULL)				\
	F(T, STR, , ticket, "ticket", S_SECRET, NULL) /* the line */	\
	F(T, PTR, ticket_holder, holder, "holder", S_OPT, NULL)		\
	F(T, STR, , ahead, "ahead", 0, NULL)	/* a server to follow */ \
	F(T, STR, , from, "from", 0, NULL)	/* the node's address */ \
	F(T, STR, , csr, "csr", 0, NULL)				\
	F(T, STR, , held, "held", S_SECRET, NULL) /* node.pem, if any */ \
	F(T, BYTES, , claim, "claim", S_SECRET, NULL) /* if it has none */ \
	F(T, STRUCT, secure_state, state, "state", 0, NULL)		\
	F(T, STRUCT, secure_certs, certs, "certs", 0, NULL)		\
	F(T, ANY, , auto_config, "auto_config", S_SECRET, NULL) /* an	\
					auto_config_task, or none */	\
	F(T, BOOL, , has_acls, "has_acls", 0, NULL) /* a backup has */	\
	F(T, BOOL, , refused, "refused", 0, NULL) /* by the servers */	\
	F(T, STR, , error, "error", 0, NULL)	/* NULL: it is done */
SCHEMA_DECLARE(errand, ERRAND)

/* IMSG_PHASE */
#define SECURE_REQUEST(F, T)						\
	F(T, UINT, , order, "Order", 0, NULL)	/* common/pki/secure_phase.h */
SCHEMA_DECLARE(secure_request, SECURE_REQUEST)

#endif
