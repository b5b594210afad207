/*
 * The comparison of bootstrap entries.  See entry_edits.h.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/entries/config_validate.h"
#include "discod/config/entry_edits.h"

/* Adds the name and text of each entry.  No invalid one was ever created. */
static void
list_valid(const struct strs *texts, struct strs *names, struct strs *valid)
{
	struct config_entry	 e;
	char			*error, *name;

	for (size_t i = 0; i < texts->n; i++) {
		if ((error = config_entry_from_text(texts->item[i], &e)) == NULL)
			error = config_entry_check(&e);
		if (error == NULL) {
			xasprintf(&name, "%s/%s", e.kind, e.name);
			strs_add(names, name);
			strs_add(valid, texts->item[i]);
			free(name);
		}
		free(error);
		schema_clear(&config_entry_schema, &e);
	}
}

bool
entry_edits_find(const struct strs *old, const struct strs *new,
    struct strs *edited)
{
	struct strs	old_names = { 0 }, old_texts = { 0 };
	struct strs	new_names = { 0 }, new_texts = { 0 };
	bool		restarts;

	list_valid(old, &old_names, &old_texts);
	list_valid(new, &new_names, &new_texts);
	for (size_t i = 0; i < new_names.n; i++)
		if (strs_has(&old_names, new_names.item[i]) &&
		    !strs_has(&old_texts, new_texts.item[i]))
			strs_add(edited, new_names.item[i]);
	restarts = !strs_equal(&old_names, &new_names);
	strs_clear(&old_names);
	strs_clear(&old_texts);
	strs_clear(&new_names);
	strs_clear(&new_texts);
	return restarts;
}
