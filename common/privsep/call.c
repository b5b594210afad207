/*
 * Open CALLs on a link: numbered, timed, answered once.
 *
 * Whatever ends a call without an ANSWER (no link, its deadline, a link that
 * broke) goes through the timer, so that no callback ever comes from within
 * call_start() or calls_link().
 */
#include <bsd/sys/tree.h>

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/privsep/call.h"
#include "common/net/deadline.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/types/errors.h"

#define USUAL		512	/* bytes of a call or an answer, at most */
#define LEND_MIN	8192	/* a smaller body is sooner copied */
#define HELD_MAX	(256u << 20)	/* for a slow caller; then none of */
#define ANSWER_LARGE	65536		/* that size */

struct call {
	RB_ENTRY(call)	 by_id;
	struct calls	*calls;
	uint32_t	 id;
	struct deadline	 end;		/* when it ends by itself */
	enum call_status status;	/* with what, then */
	char		*error;		/* NULL: what the status says */
	bool		 sent;
	call_fn		*fn;
	void		*arg;
};
RB_HEAD(calls_by_id, call);

struct calls {
	struct ev		*ev;
	struct deadlines	*ends;
	struct ipc		*link;
	struct calls_by_id	 by_id;
	uint32_t		 next_id;
	uint64_t		 number;	/* of the answer that is given now */
	uint64_t		 before;	/* of which it says the rest */
	const uint8_t		*body;		/* the body of that response */
	struct shared		*shared;	/* the body's buffer, or NULL */
};

static int
cmp_id(const struct call *a, const struct call *b)
{
	return a->id < b->id ? -1 : a->id > b->id;
}

/* RB_GENERATE_STATIC needs an __unused that glibc has not. */
RB_GENERATE_INTERNAL(calls_by_id, call, by_id, cmp_id,
    static __attribute__((unused)))

static const char *const status_text[] = {
	[CALL_OK] = NULL,
	[CALL_ERROR] = "error",
	[CALL_LOST] = "the daemon that handles this request is not running",
	[CALL_TIMEOUT] = "timed out waiting for a response",
	[CALL_BUSY] = "too many concurrent calls",
	[CALL_INVALID] = "invalid request",
	[CALL_NO_ACLS] = ERR_ACL_DISABLED,
	[CALL_DENIED] = ERR_PERMISSION_DENIED,
	[CALL_NOT_FOUND] = "not found",
	[CALL_UNAVAILABLE] = "temporarily unavailable",
	[CALL_FAILED] = "error",
};

static void
set_end(struct call *c, uint64_t end_ms, enum call_status status)
{
	c->status = status;
	deadline_set(c->calls->ends, &c->end, end_ms);
}

/* At the next turn. */
static void
end_soon(struct call *c, enum call_status status)
{
	c->sent = false;
	set_end(c, 1, status);
}

static void
take_out(struct call *c)
{
	deadline_off(c->calls->ends, &c->end);
	RB_REMOVE(calls_by_id, &c->calls->by_id, c);
}

static void
call_free(struct call *c)
{
	free(c->error);
	free(c);
}

static void
tell_cancel(struct call *c)
{
	const char	*why;
	struct ipc	*l = c->calls->link;

	/* Not every callee knows CANCEL: discod's answers are immediate. */
	if (c->sent && l != NULL && imsg_check(IMSG_CANCEL, ipc_self(l),
	    ipc_peer(l), 0, 0, &why) == IMSG_CHECK_OK)
		ipc_send(l, IMSG_CANCEL, c->id, NULL, 0, -1);
}

static void
on_end(struct deadline *d, void *arg)
{
	struct call	*c;

	(void)arg;
	c = (struct call *)((char *)d - offsetof(struct call, end));
	tell_cancel(c);
	take_out(c);
	c->fn(c->status, c->error != NULL ? c->error :
	    status_text[c->status], NULL, 0, c->arg);
	call_free(c);
}

struct calls *
calls_new(struct ev *ev)
{
	struct calls	*cs = xcalloc(1, sizeof(*cs));

	cs->ev = ev;
	cs->ends = deadlines_new(ev, on_end, cs);
	RB_INIT(&cs->by_id);
	return cs;
}

void
calls_free(struct calls *cs)
{
	struct call	*c;

	if (cs == NULL)
		return;
	while ((c = RB_MIN(calls_by_id, &cs->by_id)) != NULL) {
		take_out(c);
		call_free(c);
	}
	deadlines_free(cs->ends);
	free(cs);
}

void
calls_link(struct calls *cs, struct ipc *l)
{
	struct call	*c;

	if (cs->link != NULL)
		RB_FOREACH(c, calls_by_id, &cs->by_id)
			if (c->sent)
				end_soon(c, CALL_LOST);
	cs->link = l;
}

static void
put_call(struct wbuf *b, const struct msg_call *m, uint64_t timeout_ms)
{
	struct msg_call	head = *m;

	if (head.timeout_ms == 0)
		head.timeout_ms = timeout_ms;
	schema_encode_lean(&msg_call_schema, &head, b);
}

