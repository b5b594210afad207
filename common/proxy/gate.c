/*
 * The choice between the two kinds of gate; see gate.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/proxy/gate_int.h"

struct gate *
gate_new(const char *path, bool allow_http2, const uint8_t *first)
{
	struct gate *gate;

	if (allow_http2 && memcmp(first, "PRI ", GATE_FIRST_BYTES) == 0)
		gate = gate_h2_new();
	else
		gate = gate_h1_new();
	gate->path = xstrdup(path);
	wb_init(&gate->to_caller, 0);
	wb_init(&gate->to_app, 0);
	return gate;
}

void
gate_free(struct gate *gate)
{
	if (gate == NULL)
		return;
	gate->ops->clear(gate);
	wb_free(&gate->to_caller);
	wb_free(&gate->to_app);
	strs_clear(&gate->listed);
	free(gate->path);
	free(gate);
}
