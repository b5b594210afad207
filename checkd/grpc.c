/*
 * gRPC checks: one call of the health protocol over HTTP/2.  The check passes
 * if the response is SERVING and has the gRPC status 0.  Its output has the
 * form of the errors of Go's gRPC client.
 */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "checkd/h2.h"
#include "checkd/health.h"
#include "checkd/hostport.h"
#include "checkd/outcome.h"

struct grpc_probe {
	struct hostport	 hp;
	struct h2	 h2;
	struct wbuf	 request, response;
	long		 grpc_status;	/* -1: none */
	char		*message;
	bool		 external;	/* see struct net */
};

static void
grpc_clear(struct hostport *hp)
{
	struct grpc_probe	*p = (struct grpc_probe *)hp;

	h2_clear(&p->h2);
	wb_free(&p->request);
	wb_free(&p->response);
	free(p->message);
}

static void __attribute__((format(printf, 3, 4)))
rpc_error(struct grpc_probe *p, const char *code, const char *fmt, ...)
{
	char	*why, *text;
	va_list	 ap;

	va_start(ap, fmt);
	xvasprintf(&why, fmt, ap);
	va_end(ap);
	xasprintf(&text, "rpc error: code = %s desc = %s", code, why);
	hostport_end(&p->hp, critical, text);
	free(why);
	free(text);
}

static void
grpc_answered(struct grpc_probe *p)
{
	uint64_t	 status;
	char		*text;

	if (p->h2.response.code != 200)
		rpc_error(p, "Unknown",
		    "the server responded with HTTP status %ld",
		    p->h2.response.code);
	else if (p->grpc_status > 0)
		rpc_error(p, health_code(p->grpc_status), "%s",
		    str_or(p->message, ""));
	else if (p->response.err)
		rpc_error(p, "ResourceExhausted",
		    "the response is longer than %d bytes", HEALTH_ANSWER_MAX);
	else if (p->grpc_status != 0)
		rpc_error(p, "Internal", "server closed the stream without "
		    "sending trailers");
	else if (health_answer(p->response.p, p->response.len, &status) == -1)
		rpc_error(p, "Internal",
		    "the response is not a HealthCheckResponse");
	else if (status != HEALTH_SERVING)
		hostport_end(&p->hp, critical,
		    "gRPC application didn't report service healthy");
	else {
		xasprintf(&text, "gRPC check %s: success", p->hp.check->target);
		hostport_end(&p->hp, passing, text);
		free(text);
	}
}

static void
grpc_fail(struct hostport *hp, const char *why)
{
	struct grpc_probe	*p = (struct grpc_probe *)hp;
	const char		*step = "";

	if (hp->bad != NULL)
		hostport_end(hp, critical, why);
	else if (hp->expired)
		rpc_error(p, "DeadlineExceeded", "context deadline exceeded");
	else if (p->h2.response.complete)
		grpc_answered(p);
	else {
		if (!conn_connected(hp->conn))
			step = "Error while dialing ";
		else if (!hp->up)
			step = "authentication handshake failed: ";
		rpc_error(p, "Unavailable",
		    "connection error: desc = \"transport: %s%s\"", step, why);
	}
}

static void
on_field(const char *name, const char *value, void *arg)
{
	struct grpc_probe	*p = arg;

	if (strcmp(name, "grpc-status") == 0 && *value >= '0' && *value <= '9')
		p->grpc_status = strtol(value, NULL, 10);
	else if (strcmp(name, "grpc-message") == 0 && !p->external) {
		free(p->message);
		p->message = health_message(value, strlen(value));
	}
}

static void
on_body(const uint8_t *data, size_t n, void *arg)
{
	struct grpc_probe	*p = arg;

	wb_bytes(&p->response, data, n);
}

/* The host that the server is asked for.  The caller frees it. */
static char *
authority(const struct grpc_probe *p)
{
	const struct msg_check	*c = p->hp.check;
	const struct target	*t = &p->hp.target;

	return target_authority(c->tls && !str_empty(c->tls_server_name) ?
	    c->tls_server_name : t->host, t->port, c->tls);
}

static void
on_up(void *arg)
{
	static const struct h2_ops	 ops = { on_field, on_body };
	static const struct field	 fields[] = {
		{ "content-type", "application/grpc" },
		{ "te", "trailers" },
		{ "user-agent", "Consul Health Check" }
	};
	struct grpc_probe		*p = arg;
	char				*host = authority(p);
	struct request			 r = {
		.method = "POST", .tls = p->hp.check->tls, .authority = host,
		.path = "/grpc.health.v1.Health/Check",
		.fields = fields, .nfields = NELEM(fields),
		.body = p->request.p, .body_len = p->request.len
	};

	p->hp.up = true;
	h2_request(&p->h2, &r, &ops, p, conn_output(p->hp.conn));
	free(host);
}

static void
on_data(const uint8_t *data, size_t n, void *arg)
{
	struct grpc_probe	*p = arg;

	h2_feed(&p->h2, data, n, conn_output(p->hp.conn));
	if (p->h2.state == H2_DONE || p->response.err)
		grpc_answered(p);
	else if (p->h2.state == H2_FAILED)
		grpc_fail(&p->hp, p->h2.error);
}

static const struct hostport_ops grpc_ops = {
	.conn = { on_up, on_data, hostport_down }, .fail = grpc_fail,
	.clear = grpc_clear, .alpn = ALPN_H2
};

static void *
grpc_start(struct prober *pr, const struct msg_check *c, size_t output_max,
    probe_fn *fn, void *arg)
{
	struct grpc_probe	*p = xcalloc(1, sizeof(*p));
	size_t			 n = strcspn(c->target, "/");
	char			*address = xstrndup(c->target, n);

	(void)output_max;
	p->grpc_status = -1;
	p->external = pr->net.external;
	wb_init(&p->request, 0);
	wb_init(&p->response, HEALTH_ANSWER_MAX);
	health_request(c->target[n] == '/' ? c->target + n + 1 : "",
	    &p->request);
	hostport_start(&p->hp, pr, c, address, &grpc_ops, fn, arg);
	free(address);
	return p;
}

const struct probe_kind grpc_kind = { grpc_start, hostport_cancel };
