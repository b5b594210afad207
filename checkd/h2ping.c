/*
 * HTTP/2 checks: a connection, with TLS if asked for, on which a PING is
 * answered.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "checkd/h2.h"
#include "checkd/hostport.h"
#include "checkd/outcome.h"

struct h2_probe {
	struct hostport	 hp;
	struct h2	 h2;
};

static void
h2_fail(struct hostport *hp, const char *why)
{
	char	*text;

	xasprintf(&text, "HTTP2 ping %s: %s", hp->check->target, why);
	hostport_end(hp, critical, text);
	free(text);
}

static void
h2ping_clear(struct hostport *hp)
{
	h2_clear(&((struct h2_probe *)hp)->h2);
}

static void
on_up(void *arg)
{
	struct h2_probe	*p = arg;

	p->hp.up = true;
	h2_ping(&p->h2, conn_output(p->hp.conn));
}

static void
on_data(const uint8_t *data, size_t n, void *arg)
{
	struct h2_probe	*p = arg;

	h2_feed(&p->h2, data, n, conn_output(p->hp.conn));
	if (p->h2.state == H2_DONE)
		hostport_end(&p->hp, passing, "HTTP2 ping was successful");
	else if (p->h2.state == H2_FAILED)
		h2_fail(&p->hp, p->h2.error);
}

static const struct hostport_ops h2ping_ops = {
	.conn = { on_up, on_data, hostport_down }, .fail = h2_fail,
	.clear = h2ping_clear, .alpn = ALPN_H2
};

static void *
h2_start(struct prober *pr, const struct msg_check *c, size_t output_max,
    probe_fn *fn, void *arg)
{
	struct h2_probe	*p = xcalloc(1, sizeof(*p));

	(void)output_max;
	hostport_start(&p->hp, pr, c, c->target, &h2ping_ops, fn, arg);
	return p;
}

const struct probe_kind h2ping_kind = { h2_start, hostport_cancel };
