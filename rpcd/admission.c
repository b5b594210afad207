/*
 * Admission control.  See admission.h.
 */
#include "rpcd/admission.h"

/* Bytes that rpcd and catalogd keep for a call, besides its request. */
#define CALL_BYTES	2304

void
admission_set_memory(struct admission *a, size_t bytes)
{
	a->budget[METHOD_CLASS_WATCH].max = bytes;
	a->budget[METHOD_CLASS_WRITE].max = bytes / 4;
	a->budget[METHOD_CLASS_READ].max = bytes / 8;
}

/* While a call runs, catalogd holds its request both encoded and decoded. */
size_t
admission_cost(size_t len)
{
	return CALL_BYTES + 2 * len;
}

bool
admission_begin(struct admission *a, struct admission_account *account,
    enum method_class class, size_t cost, bool from_server)
{
	struct admission_budget	*b = &a->budget[class];
	uint64_t		 max = b->max;

	if (from_server)
		max += max / 2;
	if (b->used >= max || account->used[class] >= max - b->used) {
		b->refused++;
		return false;
	}
	b->used += cost;
	account->used[class] += cost;
	return true;
}

void
admission_end(struct admission *a, struct admission_account *account,
    enum method_class class, size_t cost)
{
	a->budget[class].used -= cost;
	account->used[class] -= cost;
}
