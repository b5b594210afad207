/*
 * Admission control: the memory budgets for the calls that a server has in
 * progress.  Each class of calls has a budget of its own, so blocking queries
 * cannot use up the room of reads, and neither can use up that of writes.
 *
 * A caller is admitted while it uses less of a budget than is still free.  One
 * caller alone therefore gets half, a second one a quarter, and so on.  Servers
 * forward calls for many clients, and see a budget that is half as large again.
 */
#ifndef RPCD_ADMISSION_H
#define RPCD_ADMISSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/privsep/method.h"

/* What one address uses.  It starts zeroed, and must outlive its calls. */
struct admission_account {
	size_t		 used[METHOD_CLASSES];	/* bytes */
};

struct admission_budget {
	size_t		 max, used;		/* bytes */
	uint64_t	 refused;		/* calls, since the start */
};

/* It starts zeroed, and admits nothing before admission_set_memory(). */
struct admission {
	struct admission_budget	 budget[METHOD_CLASSES];
};

/*
 * Sets the budget for blocking queries.  Writes get a quarter of that amount in
 * addition, and other reads an eighth.  Admitted calls are not affected.
 */
void admission_set_memory(struct admission *, size_t bytes);
/* Returns the estimated memory of a call with a request of that length. */
size_t admission_cost(size_t len);
/*
 * Returns true if the call is admitted.  Its cost is then charged until
 * admission_end().  The last call to be admitted can exceed the budget, so a
 * request of any size is admitted eventually.
 */
bool admission_begin(struct admission *, struct admission_account *,
    enum method_class, size_t cost, bool from_server);
void admission_end(struct admission *, struct admission_account *,
    enum method_class, size_t cost);

#endif
