/*
 * The diagnosis of a virtual name; see virtual.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/types/dns_name.h"
#include "discoctl/lib/mesh.h"
#include "discoctl/why/virtual.h"

bool
why_is_virtual(const struct json *verdict)
{
	return strcmp(json_text(verdict, "Kind"), DNS_KIND_VIRTUAL) == 0;
}

/* Returns NULL or an error, which the caller frees. */
static char *
read_address(struct ctl *c, const char *service, struct virtual_response *found)
{
	struct answer	 answer;
	char		*path = xstrdup(VIRTUAL_PATH "?stale"), *error;

	add_param(&path, "service", service);
	error = mesh_request(c, "GET", path, NULL, &answer);
	if (error == NULL)
		error = mesh_decode(&virtual_response_schema, answer.json,
		    found);
	answer_free(&answer);
	free(path);
	return error;
}

static void
explain_address(const char *text, const struct virtual_address *row,
    const char *result, struct why *w)
{
	char *hint;

	if (strcmp(result, DNS_RESULT_ANSWERED) == 0) {
		w->status = WHY_ANSWERED;
		xasprintf(&w->verdict, "%s resolves to %s, the virtual address "
		    "of the service %s.", text, row->address, row->service);
		xasprintf(&hint, "Only a service with a transparent sidecar "
		    "can connect to it. To check one, run: discoctl why CALLER "
		    "%s", shell_operands(row->service, NULL).text);
	} else {
		w->unsettled = true;
		xasprintf(&w->verdict, "%s does not resolve, although the "
		    "service %s has the virtual address %s.", text,
		    row->service, row->address);
		xasprintf(&hint, "With ACLs, the token that DNS uses needs "
		    "service:read on \"%s\".", row->service);
	}
	strs_add(&w->hints, hint);
	free(hint);
}

static void
explain_absence(const char *text, const char *service, bool enabled,
    struct why *w)
{
	if (enabled) {
		xasprintf(&w->verdict, "%s does not resolve, because %s has no "
		    "sidecar, native instance or resolver.", text, service);
		strs_add(&w->hints, "Check the spelling, and that the service "
		    "is in this datacenter.");
		return;
	}
	xasprintf(&w->verdict, "%s does not resolve, because the servers "
	    "assign no virtual addresses yet.", text);
	strs_add(&w->hints, "They begin when a transparent sidecar registers, "
	    "or when their key \"version\" is 1.11 or later.");
}

void
why_virtual(struct ctl *c, const char *text, const struct json *verdict,
    struct why *w)
{
	const char		*service = json_text(verdict, "Name");
	const char		*result = json_text(verdict, "Result");
	struct virtual_response	 found = { 0 };
	char			*error;

	*w = (struct why){ .status = WHY_NOT_ANSWERED };
	if (strcmp(result, DNS_RESULT_DENIED) == 0)
		error = xstrdup("your token lacks service:read on it");
	else
		error = read_address(c, service, &found);
	if (error != NULL) {
		w->status = WHY_NOT_KNOWN;
		xasprintf(&w->verdict, "Cannot read the virtual address of %s: "
		    "%s", service, error);
	} else if (found.addresses.n > 0)
		explain_address(text, &found.addresses.item[0], result, w);
	else
		explain_absence(text, service, found.enabled, w);
	schema_clear(&virtual_response_schema, &found);
	free(error);
}
