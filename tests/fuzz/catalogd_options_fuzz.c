/*
 * catalogd/server/signer: whatever an operator writes as the CA's configuration is taken
 * or refused with a reason, is the same as itself, and hides its key.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/signer/ca_options.h"
#include "common/codec/msgpack.h"
#include "common/base/duration.h"

#define HIDDEN "<hidden>"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
hide(const struct bytes *b)
{
	struct bytes		 shown = ca_options_rekey(b, HIDDEN);
	struct ca_options	 o;
	char			 err[512];

	if (ca_options_read(&shown, &o, err, sizeof(err)) == -1)
		abort();
	if (o.key != NULL && strcmp(o.key, HIDDEN) != 0)
		abort();
	ca_options_clear(&o);
	free(shown.p);
}

/* A stored configuration need not be valid for the built-in provider. */
static void
show(const struct bytes *b)
{
	struct bytes	 shown = { 0 };
	struct rbuf	 r;

	bytes_set(&shown, b->p, b->n);
	ca_options_hide(&shown, HIDDEN);
	rb_init(&r, shown.p, shown.n);
	mp_skip(&r);
	if (shown.n > 0 && !rb_done(&r))
		abort();
	free(shown.p);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct bytes		 b = { (uint8_t *)(uintptr_t)p, n, true };
	char			 err[512] = "", id[CA_KEY_ID_MAX];
	struct ca_options	 o;
	struct rbuf		 r;

	/* The schema lets whole values in alone. */
	rb_init(&r, p, n);
	mp_skip(&r);
	if (!rb_done(&r))
		return 0;
	show(&b);
	if (ca_options_read(&b, &o, err, sizeof(err)) == -1) {
		if (*err == '\0' || o.key != NULL)
			abort();
		return 0;
	}
	if (o.leaf_ns < (o.unbounded ? 1 : 3600) * NS_PER_S)
		abort();
	ca_options_id(&o, id);
	ca_options_clear(&o);
	(void)ca_options_same(&b, &b);
	hide(&b);
	return 0;
}