static struct call *
call_new(struct calls *cs, call_fn *fn, void *arg)
{
	struct call	*c = xcalloc(1, sizeof(*c));

	c->calls = cs;
	c->fn = fn;
	c->arg = arg;
	do
		c->id = ++cs->next_id;
	while (c->id == 0 || RB_INSERT(calls_by_id, &cs->by_id, c) != NULL);
	return c;
}

struct call *
call_unsent(struct calls *cs, enum call_status status, const char *error,
    call_fn *fn, void *arg)
{
	struct call	*c = call_new(cs, fn, arg);

	c->error = xstrdup(error);
	end_soon(c, status);
	return c;
}

struct call *
call_start(struct calls *cs, const struct msg_call *m, const void *body,
    size_t len, uint64_t timeout_ms, call_fn *fn, void *arg)
{
	uint8_t		 room[USUAL];
	struct call	*c;
	struct wbuf	 b;

	if (cs->link == NULL)
		return call_unsent(cs, CALL_LOST, NULL, fn, arg);
	/* The head has names from outside, and so any length, too. */
	wb_init_in(&b, room, sizeof(room));
	put_call(&b, m, timeout_ms);
	if (!ipc_fits(cs->link, IMSG_CALL, b.len + len)) {
		wb_free(&b);
		return call_unsent(cs, CALL_ERROR, "request too large", fn,
		    arg);
	}
	wb_bytes(&b, body, len);
	c = call_new(cs, fn, arg);
	ipc_send(cs->link, IMSG_CALL, c->id, b.p, b.len, -1);
	wb_free(&b);
	c->sent = true;
	if (timeout_ms != 0)
		set_end(c, ev_now(cs->ev) + timeout_ms, CALL_TIMEOUT);
	return c;
}

void
call_cancel(struct call *c)
{
	tell_cancel(c);
	take_out(c);
	call_free(c);
}

int
calls_answer(struct calls *cs, const struct imsg *m)
{
	struct msg_answer	 head;
	struct call		 key = { .id = m->id }, *c;
	struct rbuf		 r;

	if ((c = RB_FIND(calls_by_id, &cs->by_id, &key)) == NULL || !c->sent)
		return -1;
	rb_init(&r, m->body, m->len);
	if (schema_decode(&msg_answer_schema, &r, &head) == -1) {
		imsg_fault(m, r.err);
		return 0;
	}
	if (head.status > CALL_FAILED) {
		imsg_fault(m, "unknown status");
		schema_clear(&msg_answer_schema, &head);
		return 0;
	}
	take_out(c);
	cs->number = head.number;
	cs->before = head.before;
	cs->shared = m->shared;
	cs->body = r.p;
	if (head.status == CALL_OK)
		c->fn(CALL_OK, NULL, r.p, r.n, c->arg);
	else
		c->fn((enum call_status)head.status, str_empty(head.error) ?
		    status_text[head.status] : head.error, r.p, r.n, c->arg);
	cs->number = cs->before = 0;
	cs->shared = NULL;
	call_free(c);
	schema_clear(&msg_answer_schema, &head);
	return 0;
}

uint64_t
calls_number(const struct calls *cs)
{
	return cs->number;
}

uint64_t
calls_before(const struct calls *cs)
{
	return cs->before;
}

struct shared *
calls_shared(const struct calls *cs, const uint8_t *body)
{
	return body == cs->body ? cs->shared : NULL;
}

/* ---- the callee's side ---- */

int
call_read(const struct imsg *m, struct msg_call *call, const uint8_t **body,
    size_t *len)
{
	struct rbuf	r;

	rb_init(&r, m->body, m->len);
	if (schema_decode(&msg_call_schema, &r, call) == -1) {
		imsg_fault(m, r.err);
		return -1;
	}
	*body = r.p;
	*len = r.n;
	return 0;
}

static void
handle(const struct call_handler *h, const struct method *m, struct ipc *l,
    uint32_t id, const uint8_t *p, size_t n, void *arg)
{
	const char	*err;
	void		*body;

	if (h->request == NULL) {
		h->fn(arg, l, id, NULL);
		return;
	}
	body = xcalloc(1, h->request->size);
	if (schema_decode_all(h->request, p, n, body, &err) == -1)
		call_error(l, id, "%s: %s", m->name, err);
	else {
		h->fn(arg, l, id, body);
		schema_clear(h->request, body);
	}
	free(body);
}

void
call_handle(const struct call_handler handlers[METHODS], struct ipc *l,
    const struct imsg *im, void *arg)
{
	const struct method	*m;
	struct msg_call		 call;
	const uint8_t		*body;
	char			 err[METHOD_ERR_MAX];
	size_t			 len;

	if (call_read(im, &call, &body, &len) == -1)
		return;
	m = method_admit(str_or(call.method, ""), body, len,
	    method_callers(ipc_peer(l)), err, sizeof(err));
	if (m == NULL)
		call_error(l, im->id, "%s", err);
	else if (handlers[m->id].fn == NULL)
		call_error(l, im->id, "%s has no method %s",
		    proc_name(ipc_self(l)), m->name);
	else
		handle(&handlers[m->id], m, l, im->id, body, len, arg);
	schema_clear(&msg_call_schema, &call);
}

