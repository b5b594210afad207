/*
 * The losses of a takeover from Consul.  See loss.h.
 */
#include "common/takeover/loss.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/model/ignored_variables.h"
#include "common/model/vault_host.h"
#include "common/takeover/adopt_features.h"

bool
loss_kind_exists(const char *kind)
{
	static const char *const others[] = {
		LOSS_CA, LOSS_VAULT_VERIFY, LOSS_INTENTIONS, LOSS_SKIPPED,
		LOSS_UNCHECKED
	};

	for (size_t i = 0; i < ADOPT_FEATURES; i++)
		if (adopt_features[i].kind != NULL &&
		    strcmp(adopt_features[i].kind, kind) == 0)
			return true;
	for (size_t i = 0; i < NELEM(others); i++)
		if (strcmp(others[i], kind) == 0)
			return true;
	return false;
}

void
loss_add(struct consul_summary *sum, const char *kind, const char *fmt, ...)
{
	const char	*old = strmap_get(&sum->losses, kind);
	char		*text, *both;
	va_list		 ap;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	xasprintf(&both, "%s%s%s", str_or(old, ""), old != NULL ? " " : "",
	    text);
	strmap_put(&sum->losses, kind, both);
	free(both);
	free(text);
}

bool
loss_is_accepted(const struct takeover_state *state, const char *kind)
{
	return state->accept_loss || strs_has(&state->accepted_kinds, kind);
}

char *
loss_describe(const struct strmap *losses, const struct takeover_state *state)
{
	struct wbuf	w;

	wb_init(&w, 0);
	for (size_t i = 0; i < losses->n; i++) {
		const struct str_pair	*loss = &losses->item[i];

		if (state == NULL || !loss_is_accepted(state, loss->key))
			wb_printf(&w, "%s%s Its kind is \"%s\".",
			    w.len > 0 ? " " : "", loss->val, loss->key);
	}
	return w.len > 0 ? wb_detach_str(&w) : NULL;
}

void
loss_find_variables(const struct consul_summary *sum,
    const struct conf_catalog *host, struct strmap *variables)
{
	struct vault_options	 o;
	const char		*name;
	char			*url;

	for (size_t i = 0; i < sum->providers.n; i++)
		if ((name = ignored_proxy(&host->ignored,
		    sum->providers.item[i])) != NULL)
			strmap_put(variables, name, IGNORED_FOR_LOGINS);
	if (!host->ca.enabled || sum->vault.n == 0)
		return;
	vault_options_read(&sum->vault, &o);
	url = vault_host_address(&host->ca, &o);
	if ((name = ignored_proxy(&host->ignored, url)) != NULL)
		strmap_put(variables, name, IGNORED_FOR_VAULT);
	if ((name = ignored_namespace(&host->ignored, &o)) != NULL)
		strmap_put(variables, name, IGNORED_FOR_VAULT);
	free(url);
	vault_options_clear(&o);
}
