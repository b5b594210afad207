/*
 * RESOLVE and RESOLVED.  There is no time limit here: who asks has one.
 *
 * dnsd refuses lookups when it has too many, so they have a limit here, and
 * those of the largest owner wait.  A lookup counts until dnsd has answered it,
 * even if it was cancelled.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/types/msg.h"
#include "common/base/util.h"
#include "checkd/resolver.h"

/* The rest of dnsd's limit is for proxyd, joins and the names of recursors. */
#define SENT_MAX	(HOST_LOOKUPS_MAX - 32)

struct lookup {
	TAILQ_ENTRY(lookup)	 entry;		/* once it is sent */
	struct limit_share	 share;
	struct resolver		*r;
	char			*host;
	lookup_fn		*fn;		/* NULL: cancelled */
	void			*arg;
	uint32_t		 id;
};
TAILQ_HEAD(lookups, lookup);

struct resolver {
	const struct hosts	*hosts;
	struct ipc		*link;
	struct lookups		 sent;
	struct limit		*limit;		/* counts those */
	uint32_t		 next_id;
};

struct resolver *
resolver_new(const struct hosts *hosts)
{
	struct resolver	*r = xcalloc(1, sizeof(*r));

	r->hosts = hosts;
	TAILQ_INIT(&r->sent);
	r->limit = limit_new(LIMIT_host_lookups, SENT_MAX);
	return r;
}

static void
lookup_free(struct lookup *l)
{
	if (limit_is_held(&l->share))
		TAILQ_REMOVE(&l->r->sent, l, entry);
	limit_release(&l->share);
	free(l->host);
	free(l);
}

void
resolver_cancel(struct lookup *l)
{
	if (limit_is_held(&l->share))
		l->fn = NULL;
	else
		lookup_free(l);
}

/* Returns any lookup, or NULL if there is none. */
static struct lookup *
any_lookup(const struct resolver *r)
{
	struct lookup	*first = limit_waiting(r->limit, NULL);

	return first != NULL ? first : TAILQ_FIRST(&r->sent);
}

void
resolver_free(struct resolver *r)
{
	struct lookup	*l;

	if (r == NULL)
		return;
	while ((l = any_lookup(r)) != NULL)
		lookup_free(l);
	limit_free(r->limit);
	free(r);
}

static void
lookup_end(struct lookup *l, const struct sockaddr_storage *addrs, size_t n,
    const char *error)
{
	lookup_fn	*fn = l->fn;
	void		*arg = l->arg;

	lookup_free(l);
	if (fn != NULL)
		fn(addrs, n, error, arg);
}

void
resolver_link(struct resolver *r, struct ipc *link)
{
	struct lookup	*l;

	r->link = NULL;
	while ((l = any_lookup(r)) != NULL)
		lookup_end(l, NULL, 0, "dnsd is being restarted");
	r->link = link;
}

static void
send_waiting(struct resolver *r)
{
	struct lookup	*l;

	while ((l = limit_next(r->limit, NULL)) != NULL) {
		TAILQ_INSERT_TAIL(&r->sent, l, entry);
		ipc_send(r->link, IMSG_RESOLVE, l->id, l->host, strlen(l->host),
		    -1);
	}
}

/* The loopback pair goes as RFC 6724 sorts it. */
static void
sort_loopback(struct sockaddr_storage *a, size_t n)
{
	struct sockaddr_storage	 six;
	size_t			 i;
	char			 text[ADDR_TEXT_MAX];

	for (i = 1; i < n; i++)
		if (strcmp(addr_ip(&a[i], text, sizeof(text)), "::1") == 0 &&
		    a[0].ss_family == AF_INET) {
			six = a[i];
			memmove(a + 1, a, i * sizeof(*a));
			a[0] = six;
		}
}

size_t
resolver_now(const struct resolver *r, const char *host,
    struct sockaddr_storage *out, size_t max)
{
	size_t	 n = hosts_lookup(r->hosts, host, out, max);
	char	 text[ADDR_TEXT_MAX];

	/* As in Go, "::" stands for this host in either family. */
	if (n == 1 && max > 1 && out->ss_family == AF_INET6 &&
	    strcmp(addr_ip(out, text, sizeof(text)), "::") == 0)
		n += hosts_lookup(r->hosts, "0.0.0.0", out + 1, 1);
	sort_loopback(out, n);
	return n;
}

struct lookup *
resolver_ask(struct resolver *r, const char *host, const char *owner,
    lookup_fn *fn, void *arg)
{
	struct lookup	*l;

	if (r->link == NULL)
		return NULL;
	l = xcalloc(1, sizeof(*l));
	l->r = r;
	l->id = ++r->next_id;
	l->fn = fn;
	l->arg = arg;
	l->host = xstrdup(host);
	l->share.arg = l;
	limit_wait(r->limit, &l->share, str_or(owner, "the agent"), NULL, 1);
	send_waiting(r);
	return l;
}

void
resolver_answer(struct resolver *r, const struct imsg *m)
{
	struct sockaddr_storage	 addrs[RESOLVER_ADDRS_MAX];
	struct msg_resolved	 res;
	struct lookup		*l;
	size_t			 i, n = 0;

	if (!imsg_read(m, &msg_resolved_schema, &res))
		return;
	TAILQ_FOREACH(l, &r->sent, entry)
		if (l->id == m->id)
			break;
	for (i = 0; i < res.addrs.n && n < NELEM(addrs); i++)
		if (addr_parse(res.addrs.item[i], 0, &addrs[n]) == 0)
			n++;
	if (l != NULL)
		lookup_end(l, addrs, n, str_or(res.error, "no such host"));
	schema_clear(&msg_resolved_schema, &res);
	send_waiting(r);
}
