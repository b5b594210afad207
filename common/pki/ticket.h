/*
 * The line that lets a host into a cluster: where the servers are, whom to
 * believe that he is one of them, and a secret that they know the hash of.
 * Pure; who may have a ticket, and until when, the servers keep
 * (catalogd/server/rpc/ticket.c).
 */
#ifndef COMMON_PKI_TICKET_H
#define COMMON_PKI_TICKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/schema/schema.h"

#define TICKET_MARK		"disco1-"	/* so begins a line */
#define TICKET_MAX		1024		/* bytes of a line */
#define TICKET_SERVERS_MAX	16
#define TICKET_NAME_MAX		63	/* the length of a datacenter's name */
#define TICKET_CA_LEN		32		/* SHA-256 of its certificate */
#define TICKET_SECRET_LEN	16
#define TICKET_HASH_TEXT	65		/* in hex, with its NUL */
/* Earlier versions find a node's token by this text too. Never change it. */
#define TICKET_TOKEN_TEXT	"Agent token for %s, issued for a ticket"
/* The description of a new datacenter's token for replication begins so. */
#define TICKET_REPLICATION_TEXT	"Replication token for "

struct ticket {
	struct strs	 servers;	/* "10.0.0.1:8300" */
	uint8_t		 ca[TICKET_CA_LEN];
	uint8_t		 secret[TICKET_SECRET_LEN];
	/* The datacenter whose first server the host becomes, or "". */
	char		 founds[TICKET_NAME_MAX + 1];
};

/* Returns true if a ticket can create a datacenter with this name. */
bool ticket_datacenter_fits(const char *);

/* The caller frees it.  Servers that are no address and port are left out. */
char *ticket_text(const struct ticket *);
/* 0, or -1 with a line in err; white space around it does not matter. */
int ticket_parse(const char *, struct ticket *, char *err, size_t errlen);
void ticket_clear(struct ticket *);		/* wipes the secret */
/* What a ticket knows a CA by: its certificate in PEM.  False: that is none. */
bool ticket_ca(const char *pem, uint8_t out[TICKET_CA_LEN]);
/* What the servers know a secret by. */
void ticket_hash(const uint8_t secret[TICKET_SECRET_LEN],
    char out[TICKET_HASH_TEXT]);

#endif
