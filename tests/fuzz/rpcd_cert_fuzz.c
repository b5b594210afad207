/*
 * rpcd/cert: whatever a server answers, the CAs of an answer that is taken can
 * be loaded; one that is refused says why and leaves nothing.
 */
#include <stdlib.h>

#include "rpcd/tls_stream.h"
#include "rpcd/cert.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
load(const struct cert *c)
{
	struct conf_tls	 t = { .ca = c->roots, .verify_outgoing = true };
	struct tls_set	*s;
	void		*layer;
	char		 err[256];

	if ((s = tls_set_new(&t, "x", err, sizeof(err))) == NULL ||
	    (layer = tls_layer_dial(s, "x", 7, err, sizeof(err))) == NULL)
		abort();
	tls_layer.free(layer);
	tls_set_free(s);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct cert	 c;
	char		 err[256] = "";

	if (cert_answer(p, n, NULL, &c, err, sizeof(err)) == 0) {
		if (c.from_s >= c.to_s || *c.cert == '\0')
			abort();
		if (*c.roots != '\0')
			load(&c);
	} else if (*err == '\0' || c.cert != NULL || c.roots != NULL)
		abort();
	cert_clear(&c);
	return 0;
}
