/* The links to the dnsd processes, and the data that they may receive. */
#ifndef CATALOGD_CATALOGD_DNS_H
#define CATALOGD_CATALOGD_DNS_H

#include "catalogd/node/context.h"
#include "common/types/dns_peers.h"

struct dns_workers {
	struct ipc	*link[DNS_WORKERS_MAX];	/* NULL if a worker is down */
	unsigned	 n;		/* the number of slots ever used */
	/* These count consecutive queries that no recursor answered. */
	uint8_t		 unanswered[DNS_WORKERS_MAX];
	uint64_t	 evictions;	/* views evicted by all workers */
	/* See probes.h. */
	size_t		 lost_hosts;
	struct dns_peers peers;		/* as the workers have them */
	uint64_t	 peers_due_ms;
	bool		 peers_changed;
	uint64_t	 own_gen;	/* service_gen when names were sent */
	uint64_t	 own_due_ms;
	const struct acl *acl;		/* the DNS token's; NULL if unknown */
	/* The body of the last DNS_RULES; empty until a server has confirmed. */
	struct wbuf	 rules;
};

/* Sends the permissions of DNS to a dnsd, if they are known. */
void catalogd_send_dns_rules(struct catalogd *, struct ipc *);
/* Returns true if the DNS token may read the name. */
bool catalogd_dns_may(const struct catalogd *, enum view_kind,
    const char *name);
/* Returns the highest count of unanswered forwarded queries of any dnsd. */
uint8_t catalogd_unanswered(const struct catalogd *);

void catalogd_send_names(struct catalogd *, struct ipc *);
/* Sends the list of names to every dnsd. */
void catalogd_names(void *);
void catalogd_name(enum view_kind, const char *, bool, void *);
struct list_reader *catalogd_dns_follow(const struct list_query *,
    const struct list_ops *, void *reader_arg, void *);
void catalogd_view(const struct msg_view *, uint64_t workers, void *);
void catalogd_trim(unsigned worker, size_t n, void *);
void catalogd_on_evicted(struct catalogd *, const struct imsg *);
void catalogd_on_watch(struct catalogd *, const struct imsg *);
void catalogd_on_last_view(struct catalogd *, const struct imsg *);
bool catalogd_ask_dns(uint32_t id, const struct dns_name_request *, void *);
void catalogd_dns_verdict(struct catalogd *, const struct imsg *);
/* Sends the names of this agent's services.  Returns when to call again. */
uint64_t catalogd_dns_run(struct catalogd *, uint64_t now);

#endif
