/*
 * The settings of the Vault provider: any JSON is accepted or refused with a
 * reason, no credential survives masking, and unmasking restores the token.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/model/vault_options.h"
#include "common/schema/walk.h"

#define MASK "<hidden>"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static bool
is_masked(const char *value)
{
	return value == NULL || strcmp(value, MASK) == 0;
}

static void
try_config(const struct bytes *config)
{
	struct vault_options	 o, shown;
	struct bytes		 copy = { 0 };
	char			 err[256] = "";

	vault_options_read(config, &o);
	if (vault_options_check(&o, err, sizeof(err)) == -1 ? *err == '\0' :
	    strstr(o.root.path, "..") != NULL)
		abort();
	bytes_set(&copy, config->p, config->n);
	vault_options_hide(&copy, MASK);
	vault_options_read(&copy, &shown);
	if (!is_masked(shown.token) || !is_masked(shown.secret_id))
		abort();
	vault_options_clear(&shown);
	vault_options_unhide(&copy, config, MASK);
	vault_options_read(&copy, &shown);
	if (!is_masked(o.token) && !str_equal(shown.token, o.token))
		abort();
	vault_options_clear(&shown);
	vault_options_clear(&o);
	free(copy.p);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct json	*tree;
	struct wbuf	 w;
	char		 err[128];

	if ((tree = json_parse((const char *)p, n, err, sizeof(err))) == NULL)
		return 0;
	wb_init(&w, 0);
	any_from_json(tree, &w);
	try_config(&(struct bytes){ w.p, w.len, true });
	wb_free(&w);
	json_free(tree);
	return 0;
}
