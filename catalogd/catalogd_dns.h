/*
 * The dnsd processes: their links, and what they may know.
 */
#ifndef CATALOGD_CATALOGD_DNS_H
#define CATALOGD_CATALOGD_DNS_H

#include "catalogd/context.h"

struct dns_workers {
	struct ipc	*link[DNS_WORKERS_MAX];	/* NULL: that one is down */
	unsigned	 n;		/* no later one has ever been up */
	uint8_t		 unanswered[DNS_WORKERS_MAX];	/* by the recursors */
	uint64_t	 evictions;	/* of views, by all workers */
	uint64_t	 own_gen;	/* service_gen of the last own names */
	uint64_t	 own_due_ms;
	const struct acl *acl;		/* of DNS, held; NULL: not known yet */
	/* The body of the last DNS_RULES; empty until a server has confirmed. */
	struct wbuf	 rules;
};

/* Sends the permissions of DNS to a dnsd, if they are known. */
void catalogd_send_dns_rules(struct catalogd *, struct ipc *);
/* May DNS tell that there is such a name? */
bool catalogd_dns_may(const struct catalogd *, enum view_kind,
    const char *name);
/* Returns how many forwarded queries in a row the worst dnsd saw unanswered. */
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
