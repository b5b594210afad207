/*
 * The files of "discoctl apply".  The first byte selects the kind.  What is
 * written for a valid role or query must read back as the same object.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "discoctl/apply/object.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* Returns the item if the text is valid.  The plan owns it in any case. */
static const struct item *
parse(struct plan *p, enum item_kind kind, const char *text)
{
	struct item	*item = VEC_ADD(&p->section[kind].wanted);
	char		*error;

	item->name = xstrdup("name");
	item->file = xstrdup("name.hcl");
	if ((error = object_parse(kind, text, item)) == NULL)
		return item;
	free(error);
	return NULL;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct plan		 first = { 0 }, second = { 0 };
	const struct item	*a, *b;
	enum item_kind		 kind;
	char			*text, *body;

	if (n == 0)
		return 0;
	kind = ITEM_POLICY + data[0] % (ITEM_KINDS - ITEM_POLICY);
	text = xmemdup_str(data + 1, n - 1);
	if ((a = parse(&first, kind, text)) != NULL) {
		body = object_body(kind, a, NULL);
		b = parse(&second, kind, body);
		if ((kind == ITEM_ROLE || kind == ITEM_QUERY) && b != NULL &&
		    !str_equal(a->text, b->text))
			abort();
		free(body);
	}
	plan_clear(&first);
	plan_clear(&second);
	free(text);
	return 0;
}
