/*
 * Receipts for the use of tickets.  See ticket_receipt.h.
 */
#include <string.h>

#include "catalogd/server/rpc/ticket_receipt.h"
#include "catalogd/server/store/store_security.h"
#include "common/base/util.h"
#include "common/types/ticket.h"

/* Of a change: the ticket, the new receipt and four old ones. */
#define OPS_MAX	6

/* The value of a row of SECURITY_RECEIPT.  The field names are stored. */
#define RECEIPT_ROW(F, T)						\
	F(T, STR, , ticket, "Ticket", 0, NULL)				\
	F(T, STR, , claim, "Claim", 0, NULL)
SCHEMA_DECLARE(receipt_row, RECEIPT_ROW)
SCHEMA_DEFINE(receipt_row, RECEIPT_ROW)

struct sweep {
	const struct store	*store;
	struct security_change	*change;
};

bool
receipt_matches(const struct store *store, const struct ticket_use *request)
{
	struct receipt_row row;
	bool matches;

	(void)store_security_get(store, SECURITY_RECEIPT, request->node,
	    &receipt_row_schema, &row);
	matches = !str_empty(row.claim) &&
	    strcmp(row.claim, str_or(request->claim, "")) == 0 &&
	    strcmp(str_or(row.ticket, ""), str_or(request->hash, "")) == 0;
	schema_clear(&receipt_row_schema, &row);
	return matches;
}

static bool
remove_if_orphaned(const struct security_row *row, void *arg)
{
	struct sweep *sweep = arg;
	struct receipt_row receipt;
	struct ticket_row ticket;

	if (schema_decode_all(&receipt_row_schema, row->value.p, row->value.n,
	    &receipt, NULL) == -1)
		return true;
	if (store_security_get(sweep->store, SECURITY_TICKET, receipt.ticket,
	    &ticket_row_schema, &ticket) == 0)
		security_change_add(sweep->change, SECURITY_RECEIPT, row->name,
		    NULL, NULL);
	schema_clear(&ticket_row_schema, &ticket);
	schema_clear(&receipt_row_schema, &receipt);
	return sweep->change->ops.n < OPS_MAX - 1;
}

void
receipt_add(const struct store *store, const struct ticket_use *request,
    struct security_change *change)
{
	struct receipt_row row = { request->hash, request->claim };
	struct sweep sweep = { store, change };

	/* The removals come first, because one may be of this node's row. */
	store_each_security(store, SECURITY_RECEIPT, remove_if_orphaned,
	    &sweep);
	security_change_add(change, SECURITY_RECEIPT, request->node,
	    &receipt_row_schema, &row);
}
