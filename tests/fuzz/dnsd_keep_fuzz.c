/*
 * A file of views: as it is, and with the hashes that fit, for no random input
 * would get behind them.  What is in it is decoded as a VIEW and answered from.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "dnsd/keep_file.h"
#include "dnsd/view.h"

int	LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
each(const struct msg_view *m, const uint8_t *raw, size_t len, uint64_t age_ms,
    void *arg)
{
	struct view	*v;
	char		*name;

	(void)raw;
	(void)len;
	(void)age_ms;
	if (m->kind >= VIEW_SERVICE && m->kind <= VIEW_QUERY) {
		name = view_name(m);
		v = view_new(m, arg);
		if (v->npassing > v->nhealthy || v->nhealthy > v->n)
			abort();
		view_free(v);
		free(name);
	}
}

/* Copies the input, and adds a hash before each further magic and at the end. */
static void
add_hashes(struct wbuf *w, const uint8_t *p, size_t n)
{
	const uint8_t	*next;
	size_t		 len;

	for (; n > 0; p += len, n -= len) {
		next = memmem(p + 1, n - 1, "disco views", 11);
		len = next != NULL ? (size_t)(next - p) : n;
		wb_bytes(w, p, len);
		wb_u64(w, hash_bytes(p, len, 0));
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct dns_zone	 z;
	struct wbuf	 w;
	uint64_t	 age_ms;
	const char	*why;

	if (n == 0)
		return 0;
	(void)dns_zone_set(&z, "consul", NULL, "dc1");
	(void)keep_read(p, n, 1000, each, &z, &age_ms, &why);
	wb_init(&w, 0);
	add_hashes(&w, p, n);
	(void)keep_read(w.p, w.len, 1000, each, &z, &age_ms, &why);
	wb_free(&w);
	return 0;
}
