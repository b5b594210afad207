/*
 * The listeners of an ingress gateway that can be served; see ingress.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/entries/ingress.h"
#include "common/entries/routing.h"
#include "common/schema/walk.h"
#include "common/types/limits.h"

#define NO_HTTP	", and disco's proxy does not route HTTP"

static bool
is_given(const struct bytes *value)
{
	return !value_empty(K_ANY, NULL, value);
}

static bool
asks_for_tls(const struct entry_tls *tls)
{
	return tls != NULL && (tls->enabled || is_given(&tls->sds));
}

const char *
ingress_refusal(const struct config_entry *e, const struct entry_listener *l)
{
	const struct entry_ingress *s = l->services.item;

	if (l->port < 1 || l->port > UINT16_MAX)
		return "its port is not valid";
	if (l->services.n == 0 || str_empty(s->name) ||
	    strlen(s->name) > LIMITS_NAME_MAX)
		return "it has no service with a valid name";
	if (asks_for_tls(&e->tls) || asks_for_tls(l->tls) || is_given(&s->tls))
		return "it has TLS, and disco's proxy does not terminate that";
	if (l->services.n > 1 || strcmp(s->name, "*") == 0)
		return "it has several services" NO_HTTP;
	if (s->hosts.n > 0 && !strs_has(&s->hosts, "*"))
		return "it has Hosts" NO_HTTP;
	if (is_given(&s->request_headers) || is_given(&s->response_headers))
		return "it changes headers" NO_HTTP;
	return NULL;
}

uint64_t
ingress_max_connections(const struct config_entry *e,
    const struct entry_ingress *s)
{
	return s->connections != 0 || e->defaults == NULL ? s->connections :
	    e->defaults->connections;
}

#define LIMITS_REQUESTS(x)						\
	((x)->pending != 0 || (x)->concurrent != 0 || (x)->passive != NULL)

bool
ingress_has_ignored_limits(const struct config_entry *e)
{
	const struct entry_listener *l;

	for (size_t i = 0; i < e->listeners.n; i++) {
		l = &e->listeners.item[i];
		for (size_t k = 0; k < l->services.n; k++)
			if (LIMITS_REQUESTS(&l->services.item[k]) ||
			    (config_is_http(str_or(l->protocol, "")) &&
			    ingress_max_connections(e,
			    &l->services.item[k]) > 0))
				return true;
	}
	return e->defaults != NULL && LIMITS_REQUESTS(e->defaults);
}

char *
ingress_warning(const struct config_entry *e)
{
	const char	*why;
	char		*text;

	for (size_t i = 0; i < e->listeners.n; i++)
		if ((why = ingress_refusal(e, &e->listeners.item[i])) != NULL) {
			xasprintf(&text, "disco stores this entry, but the "
			    "listener on port %lld is not served, because %s",
			    (long long)e->listeners.item[i].port, why);
			return text;
		}
	return !ingress_has_ignored_limits(e) ? NULL : xstrdup("disco stores "
	    "this entry, but its proxy does not act on passive health checks, "
	    "or on limits other than MaxConnections for TCP");
}
