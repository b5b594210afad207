/*
 * Which kind of probe a check asks for.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "checkd/outcome.h"
#include "checkd/probe.h"

/* Room in an output for the text around a body, such as a URL or an error. */
#define OUTPUT_EXTRA	4096

struct probe {
	const struct probe_kind	*kind;
	void			*run;		/* the kind's own */
	struct ev_job		*none;		/* tells that nothing ran */
	probe_fn		*fn;
	void			*arg;
	size_t			 output_max;	/* including that room */
};

uint64_t
probe_timeout_ms(const struct msg_check *c)
{
	return (uint64_t)(c->timeout / NS_PER_MS);
}

struct secure_options
probe_tls(const struct prober *pr, const struct msg_check *c, enum alpn alpn)
{
	const char	*agent = !pr->net.external || c->agent_ca ?
			    pr->agent_name : NULL;

	return (struct secure_options){
		.server_name = c->tls_server_name,
		.alias = str_or(c->tls_server_name, agent),
		.skip_verify = c->tls_skip_verify,
		.agent_ca = c->agent_ca,
		.alpn = alpn
	};
}

static void
probe_free(struct probe *p)
{
	ev_job_free(p->none);
	free(p);
}

static void
on_end(const char *status, const char *output, void *arg)
{
	struct probe	*p = arg;
	probe_fn	*fn = p->fn;
	char		*cut = NULL;

	if (output != NULL && strlen(output) > p->output_max)
		xasprintf(&cut, "%.*s ...", (int)p->output_max, output);
	arg = p->arg;
	probe_free(p);
	fn(status, cut != NULL ? cut : output, arg);
	free(cut);
}

static void
on_none(void *arg)
{
	on_end(NULL, NULL, arg);
}

/* checkd has execd and dockd run commands, and knows nothing of the others. */
#define IN_CHECKD(kind)		&kind
#define IN_EXECD(kind)		&kind
#define IN_DOCKD(kind)		&kind
#define IN_CATALOGD(kind)	NULL
#define PROBE(id, name, where, ...) [CHECK_##id] = IN_##where(name##_kind),
static const struct probe_kind *const kinds[CHECK_KIND_MAX] = {
	CHECK_KINDS(PROBE)
};

struct probe *
probe_start(struct prober *pr, const struct msg_check *c, probe_fn *fn,
    void *arg)
{
	struct probe	*p = xcalloc(1, sizeof(*p));
	uint64_t	 max = c->output_max > 0 ? c->output_max :
			    pr->output_max;

	if (max == 0)
		max = OUTPUT_DEFAULT;
	if (max > OUTPUT_MAX)
		max = OUTPUT_MAX;
	p->output_max = (size_t)max + OUTPUT_EXTRA;
	p->fn = fn;
	p->arg = arg;
	if (c->kind < NELEM(kinds) && (p->kind = kinds[c->kind]) != NULL)
		p->run = p->kind->start(pr, c, (size_t)max, on_end, p);
	if (p->run == NULL) {
		p->none = ev_job_new(pr->net.ev, on_none, p);
		ev_job_set(p->none);
	}
	return p;
}

void
probe_cancel(struct probe *p)
{
	if (p->run != NULL)
		p->kind->cancel(p->run);
	probe_free(p);
}
