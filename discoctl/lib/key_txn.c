/*
 * Transactions of keys.  See key_txn.h.
 *
 * A single operation goes to /v1/kv instead.  That route takes a value without
 * Base64, which adds a third, so it accepts values that fit no transaction.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/types/errors.h"
#include "discoctl/lib/hint.h"
#include "discoctl/lib/key_txn.h"
#include "discoctl/lib/key_write.h"
#include "discoctl/lib/url_name.h"

#define TXN_PATH	"/v1/txn"
#define FAILED		"Error! Failed writing data for key %s"
#define BLOCKED		"Endpoint is blocked"
#define KEY_LEN_SAFE	4096	/* Such a key fits in a URL, also if escaped. */

enum outcome { WRITTEN, FAILURE, TOO_MANY };

/*
 * A transaction has no TTLs.  It would also accept a key that /v1/kv redirects
 * or refuses, and that no client could then read.
 */
static bool
goes_alone(const struct key_op *op)
{
	return op->ttl != NULL || (op->verb == KEY_SET &&
	    (!url_name_is_usable(op->key) || strlen(op->key) > KEY_LEN_SAFE));
}

static void
encode_op(struct jw *jw, const struct key_op *op)
{
	static const char *const verbs[] = {
		[KEY_SET] = "set", [KEY_CAS] = "cas",
		[KEY_DELETE_CAS] = "delete-cas"
	};

	jw_obj(jw);
	jw_key(jw, "KV");
	jw_obj(jw);
	jw_key(jw, "Verb");
	jw_str(jw, verbs[op->verb]);
	jw_key(jw, "Key");
	jw_str(jw, op->key);
	jw_key(jw, "Value");
	jw_str(jw, op->value);
	jw_key(jw, "Flags");
	jw_uint(jw, op->flags);
	jw_key(jw, "Index");
	jw_uint(jw, op->index);
	jw_end_obj(jw);
	jw_end_obj(jw);
}

/* Returns how many operations go in the next request, which is at least 1. */
static size_t
batch_size(const struct key_txn *t)
{
	const struct key_op	*ops = t->ops + t->done;
	struct jw		*jw;
	size_t			 n;

	if (strlen(str_or(ops->value, "")) > KEY_TXN_BYTES)
		return 1;
	jw = jw_new(false);
	jw_arr(jw);
	for (n = 0; n < t->n - t->done && n < t->ops_max &&
	    !goes_alone(&ops[n]); n++) {
		encode_op(jw, &ops[n]);
		if (jw_len(jw) + strlen("]\n") > KEY_TXN_BYTES)
			break;
	}
	jw_free(jw);
	return n > 0 ? n : 1;
}

size_t
key_txn_count(const struct key_txn *t)
{
	struct key_txn	rest = *t;
	size_t		requests = 0;

	for (; rest.done < rest.n; rest.done += batch_size(&rest))
		requests++;
	return requests;
}

static int
send_single(struct ctl *c, const struct key_op *op, const char *params,
    const char *what, struct answer *a)
{
	const char	*text = str_or(op->value, "");
	size_t		 max = strlen(text) / 4 * 3 + 1;
	char		*data;
	int		 rc;

	if (op->verb == KEY_DELETE_CAS) {
		data = key_path(c, op->key, params);
		rc = request(c, "DELETE", data, NULL, what, a);
	} else {
		data = xmalloc(max);
		rc = send_key_write(c, &(struct key_write){ op->key, params,
		    op->ttl, data,
		    (size_t)base64_decode(text, (uint8_t *)data, max) },
		    what, a);
	}
	free(data);
	return rc;
}

static enum outcome
write_single(struct ctl *c, const struct key_op *op)
{
	struct answer	 a;
	struct wbuf	 w;
	char		*params, *what;
	enum outcome	 outcome = FAILURE;

	wb_init(&w, 0);
	if (op->flags != 0)
		wb_printf(&w, "flags=%" PRIu64, op->flags);
	if (op->verb != KEY_SET)
		wb_printf(&w, "%scas=%" PRIu64, w.len > 0 ? "&" : "",
		    op->index);
	params = wb_detach_str(&w);
	xasprintf(&what, FAILED, op->key);
	if (send_single(c, op, params, what, &a) == 0) {
		if (strncmp(a.body, "false", strlen("false")) != 0)
			outcome = WRITTEN;
		else
			fprintf(stderr, "%s: it has just changed\n", what);
		answer_free(&a);
	}
	free(what);
	free(params);
	return outcome;
}

/* A denial is reported like that of a single write, which has a hint. */
static void
print_rejection(struct ctl *c, const struct key_op *op, const char *reason)
{
	struct answer	 denial = { .status = 403, .body = xstrdup(reason) };
	char		*what;

	xasprintf(&what, FAILED, op->key);
	if (err_is_denial(reason))
		print_response_error(c, what, TXN_PATH, &denial);
	else
		fprintf(stderr, "%s: %s\n", what, reason);
	answer_free(&denial);
	free(what);
}

/* Names the first operation that failed, if the response says which it is. */
static void
print_failure(struct ctl *c, const struct key_op *ops, size_t n,
    const char *what, const struct answer *a)
{
	char			 why[256];
	struct json		*tree;
	const struct json	*errors;
	size_t			 i;

	tree = json_parse(a->body, a->len, why, sizeof(why));
	errors = tree != NULL ? json_get(tree, "Errors") : NULL;
	if (errors != NULL && errors->child != NULL &&
	    (i = (size_t)number_of(errors->child, "OpIndex")) < n)
		print_rejection(c, &ops[i], text_of(errors->child, "What"));
	else
		print_response_error(c, what, TXN_PATH, a);
	json_free(tree);
}

static enum outcome
write_batch(struct ctl *c, const struct key_op *ops, size_t n)
{
	struct jw	*jw = jw_new(false);
	struct answer	 a;
	char		*query = query_of(c), *path, *what;
	enum outcome	 outcome = FAILURE;

	jw_arr(jw);
	for (size_t i = 0; i < n; i++)
		encode_op(jw, &ops[i]);
	jw_end_arr(jw);
	xasprintf(&path, TXN_PATH "%s", query);
	xasprintf(&what, FAILED, ops[0].key);
	if (request_any(c, "PUT", path, jw_text(jw, NULL), what, &a) == 0) {
		if (a.status == 200)
			outcome = WRITTEN;
		else if (a.status == 413 || (a.status == 403 &&
		    strstr(a.body, BLOCKED) != NULL))
			outcome = TOO_MANY;
		else
			print_failure(c, ops, n, what, &a);
		answer_free(&a);
	}
	free(what);
	free(path);
	free(query);
	jw_free(jw);
	return outcome;
}

bool
key_txn_step(struct ctl *c, struct key_txn *t)
{
	const struct key_op	*ops = t->ops + t->done;
	enum outcome		 outcome;
	size_t			 n;

	do {
		n = batch_size(t);
		outcome = n == 1 ? write_single(c, ops) :
		    write_batch(c, ops, n);
		if (outcome == TOO_MANY)
			t->ops_max = n > KEY_TXN_OPS_CONSUL ?
			    KEY_TXN_OPS_CONSUL : n / 2;
	} while (outcome == TOO_MANY);
	if (outcome == FAILURE)
		return false;
	t->done += n;
	t->requests++;
	return true;
}
