/*
 * Any bytes as a ticket's line: one that is good is the same when it is written
 * and read again.
 */
#include <stdlib.h>
#include <string.h>

#include "common/pki/ticket.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ticket	 t, again;
	char		*line = xmemdup_str(data, size), *text, err[128];

	if (ticket_parse(line, &t, err, sizeof(err)) == 0) {
		text = ticket_text(&t);
		if (ticket_parse(text, &again, err, sizeof(err)) == -1 ||
		    again.servers.n != t.servers.n ||
		    strcmp(again.founds, t.founds) != 0 ||
		    memcmp(again.secret, t.secret, sizeof(t.secret)) != 0)
			abort();
		ticket_clear(&again);
		ticket_clear(&t);
		free(text);
	}
	free(line);
	return 0;
}
