/*
 * rpcd's two halves against each other over loopback: calls leave by forward
 * and pool, come in by serve, and a stand-in for catalogd answers.
 */
#ifndef TESTS_UNIT_RPCD_WORLD_H
#define TESTS_UNIT_RPCD_WORLD_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rpcd/admission.h"
#include "rpcd/forward.h"
#include "rpcd/serve.h"

/* What the stand-in does with a method; each is a read or a write by the table. */
#define ECHO		"KVS.Get"
#define ECHO_WRITE	"KVS.Apply"
#define SILENT		"Status.Leader"
#define SILENT_WRITE	"Session.Apply"
#define FAIL		"Status.Peers"
#define SERVERS_ALONE	"Internal.KeyringRotate"

/* The watch_memory that leaves room for n reads with a request of one byte. */
#define READS(n)	(admission_cost(1) * 8 * (n))

#define ANSWERS_MAX 700

struct answer {
	bool		 there;
	enum call_status status;
	char		*error;
	uint8_t		*body;
	size_t		 len;
};

struct world {
	struct ev	*ev;
	struct ipc	*rpcd_end, *catalogd_end;
	struct calls	*calls;
	struct rpc_tls	 tls;		/* none */
	struct serve	*serve;
	uint16_t	 port;		/* where it listens */
	struct servers	*servers;	/* "s1", which is itself */
	struct pool	*pool;
	struct forward	*forward;
	struct answer	 answers[ANSWERS_MAX];
	size_t		 nanswers, want;
	size_t		 ncancelled, nasked;
	bool		 consul;	/* servers are Consul's */
	bool		 suspect;	/* gossip suspects them */
	bool		 leaderless;	/* Status.Leader gets a response */
	unsigned	 flags;		/* of the last call that arrived */
	uint32_t	 asked;		/* its id */
	struct witness	 witness;	/* its witness */
	struct witness	 to_send;	/* the witness of world_call() */
};

struct world *world_new(void);
void world_free(struct world *);

/* dc NULL: ours. */
void world_server(struct world *, const char *dc, const char *name,
    uint16_t port);
/* To "s1" or a server of "dc2", if it is for one. */
void world_call(struct world *, uint32_t id, const char *method,
    enum call_target, unsigned flags, const void *body, size_t len);
/* Until there are so many answers in all. */
void world_run(struct world *, size_t want);
/* Until the first call has reached the stand-in. */
void world_await_call(struct world *);

struct sockaddr_in world_addr(const struct world *);
/* A connection of the test's own. */
int world_connect(const struct world *);

#endif