static void
put_head(struct wbuf *b, enum call_status status, const char *error)
{
	struct msg_answer	head = { .status = status,
				    .error = (char *)(uintptr_t)error };

	schema_encode_lean(&msg_answer_schema, &head, b);
}

static void
send_status(struct ipc *l, uint32_t id, enum call_status status,
    const char *error)
{
	struct wbuf	b;

	wb_init(&b, 0);
	put_head(&b, status, error);
	ipc_send(l, IMSG_ANSWER, id, b.p, b.len, -1);
	wb_free(&b);
}

/*
 * What fits no message is an error for the caller; ours it would be to die of
 * it.  Nor is there memory for all that a slow caller asks for.  False: it fits.
 */
static bool
refuse_large(struct ipc *l, uint32_t id, size_t len)
{
	char		 text[64];

	if (!ipc_fits(l, IMSG_ANSWER, len)) {
		(void)snprintf(text, sizeof(text),
		    "response too large: %zu bytes", len);
		send_status(l, id, CALL_ERROR, text);
		return true;
	}
	if (len < ANSWER_LARGE || ipc_held(l) < HELD_MAX)
		return false;
	send_status(l, id, CALL_BUSY, NULL);
	return true;
}

/* Takes b: the head, and the body behind it. */
static void
send_answer(struct ipc *l, uint32_t id, struct wbuf *b)
{
	if (!refuse_large(l, id, b->len))
		ipc_send(l, IMSG_ANSWER, id, b->p, b->len, -1);
	wb_free(b);
}

void
call_answer_status(struct ipc *l, uint32_t id, enum call_status status,
    const char *error, const void *body, size_t len)
{
	uint8_t		room[USUAL];
	struct wbuf	b;

	if (l == NULL)
		return;
	wb_init_in(&b, room, sizeof(room));
	put_head(&b, status, error);
	if (b.len >= IPC_CHUNK) {	/* a long error text */
		wb_bytes(&b, body, len);
		send_answer(l, id, &b);
		return;
	}
	if (!refuse_large(l, id, b.len + len))
		ipc_send_parts(l, IMSG_ANSWER, id, b.p, b.len, body, len);
	wb_free(&b);
}

void
call_answer(struct ipc *l, uint32_t id, const void *body, size_t len)
{
	call_answer_status(l, id, CALL_OK, NULL, body, len);
}

void
call_answer_shared(struct ipc *l, uint32_t id, struct shared *s,
    uint64_t known)
{
	struct msg_answer	head = { .status = CALL_OK,
				    .number = s->number };
	struct wbuf		b;

	if (s->len < LEND_MIN) {
		call_answer(l, id, s->p, s->len);
		return;
	}
	if (l == NULL)
		return;
	if (known != 0 && known == s->before)
		head.before = known;
	wb_init(&b, 0);
	schema_encode_lean(&msg_answer_schema, &head, &b);
	if (head.before != 0)
		wb_bytes(&b, s->delta.p, s->delta.len);
	if (head.before != 0 || (known != 0 && known == s->number)) {
		send_answer(l, id, &b);
		return;
	}
	if (!refuse_large(l, id, b.len + s->len))
		ipc_send_shared(l, IMSG_ANSWER, id, b.p, b.len, s, s->p, s->len);
	wb_free(&b);
}

void
call_answer_relayed(struct ipc *l, uint32_t id, struct shared *s,
    const uint8_t *body, size_t len)
{
	struct wbuf	b;

	if (s == NULL || l == NULL) {
		call_answer(l, id, body, len);
		return;
	}
	wb_init(&b, 0);
	put_head(&b, CALL_OK, NULL);
	if (!refuse_large(l, id, b.len + len))
		ipc_send_shared(l, IMSG_ANSWER, id, b.p, b.len, s, body, len);
	wb_free(&b);
}

void
call_answer_schema(struct ipc *l, uint32_t id, struct schema *s,
    const void *obj)
{
	struct wbuf	b;

	if (l == NULL)
		return;
	wb_init(&b, 0);
	put_head(&b, CALL_OK, NULL);
	schema_encode(s, obj, &b);
	send_answer(l, id, &b);
}

void
call_error(struct ipc *l, uint32_t id, const char *fmt, ...)
{
	va_list	 ap;
	char	*text;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	call_answer_status(l, id, CALL_ERROR, text, NULL, 0);
	free(text);
}

void
call_deny(struct ipc *l, uint32_t id, const char *error)
{
	call_answer_status(l, id, CALL_DENIED, error, NULL, 0);
}
