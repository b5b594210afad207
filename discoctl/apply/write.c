/*
 * The writes of "apply".  See write.h.
 *
 * Only keys use check-and-set.  ACLs and queries have none, and a secondary
 * datacenter reads other indexes of entries than the primary one compares.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/types/errors.h"
#include "discoctl/apply/object.h"
#include "discoctl/apply/write.h"
#include "discoctl/lib/hint.h"
#include "discoctl/lib/key_txn.h"
#include "discoctl/lib/progress.h"

enum outcome { DONE, REJECTED, FAILED };

static bool
is_pending(const struct change *c, enum item_kind kind)
{
	return c->kind == kind && c->action != ACTION_KEEP && !c->done;
}

/* ---- keys ---- */

/* Fills in the transactions.  The caller frees the returned operations. */
static struct key_op *
list_operations(const struct plan *p, struct key_txn *t)
{
	struct key_op		*ops = xcalloc(p->changes.n + 1, sizeof(*ops));
	const struct change	*c;

	*t = (struct key_txn){ .ops = ops,
	    .ops_max = p->consul_1_8 ? KEY_TXN_OPS_CONSUL : KEY_TXN_OPS };
	for (size_t i = 0; i < p->changes.n; i++) {
		if (!is_pending(c = &p->changes.item[i], ITEM_KEY))
			continue;
		ops[t->n++] = (struct key_op){
			.verb = c->wanted != NULL ? KEY_CAS : KEY_DELETE_CAS,
			.key = c->name,
			.value = c->wanted != NULL ? c->wanted->text : NULL,
			.flags = c->stored != NULL ? c->stored->flags : 0,
			.index = c->stored != NULL ? c->stored->index : 0
		};
	}
	return ops;
}

size_t
write_transactions(const struct plan *p)
{
	struct key_txn	 t;
	struct key_op	*ops = list_operations(p, &t);
	size_t		 count = key_txn_count(&t);

	free(ops);
	return count;
}

static bool
write_keys(struct plan *p)
{
	struct key_txn	 t;
	struct key_op	*ops = list_operations(p, &t);
	bool		 good = true;

	progress_begin("Writing keys");
	while (good && t.done < t.n) {
		progress_count(t.done, t.n);
		good = key_txn_step(p->ctl, &t);
	}
	progress_end();
	for (size_t i = 0, marked = 0; marked < t.done; i++)
		if (is_pending(&p->changes.item[i], ITEM_KEY)) {
			p->changes.item[i].done = true;
			marked++;
		}
	if (t.requests > p->transactions) {
		fprintf(stderr, "Warning: the keys took %zu transactions, "
		    "because of the agent's limits.\n", t.requests);
		p->transactions = t.requests;
	}
	free(ops);
	return good;
}

/* ---- objects ---- */

static char *
path_of(const struct plan *p, const struct change *c)
{
	static const char *const routes[] = {
		[ITEM_POLICY] = "/v1/acl/policy", [ITEM_ROLE] = "/v1/acl/role",
		[ITEM_QUERY] = "/v1/query", [ITEM_ENTRY] = "/v1/config"
	};
	char		*query = query_of(p->ctl);
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_str(&w, routes[c->kind]);
	if (c->kind == ITEM_ENTRY ? c->wanted == NULL : c->stored != NULL) {
		wb_str(&w, "/");
		wb_escaped(&w, str_or(c->stored->id, c->name), ":/");
	}
	wb_str(&w, query);
	free(query);
	return wb_detach_str(&w);
}

/* The API gives these errors the same status as a change that is invalid. */
static bool
is_outage(const char *error)
{
	return err_is_not_executed(error) || err_is_leadership_lost(error) ||
	    err_is_no_dc_path(error) || err_is_path_lost(error) ||
	    err_is_connection_refused(error) || err_is_timeout(error);
}

/* With quiet, it does not print that the servers have rejected the change. */
static enum outcome
write_object(struct plan *p, struct change *c, bool quiet)
{
	const char	*method = "DELETE";
	char		*path = path_of(p, c), *body = NULL, *what;
	struct answer	 a;
	enum outcome	 outcome = FAILED;

	if (c->wanted != NULL) {
		method = c->kind == ITEM_QUERY && c->stored == NULL ? "POST" :
		    "PUT";
		body = object_body(c->kind, c->wanted, c->stored);
	}
	xasprintf(&what, "%s the %s %s", c->wanted != NULL ? "writing" :
	    "deleting", item_names[c->kind].noun, c->name);
	if (request_any(p->ctl, method, path, body, what, &a) == 0) {
		outcome = a.status == 200 ? DONE :
		    a.status == 500 && !is_outage(a.body) ? REJECTED : FAILED;
		if (outcome == FAILED || (outcome == REJECTED && !quiet))
			print_response_error(p->ctl, what, path, &a);
		else if (outcome == DONE && c->kind == ITEM_ENTRY &&
		    a.warning != NULL)
			fprintf(stderr, "Warning: %s: %s\n", c->name,
			    a.warning);
	}
	c->done = outcome == DONE;
	answer_free(&a);
	free(what);
	free(body);
	free(path);
	return outcome;
}

static bool
write_kind(struct plan *p, enum item_kind kind, bool deletions)
{
	struct change	*c;

	for (size_t i = 0; i < p->changes.n; i++)
		if (is_pending(c = &p->changes.item[i], kind) &&
		    (c->wanted == NULL) == deletions &&
		    write_object(p, c, false) != DONE)
			return false;
	return true;
}

/*
 * Entries depend on each other in both directions: a router needs a protocol,
 * which cannot change while the router exists.  The servers know those rules,
 * so a rejected change is repeated for as long as others succeed.  The caller
 * sends what remains once more, and thereby reports it.
 */
static bool
write_entries(struct plan *p)
{
	struct change	*c;
	bool		 progress = true;

	while (progress) {
		progress = false;
		for (size_t i = 0; i < p->changes.n; i++) {
			if (!is_pending(c = &p->changes.item[i], ITEM_ENTRY))
				continue;
			if (write_object(p, c, true) == FAILED)
				return false;
			progress |= c->done;
		}
	}
	return true;
}

bool
write_changes(struct plan *p)
{
	if (!write_keys(p))
		return false;
	for (enum item_kind kind = ITEM_POLICY; kind < ITEM_KINDS; kind++)
		if ((kind == ITEM_ENTRY && !write_entries(p)) ||
		    !write_kind(p, kind, false))
			return false;
	for (enum item_kind kind = ITEM_ENTRY; kind > ITEM_KEY; kind--)
		if (!write_kind(p, kind, true))
			return false;
	return true;
}
