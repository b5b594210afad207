/*
 * The instances of one copy of a list, and the selections that proxyd's tables
 * make from them.  Each instance is stored once, and costs a selection one byte.
 * proxyd knows it by a serial number.
 *
 * proxyd stores an instance once for each table, so the subsets of a copy share
 * a budget of SELECTION_FACTOR rows for each row of the list.  Beyond that, the
 * largest subsets are cut to random samples of equal size.  A sample has at
 * least BALANCE_SAMPLE instances, plus a local one if it would lack that, and is
 * refilled when it loses one.
 */
#ifndef CATALOGD_SIDECAR_SELECTION_H
#define CATALOGD_SIDECAR_SELECTION_H

#include "catalogd/agent/mirror/list.h"
#include "common/types/sidecar.h"

#define SELECTION_FACTOR	4
/* The most rows in one message, which keeps it far below the size limit. */
#define SELECTION_MESSAGE_ROWS	8192

struct instance_set;
struct selection;

/* Receives the rows of one message, which are borrowed. */
typedef void selection_send_fn(const struct sidecar_instance_vec *, void *arg);

struct instance_set *instance_set_new(void);
/* The set must have no selections. */
void instance_set_free(struct instance_set *);
/* Records that a row of the list is new, changed or removed. */
void instance_set_change(struct instance_set *, const struct list_row *);

/* A selection that is not a subset is never cut to a sample. */
struct selection *selection_new(struct instance_set *, bool is_subset);
void selection_free(struct selection *);
/*
 * Returns true if the selection needs a batch, or is within one.  Ending a batch
 * or freeing a selection can make this true for the others of the set.
 */
bool selection_is_due(const struct selection *);

/*
 * Begins a batch if there is none, and sets the key of its next row.  Returns
 * false if no row is left.  Later changes do not prolong a batch.
 */
bool selection_next(struct selection *, struct list_row *);
/*
 * Must follow selection_next() at once.  Takes the instance, which has no key.
 * Without an address, the row is not selected.
 */
void selection_decide(struct selection *, struct sidecar_instance *);
/*
 * Ends a batch that has no row left, and sends the changes.  Removals come last,
 * so that a table is not empty between two messages.  The first batch sends a
 * message even if it has no rows.  Returns the number of rows that it scanned.
 */
size_t selection_end_batch(struct selection *, selection_send_fn *, void *arg);
/* Sends the whole table again, in at least one message. */
void selection_send_all(const struct selection *, selection_send_fn *,
    void *arg);

#endif
