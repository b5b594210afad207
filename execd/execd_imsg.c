/*
 * Orders of checkd and catalogd to run a command (RUN), each answered once
 * (EXITED), with the same id.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/join/cloud_query.h"
#include "execd/allow.h"
#include "execd/execd.h"
#include "execd/spawn.h"

struct order {
	TAILQ_ENTRY(order)	 entry;
	struct execd		*x;
	struct run		*run;
	enum proc		 peer;
	uint32_t		 id;
};

static void
order_free(struct order *o)
{
	TAILQ_REMOVE(&o->x->orders, o, entry);
	free(o);
}

static void
on_exited(const struct msg_exited *m, void *arg)
{
	struct order	*o = arg;

	ipc_send_schema(child_link(o->x->child, o->peer), IMSG_EXITED, o->id,
	    &msg_exited_schema, m);
	order_free(o);
}

static void
send_failure(struct ipc *ipc, uint32_t id, enum run_end end, const char *why)
{
	struct msg_exited	 m;

	memset(&m, 0, sizeof(m));
	m.end = end;
	m.error = xstrdup(why);
	ipc_send_schema(ipc, IMSG_EXITED, id, &msg_exited_schema, &m);
	schema_clear(&msg_exited_schema, &m);
}

/*
 * Returns the configured cloud query that the arguments name, or NULL.  Its
 * first string is the name, and the others are the input of discocloud.
 */
static const struct strs *
find_query(const struct conf_exec *conf, const struct strs *args)
{
	const struct strs	*query;
	size_t			 i;

	if (args->n != 1 || strstr(args->item[0], CLOUD_QUERY_KEY) == NULL)
		return NULL;
	for (i = 0; i < conf->commands.n; i++) {
		query = &conf->commands.item[i].args;
		if (query->n > 1 && strcmp(query->item[0], args->item[0]) == 0)
			return query;
	}
	return NULL;
}

static struct run *
start_query(struct order *o, struct msg_run *m, const struct strs *query)
{
	struct wbuf	 input;
	struct run	*r;
	size_t		 i;

	free(m->args.item[0]);
	m->args.item[0] = spawn_find_ours("discocloud");
	if ((r = run_start(o->x->runs, m, on_exited, o)) == NULL)
		return NULL;
	wb_init(&input, 0);
	for (i = 1; i < query->n; i++)
		wb_bytes(&input, query->item[i], strlen(query->item[i]) + 1);
	run_set_query(r, input.p, input.len);
	wb_free(&input);
	return r;
}

static void
on_run(struct execd *x, enum proc peer, struct ipc *ipc, const struct imsg *m)
{
	const struct strs	*query;
	struct msg_run		 run;
	struct order		*o;

	if (!imsg_read(m, &msg_run_schema, &run))
		return;
	query = peer == PROC_GOSSIPD ? find_query(&x->conf, &run.args) : NULL;
	if (query == NULL && !exec_allowed(&x->conf, &run.args)) {
		log_warnx("command %s: refused: not in the configuration",
		    run.args.n > 0 ? run.args.item[0] : "without a name");
		send_failure(ipc, m->id, RUN_REFUSED,
		    "command is not in the configuration");
		schema_clear(&msg_run_schema, &run);
		return;
	}
	o = xcalloc(1, sizeof(*o));
	o->x = x;
	o->peer = peer;
	o->id = m->id;
	TAILQ_INSERT_TAIL(&x->orders, o, entry);
	o->run = query != NULL ? start_query(o, &run, query) :
	    run_start(x->runs, &run, on_exited, o);
	if (o->run == NULL) {
		order_free(o);
		send_failure(ipc, m->id, RUN_FAILED,
		    "too many commands are waiting");
	} else if (x->unconfined && query == NULL &&
	    exec_configured(&x->conf, &run))
		run_set_unconfined(o->run, &x->conf.environment);
	else if (peer != PROC_GOSSIPD)
		run_set_variables(o->run, &x->conf.variables);
	schema_clear(&msg_run_schema, &run);
}

void
execd_msg(struct child *c, enum proc peer, struct ipc *ipc,
    const struct imsg *m, void *arg)
{
	(void)c;
	if (m->type == IMSG_RUN)
		on_run(arg, peer, ipc, m);
	else
		imsg_fault(m, NULL);
}

static void
cancel(struct execd *x, enum proc peer, bool all)
{
	struct order	*o, *next;

	TAILQ_FOREACH_SAFE(o, &x->orders, entry, next)
		if (all || o->peer == peer) {
			run_cancel(o->run);
			order_free(o);
		}
}

void
execd_link(struct child *c, enum proc peer, struct ipc *ipc, void *arg)
{
	(void)c;
	if (ipc == NULL)
		cancel(arg, peer, false);
}

void
execd_cancel_all(struct execd *x)
{
	cancel(x, PROC_DISCOD, true);
}
