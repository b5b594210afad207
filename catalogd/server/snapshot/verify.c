/*
 * See verify.h.
 */
#include "catalogd/server/snapshot/verify.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/base/log.h"
#include "common/base/util.h"

#define SOME		(1u << 20)	/* bytes of state that are read at once */
/*
 * Servers write every field of a row, so even their shortest records, those of
 * tombstones and indexes, cost less than COST_MAX times their bytes.  No state
 * that a server wrote can therefore exceed this limit.
 */
#define COST_MAX	8
#define COST_FREE	(16u << 20)
#define INDEX_MAX	(UINT64_MAX / 8)	/* what follows counts on */

struct state_check {
	struct store		*store;
	struct store_load	*load;
	uint64_t		 index;
	const uint8_t		*p;
	size_t			 len;
};

struct state_check *
state_check_new(struct store *s, uint64_t meta_index, const uint8_t *p,
    size_t len)
{
	struct state_check	*c = xcalloc(1, sizeof(*c));

	c->store = s;
	c->load = store_load_new(s);
	c->index = meta_index;
	c->p = p;
	c->len = len;
	return c;
}

void
state_check_free(struct state_check *c)
{
	if (c == NULL)
		return;
	store_load_free(c->load);
	free(c);
}

/* All records were read. */
static int
finish(struct state_check *c, uint64_t *index, char *err, size_t errlen)
{
	const struct store_unused	*u = store_unused_records(c->store);

	/* What follows must be later than any row, too. */
	if (store_restored_index(c->store) > c->index)
		c->index = store_restored_index(c->store);
	if (c->index > INDEX_MAX) {
		(void)snprintf(err, errlen, "index %llu is too high",
		    (unsigned long long)c->index);
		return -1;
	}
	if (u->kept > 0)
		log_warnx("restore: %zu records have an unknown type, or "
		    "belong to a namespace or partition; they have no effect, "
		    "and are kept in snapshots", u->kept);
	if (u->peer_rows > 0)
		log_warnx("restore: skipping %zu nodes, services and checks "
		    "that were imported from peers", u->peer_rows);
	*index = c->index;
	return 0;
}

int
state_check_some(struct state_check *c, uint64_t *index, char *err,
    size_t errlen)
{
	const char	*why = NULL;
	uint64_t	 cost, bytes;
	int		 rc;

	rc = store_load_some(c->load, c->p, c->len, SOME, &why);
	cost = store_load_cost(c->load, &bytes);
	if (rc != -1 && cost > COST_FREE + COST_MAX * bytes) {
		(void)snprintf(err, errlen,
		    "the snapshot has too many records for its size");
		return -1;
	}
	if (rc == 1)
		return 1;
	if (rc == -1 || store_load_end(c->load, c->index, c->p,
	    c->len, &why) == -1) {
		(void)snprintf(err, errlen, "%s", why);
		return -1;
	}
	return finish(c, index, err, errlen);
}
