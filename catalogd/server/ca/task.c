/*
 * An operation of the CA that may have to wait.  See task.h.
 */
#include "catalogd/server/ca/task.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "common/pki/x509.h"
#include "common/types/connect.h"

/* ---- results ---- */

struct ca_step *
ca_step_of_response(const struct msg_fetched *m)
{
	struct ca_step	*step = xcalloc(1, sizeof(*step));
	char		 ignored[64];

	step->error = xstrdup(m->error);
	step->status = (unsigned)m->status;
	step->text = m->body.n > 0 ? xmemdup_str(m->body.p, m->body.n) :
	    xstrdup("");
	if (step->text[0] == '{')
		step->json = json_parse(step->text, m->body.n, ignored,
		    sizeof(ignored));
	return step;
}

void
ca_step_free(struct ca_step *step)
{
	if (step == NULL)
		return;
	free(step->name);
	crt_key_free(step->text);
	free(step->error);
	json_free(step->json);
	free(step);
}

struct ca_step *
ca_task_find(const struct ca_task *t, const char *name)
{
	struct ca_step	*step;

	SLIST_FOREACH(step, &t->steps, entry)
		if (strcmp(step->name, name) == 0)
			break;
	return step;
}

struct ca_step *
ca_task_record(struct ca_task *t, const char *name, const char *text)
{
	struct ca_step	*step = xcalloc(1, sizeof(*step));

	step->name = xstrdup(name);
	step->text = xstrdup(text);
	SLIST_INSERT_HEAD(&t->steps, step, entry);
	return step;
}

static void
unlist(struct ca_task *t)
{
	if (t->listed)
		LIST_REMOVE(t, waiter);
	t->listed = false;
}

static void
drop_steps(struct ca_task *t, bool all)
{
	struct ca_step	*step, *next = SLIST_FIRST(&t->steps);

	unlist(t);
	http_call_cancel(t->call);
	t->call = NULL;
	str_set(&t->pending, NULL);
	ev_timer_stop(t->timer);
	SLIST_INIT(&t->steps);
	while ((step = next) != NULL) {
		next = SLIST_NEXT(step, entry);
		if (step->kept && !all)
			SLIST_INSERT_HEAD(&t->steps, step, entry);
		else
			ca_step_free(step);
	}
}

void
ca_task_reset(struct ca_task *t)
{
	drop_steps(t, true);
}

void
ca_task_retry(struct ca_task *t)
{
	drop_steps(t, false);
}

/* ---- runs ---- */

void
ca_task_begin(struct ca_task *t, const struct ca_tables *tables)
{
	uint64_t	 config_index = tables->config == NULL ? 0 :
			    tables->config->modify_index;

	if (t->roots_index != tables->index || t->config_index != config_index)
		ca_task_reset(t);
	t->roots_index = tables->index;
	t->config_index = config_index;
	t->waits = false;
	t->error[0] = '\0';
}

bool
ca_task_fail(struct ca_task *t, const char *fmt, ...)
{
	va_list	 ap;

	va_start(ap, fmt);
	(void)vsnprintf(t->error, sizeof(t->error), fmt, ap);
	va_end(ap);
	return false;
}

bool
ca_task_sleep(struct ca_task *t, uint64_t ms)
{
	t->waits = true;
	ev_timer_set(t->timer, ms);
	return false;
}

bool
ca_task_wait(struct ca_task *t, struct ca_waiters *list)
{
	unlist(t);
	LIST_INSERT_HEAD(list, t, waiter);
	t->listed = t->waits = true;
	return false;
}

void
ca_waiters_wake(struct ca_waiters *list)
{
	struct ca_task	*t;

	while ((t = LIST_FIRST(list)) != NULL) {
		unlist(t);
		ev_timer_set(t->timer, 0);
	}
}

static void
on_response(const struct msg_fetched *m, void *arg)
{
	struct ca_task	*t = arg;
	struct ca_step	*step = ca_step_of_response(m);

	step->name = t->pending;
	t->pending = NULL;
	t->call = NULL;
	SLIST_INSERT_HEAD(&t->steps, step, entry);
	ev_timer_set(t->timer, 0);
}

void
ca_task_send(struct ca_task *t, const char *name, enum http_user user,
    const struct msg_fetch *request)
{
	const char	*why;

	if (t->call == NULL) {
		t->call = http_call_start(t->srv, user, request, on_response, t,
		    &why);
		if (t->call == NULL) {
			(void)ca_task_fail(t, "%s", why);
			return;
		}
		t->pending = xstrdup(name);
	}
	t->waits = true;
}

void
ca_task_reply(const struct ca_task *t, const char *prefix, struct reply *r)
{
	if (t->waits)
		r->waits = true;
	else
		reply_error(r, "%s%s", prefix, t->error);
}

/* ---- owners ---- */

struct ca_task *
ca_task_new(struct server *srv, void (*run)(void *), void *arg)
{
	struct ca_task	*t = xcalloc(1, sizeof(*t));

	t->srv = srv;
	t->timer = ev_timer_new(srv->ev, run, arg);
	return t;
}

void
ca_task_free(struct ca_task *t)
{
	if (t == NULL)
		return;
	ca_task_reset(t);
	ev_timer_free(t->timer);
	free(t);
}

static void
resume_call(void *arg)
{
	struct server_call	*call = arg;

	if (call->state == CALL_HELD)
		call_move(call, CALL_QUEUED);
}

static void
free_job(void *task)
{
	ca_task_free(task);
}

struct ca_task *
ca_task_of_call(struct reply *r)
{
	if (r->call->job == NULL) {
		r->call->job = ca_task_new(r->call->srv, resume_call, r->call);
		r->call->job_free = free_job;
	}
	return r->call->job;
}
