/*
 * Definitions of services and checks: rules and defaults.  See definition.h.
 */
#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/model/definition.h"
#include "common/model/external.h"
#include "common/model/proxy.h"
#include "common/model/service_ports.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/types/limits.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"

#define INTERVAL_MIN_NS	NS_PER_S
#define REAP_MIN_NS	(60 * NS_PER_S)
#define META_PAIRS_MAX	64
#define META_KEY_MAX	128
#define META_VALUE_MAX	512
#define TEXT_OF(n)	#n
#define TEXT(n)		TEXT_OF(n)
#define WEIGHT_MAX	65535
#define DNS_LABEL_MAX	63

/*
 * Who breaks a rule is refused, warned, or let be.  Consul takes an address or
 * a status from a file as it stands there; its servers take whatever a check
 * says, and repair weights.
 */
enum verdict { TAKE, WARN, REFUSE };
static const enum verdict verdicts[DEF_RULES][DEF_PLACES] = {
	/*		    FILE    API     DISK    CATALOG */
	[DEF_NAME]	= { REFUSE, REFUSE, REFUSE, REFUSE },
	[DEF_SIZE]	= { REFUSE, REFUSE, REFUSE, TAKE },
	[DEF_LIMITS]	= { WARN,   REFUSE, TAKE,   TAKE },
	[DEF_ADDRESS]	= { WARN,   REFUSE, TAKE,   REFUSE },
	[DEF_PORTS]	= { REFUSE, REFUSE, TAKE,   REFUSE },
	[DEF_WEIGHTS]	= { REFUSE, REFUSE, TAKE,   TAKE },
	[DEF_META]	= { REFUSE, REFUSE, TAKE,   REFUSE },
	[DEF_PROXY]	= { REFUSE, REFUSE, TAKE,   TAKE },
	[DEF_CONNECT]	= { WARN,   REFUSE, TAKE,   REFUSE },
	[DEF_DNS]	= { WARN,   WARN,   TAKE,   TAKE },
	[DEF_CHECK]	= { REFUSE, REFUSE, REFUSE, TAKE },
	[DEF_TEXT]	= { WARN,   REFUSE, TAKE,   TAKE },
	[DEF_STATUS]	= { WARN,   REFUSE, TAKE,   TAKE },
	[DEF_SCRIPTS]	= { REFUSE, REFUSE, REFUSE, TAKE },
	[DEF_MINIMUM]	= { WARN,   WARN,   TAKE,   TAKE },
	[DEF_ONE_TEST]	= { WARN,   WARN,   TAKE,   TAKE },
};

/* Who is judged, and who hears of it. */
struct judge {
	enum def_place		 place;
	bool			 scripts;
	const struct check_def	*check;
	def_fault_fn		*fn;
	void			*arg;
};

static void
tell(const struct judge *j, enum def_rule rule, const char *why,
    const char *remedy)
{
	enum verdict	 v = verdicts[rule][j->place];
	struct def_fault f = { rule, v == REFUSE, why, remedy, j->check };

	if (why != NULL && v != TAKE)
		j->fn(&f, j->arg);
}

/* ---- rules ---- */

static void
judge_size(const struct judge *j, struct schema *s, const void *def,
    const char *id, const char *name)
{
	struct wbuf	 w;
	bool		 fits;

	if (verdicts[DEF_SIZE][j->place] == TAKE)
		return;
	if (strlen(str_or(id, "")) > DEF_ID_MAX ||
	    strlen(str_or(name, "")) > DEF_ID_MAX) {
		tell(j, DEF_SIZE, "ID or name is too long (limit: "
		    TEXT(DEF_ID_MAX) " bytes)", NULL);
		return;
	}
	wb_init(&w, DEF_BYTES_MAX);
	schema_encode(s, def, &w);
	fits = !w.err;
	wb_free(&w);
	if (!fits)
		tell(j, DEF_SIZE, "Definition is too large (limit: "
		    TEXT(DEF_BYTES_MAX) " bytes)", NULL);
}

static bool
address_is_any(const char *a)
{
	a = str_or(a, "");
	return strcmp(a, "0.0.0.0") == 0 || strcmp(a, "::") == 0 ||
	    strcmp(a, "[::]") == 0;
}

/* The name of a container, such as 3f2a9c1b4d5e, can begin with a digit. */
bool
service_address_is_valid(const char *address)
{
	char	*longer;
	bool	 valid;

	if (str_empty(address) || addr_is_ip(address) ||
	    addr_is_host_name(address))
		return true;
	xasprintf(&longer, "%s.a", address);
	valid = addr_is_host_name(longer) &&
	    address[strspn(address, "0123456789.")] != '\0';
	free(longer);
	return valid;
}

static void
judge_address(const struct judge *j, const char *address)
{
	if (address_is_any(address))
		tell(j, DEF_ADDRESS, "Invalid service address",
		    "the servers will reject this service, so it will not "
		    "appear in DNS; remove \"address\" to use the node's "
		    "address");
}

static void
judge_weights(const struct judge *j, const struct service_weights *w)
{
	if (w == NULL)
		return;
	if (w->passing < 1)
		tell(j, DEF_WEIGHTS, "Passing must be greater than 0", NULL);
	else if (w->warning < 0)
		tell(j, DEF_WEIGHTS,
		    "Warning must be greater or equal than 0", NULL);
	else if (w->passing > WEIGHT_MAX || w->warning > WEIGHT_MAX)
		tell(j, DEF_WEIGHTS, "DNS Weight must be between 0 and "
		    TEXT(WEIGHT_MAX), NULL);
}

static bool
name_chars(const char *s, const char *more)
{
	for (; *s != '\0'; s++)
		if (!isalnum((unsigned char)*s) && strchr(more, *s) == NULL)
			return false;
	return true;
}

static const char *
pair_fault(const char *key, const char *val, bool reserved)
{
	if (*key == '\0')
		return "Key cannot be blank";
	if (!name_chars(key, "-_"))
		return "Key contains invalid characters";
	if (strlen(key) > META_KEY_MAX)
		return "Key is too long (limit: " TEXT(META_KEY_MAX)
		    " characters)";
	if (!reserved && strncmp(key, "consul-", 7) == 0)
		return "Key prefix 'consul-' is reserved for internal use";
	if (strlen(val) > META_VALUE_MAX)
		return "Value is too long (limit: " TEXT(META_VALUE_MAX)
		    " characters)";
	return NULL;
}

bool
meta_fault(const struct strmap *m, bool reserved, char *why, size_t size)
{
	const char	*key, *val, *fault;
	size_t		 i;

	if (m->n > META_PAIRS_MAX) {
		snprintf(why, size, "Node metadata cannot contain more than %d "
		    "key/value pairs", META_PAIRS_MAX);
		return true;
	}
	for (i = 0; i < m->n; i++) {
		key = str_or(m->item[i].key, "");
		val = str_or(m->item[i].val, "");
		if ((fault = pair_fault(key, val, reserved)) == NULL)
			continue;
		snprintf(why, size, "Couldn't load metadata pair ('%s', "
		    "'%s'): %s", key, val, fault);
		return true;
	}
	return false;
}

static void
judge_meta(const struct judge *j, const struct strmap *m)
{
	char	why[META_FAULT_MAX];

	if (meta_fault(m, false, why, sizeof(why)))
		tell(j, DEF_META, why, NULL);
}

/* Who asked gets all reasons in a list, as Go writes one; a log, a line of each. */
static void
tell_faults(const struct judge *j, const struct strs *faults)
{
	struct wbuf	 w;
	char		*text;
	size_t		 i;

	if (j->place == DEF_FILE || j->place == DEF_DISK) {
		for (i = 0; i < faults->n; i++)
			tell(j, DEF_CONNECT, faults->item[i],
			    "Consul servers will reject it");
		return;
	}
	wb_init(&w, 0);
	wb_printf(&w, "%zu error%s occurred:\n", faults->n,
	    faults->n == 1 ? "" : "s");
	for (i = 0; i < faults->n; i++)
		wb_printf(&w, "\t* %s\n", faults->item[i]);
	wb_str(&w, "\n");
	text = wb_detach_str(&w);
	tell(j, DEF_CONNECT, text, NULL);
	free(text);
}

static void
judge_proxy(const struct judge *j, const char *kind, bool listens, bool native,
    const struct proxy_config *proxy)
{
	struct proxy_config	 copy;
	struct strs		 faults = { 0 };
	char			 why[256];

	schema_copy(&proxy_config_schema, &copy, proxy);
	if (proxy_translate(&copy, why, sizeof(why)) == -1)
		tell(j, DEF_PROXY, why, NULL);
	else
		proxy_faults(kind, listens, native, &copy, &faults);
	if (proxy_selects_port(&copy))
		tell(j, DEF_PORTS, "an upstream's destination_port is not "
		    "supported, because the mesh reaches only the default port "
		    "of a service", "register the other port as a service of "
		    "its own");
	if (faults.n > 0)
		tell_faults(j, &faults);
	strs_clear(&faults);
	schema_clear(&proxy_config_schema, &copy);
}

const char *
dns_name_fault(const char *name)
{
	if (!name_chars(name, "-"))
		return "will not be discoverable via DNS due to invalid "
		    "characters. Valid characters include all alpha-numerics "
		    "and dashes.";
	if (strlen(name) > DNS_LABEL_MAX)
		return "will not be discoverable via DNS due to it being too "
		    "long. Valid lengths are between 1 and 63 bytes.";
	return NULL;
}

/* Unlike a node's name, a service's may have several labels. */
static const char *
service_name_fault(const char *name)
{
	char		*copy = xstrdup(name), *rest = copy, *label;
	const char	*fault = NULL;

	while (fault == NULL && (label = strsep(&rest, ".")) != NULL)
		fault = dns_name_fault(str_or(label, name));
	free(copy);
	return fault;
}

bool
check_status_valid(const char *s)
{
	return s != NULL && (strcmp(s, HEALTH_PASSING) == 0 ||
	    strcmp(s, HEALTH_WARNING) == 0 || strcmp(s, HEALTH_CRITICAL) == 0);
}

const char *
check_id_reserved_for(const char *id)
{
	size_t	n = strlen(SERVICE_MAINTENANCE);

	if (strncasecmp(id, SERVICE_MAINTENANCE, n) == 0)
		return id + n;
	return strcasecmp(id, SERF_HEALTH) == 0 ||
	    strcasecmp(id, EXTERNAL_NODE_HEALTH) == 0 ||
	    strcasecmp(id, NODE_MAINTENANCE) == 0 ||
	    strncasecmp(id, MAINTENANCE_WAIT, strlen(MAINTENANCE_WAIT)) == 0 ||
	    strncasecmp(id, MAINTENANCE_REQUEST,
	    strlen(MAINTENANCE_REQUEST)) == 0 ? "" : NULL;
}

static void
judge_status(const struct judge *j, const struct check_def *d)
{
	if (!str_empty(d->status) && !check_status_valid(d->status))
		tell(j, DEF_STATUS, j->check == NULL ? "Bad check status" :
		    "Status for checks must 'passing', 'warning', 'critical'",
		    "the status counts as critical until the check first runs; "
		    "use one of these values");
}

static void
judge_fields(const struct judge *j, const struct check_def *d)
{
	bool	 timed = check_def_timed(d);
	bool	 alias = !str_empty(d->alias_node) ||
		    !str_empty(d->alias_service);

	if (d->interval > 0 && d->ttl > 0)
		tell(j, DEF_CHECK, "Interval and TTL cannot both be specified",
		    "remove one");
	else if (timed && d->interval <= 0)
		tell(j, DEF_CHECK, "Interval must be > 0 for Script, HTTP, or "
		    "TCP checks", "add \"interval\": \"10s\"");
	else if (timed && alias)
		tell(j, DEF_CHECK, "Interval cannot be set for Alias checks",
		    "remove either alias_node and alias_service, or the "
		    "interval check's settings");
	else if (alias && d->ttl > 0)
		tell(j, DEF_CHECK, "TTL must be not be set for Alias checks",
		    "remove ttl");
	else if (!timed && !alias && d->ttl <= 0)
		tell(j, DEF_CHECK, "TTL must be > 0 for TTL checks",
		    "set one of ttl, http, tcp, args or alias_service");
	else if (!check_def_follow_valid(d))
		tell(j, DEF_CHECK, "FollowRedirects must be true or false",
		    "remove it; redirects are followed unless "
		    "disable_redirects is true");
	else if (d->output_max_size < 0)
		tell(j, DEF_CHECK, "MaxOutputMaxSize must be positive",
		    "output_max_size must be positive");
}

static bool
has_control(const char *text)
{
	for (text = str_or(text, ""); *text != '\0'; text++)
		if ((unsigned char)*text < ' ' || *text == '\177')
			return true;
	return false;
}

/* A line break would let a check send commands to a server of any protocol. */
static void
judge_text(const struct judge *j, const struct check_def *d)
{
	if (has_control(d->grpc) || has_control(d->tls_server_name))
		tell(j, DEF_TEXT, "GRPC and TLSServerName cannot contain "
		    "control characters", "remove them");
}

/* args beside another kind count, too, though nobody would run them. */
static void
judge_scripts(const struct judge *j, const struct check_def *d)
{
	if (d->args.n > 0 && !j->scripts)
		tell(j, DEF_SCRIPTS, j->place != DEF_FILE ?
		    "Scripts are disabled on this agent from remote calls; to "
		    "enable, configure 'enable_script_checks' to true" :
		    "Scripts are disabled on this agent; to enable, configure "
		    "'enable_script_checks' or 'enable_local_script_checks' to "
		    "true", NULL);
}

/* Warnings alone: the check is taken, and runs otherwise than it says. */
static void
judge_rest(const struct judge *j, const struct check_def *d)
{
	int64_t		 reap = d->deregister_critical_service_after;
	const char	*ignored = check_def_ignored_type(d);
	char		 why[96];

	if (ignored != NULL && d->interval > 0) {
		(void)snprintf(why, sizeof(why), "the check runs only its %s "
		    "test, and ignores its %s test", check_def_type(d), ignored);
		tell(j, DEF_ONE_TEST, why, "define a separate check for each");
	}
	if (d->interval > 0 && d->interval < INTERVAL_MIN_NS)
		tell(j, DEF_MINIMUM, "interval below the minimum is raised to "
		    "1s", NULL);
	if (reap > 0 && reap < REAP_MIN_NS)
		tell(j, DEF_MINIMUM, "deregister_critical_service_after below "
		    "the minimum is raised to 1m", NULL);
}

void
check_def_judge(const struct check_def *d, enum def_place place, bool scripts,
    def_fault_fn *fn, void *arg)
{
	struct judge	 j = { place, scripts, NULL, fn, arg };

	if (place == DEF_API && str_empty(d->name))
		tell(&j, DEF_NAME, "Missing check name", NULL);
	else if (str_empty(d->name) && str_empty(d->id))
		tell(&j, DEF_NAME, "CheckID missing", "add \"name\"");
	judge_size(&j, &check_def_schema, d, d->id, d->name);
	judge_status(&j, d);
	judge_fields(&j, d);
	judge_text(&j, d);
	judge_scripts(&j, d);
	judge_rest(&j, d);
}

/* One rule for all checks of a service, then the next. */
static void
judge_checks(struct judge *j, const struct service_def *d,
    void (*rule)(const struct judge *, const struct check_def *))
{
	const struct check_def	**checks;
	size_t			  i, n = service_def_checks(d, &checks);

	for (i = 0; i < n; i++) {
		j->check = checks[i];
		rule(j, checks[i]);
	}
	j->check = NULL;
	free(checks);
}

static void
judge_check_size(const struct judge *j, const struct check_def *d)
{
	judge_size(j, &check_def_schema, d, d->id, d->name);
}

/* Applies the servers' limits to the rows that the agent would send them. */
static void
judge_limits(const struct judge *j, const struct service_def *d)
{
	const struct check_def	**checks;
	struct node_service	  svc;
	struct health_check	  chk;
	char			  why[LIMITS_WHY_MAX];
	size_t			  n = service_def_checks(d, &checks);
	bool			  fits;

	service_def_resolve(d, &svc);
	/* A restart measures the stored form, whose upstreams are larger. */
	if (j->place == DEF_API)
		judge_size(j, &node_service_schema, &svc, svc.id, svc.service);
	fits = limits_fit(&node_service_schema, &svc, true, why, sizeof(why));
	for (size_t i = 0; i < n && fits; i++) {
		service_check_resolve(&svc, checks[i], i, n, &chk);
		fits = limits_fit(&health_check_schema, &chk, true, why,
		    sizeof(why));
		schema_clear(&health_check_schema, &chk);
	}
	if (!fits)
		tell(j, DEF_LIMITS, why, "the service is not registered");
	schema_clear(&node_service_schema, &svc);
	free(checks);
}

void
service_def_judge(const struct service_def *d, enum def_place place,
    bool scripts, def_fault_fn *fn, void *arg)
{
	struct judge	 j = { place, scripts, NULL, fn, arg };

	if (str_empty(d->name))
		tell(&j, DEF_NAME, place == DEF_API ? "Missing service name" :
		    "Service name missing", "add \"name\"");
	judge_size(&j, &service_def_schema, d, d->id, d->name);
	judge_address(&j, d->address);
	judge_weights(&j, d->weights);
	judge_meta(&j, &d->meta);
	tell(&j, DEF_PORTS, service_ports_fault(d->port, &d->ports), NULL);
	judge_proxy(&j, d->kind, d->port != 0 || d->ports.n > 0 ||
	    !str_empty(d->socket_path), d->connect.native, &d->proxy);
	tell(&j, DEF_DNS, service_name_fault(str_or(d->name, "")), NULL);
	judge_checks(&j, d, judge_check_size);
	judge_checks(&j, d, judge_fields);
	judge_checks(&j, d, judge_text);
	judge_checks(&j, d, judge_status);
	judge_checks(&j, d, judge_scripts);
	judge_checks(&j, d, judge_rest);
	if (!str_empty(d->name))
		judge_limits(&j, d);
}

void
node_service_judge(const struct node_service *s, enum def_place place,
    def_fault_fn *fn, void *arg)
{
	struct judge	 j = { place, true, NULL, fn, arg };

	if (str_empty(s->service))
		/* The second is what Consul's table of services says. */
		tell(&j, DEF_NAME, !str_empty(s->id) ?
		    "Must provide service name with ID" :
		    "failed inserting service: object missing primary index",
		    NULL);
	judge_size(&j, &node_service_schema, s, s->id, s->service);
	judge_address(&j, s->address);
	judge_meta(&j, &s->meta);
	tell(&j, DEF_PORTS, service_ports_fault(s->port, &s->ports), NULL);
	if (verdicts[DEF_CONNECT][place] != TAKE && !str_empty(s->kind))
		judge_proxy(&j, s->kind, s->port != 0 ||
		    !str_empty(s->socket_path), s->connect.native, &s->proxy);
}

/* ---- defaults ---- */

void
check_def_raise(struct check_def *d)
{
	int64_t	*reap = &d->deregister_critical_service_after;

	if (d->interval > 0 && d->interval < INTERVAL_MIN_NS)
		d->interval = INTERVAL_MIN_NS;
	if (*reap > 0 && *reap < REAP_MIN_NS)
		*reap = REAP_MIN_NS;
	/* Its default is true, which other types of checks need not store. */
	if (str_empty(d->h2ping))
		d->h2ping_use_tls = false;
}

bool
check_def_empty(const struct check_def *d)
{
	static const struct check_def	 none;
	struct check_def		 same = *d;

	/* That a list is there says nothing without anything in it. */
	same.args.set = same.header.set = false;
	same.h2ping_use_tls = false;
	return schema_equal(&check_def_schema, &same, &none);
}

size_t
service_def_checks(const struct service_def *d, const struct check_def ***out)
{
	const struct check_def	**v;
	size_t			  i, n = 0;

	v = xcalloc(d->checks.n + 1, sizeof(*v));
	if (d->check != NULL && !check_def_empty(d->check))
		v[n++] = d->check;
	for (i = 0; i < d->checks.n; i++)
		v[n++] = &d->checks.item[i];
	*out = v;
	return n;
}

static void
tagged_default(struct node_service *s, const char *tag)
{
	struct service_address_pair	*p;
	size_t				 i;

	for (i = 0; i < s->tagged_addresses.n; i++)
		if (strcmp(s->tagged_addresses.item[i].key, tag) == 0)
			return;
	p = VEC_ADD(&s->tagged_addresses);
	p->key = xstrdup(tag);
	p->val.address = xstrdup(s->address);
	p->val.port = s->port;
}

static void
weights_default(struct node_service *s)
{
	if (s->weights != NULL)
		return;
	s->weights = xcalloc(1, sizeof(*s->weights));
	s->weights->passing = s->weights->warning = 1;
}

void
node_service_defaults(struct node_service *s)
{
	uint8_t	 raw[16];
	char	 why[256];

	if (str_empty(s->id))
		str_set(&s->id, s->service);
	service_ports_normalize(&s->port, &s->ports);
	/* One from disk may be anything, and stays it. */
	(void)proxy_translate(&s->proxy, why, sizeof(why));
	weights_default(s);
	/* Without an address: empty and not nil (anti-entropy compares). */
	s->tagged_addresses.set = true;
	if (str_empty(s->address))
		return;
	if (inet_pton(AF_INET, s->address, raw) == 1) {
		tagged_default(s, "lan_ipv4");
		tagged_default(s, "wan_ipv4");
	} else if (inet_pton(AF_INET6, s->address, raw) == 1) {
		tagged_default(s, "lan_ipv6");
		tagged_default(s, "wan_ipv6");
	}
}

void
node_service_repair(struct node_service *s)
{
	struct service_weights	*w;

	if (str_empty(s->id))
		str_set(&s->id, s->service);
	service_ports_normalize(&s->port, &s->ports);
	weights_default(s);
	w = s->weights;
	if (w->passing < 1 || w->passing > WEIGHT_MAX || w->warning < 0 ||
	    w->warning > WEIGHT_MAX)
		w->passing = w->warning = 1;
}

void
health_check_defaults(struct health_check *c)
{
	if (str_empty(c->check_id))
		str_set(&c->check_id, c->name);
	if (str_empty(c->status))
		str_set(&c->status, HEALTH_CRITICAL);
}

void
service_def_resolve(const struct service_def *d, struct node_service *s)
{
	schema_convert(&node_service_schema, s, &service_def_schema, d);
	str_set(&s->service, d->name);
	/* A sidecar is a registration of its own, never part of this one. */
	schema_clear(&service_connect_schema, &s->connect);
	s->connect.native = d->connect.native;
	node_service_defaults(s);
}

void
service_check_resolve(const struct node_service *svc,
    const struct check_def *d, size_t i, size_t n, struct health_check *out)
{
	memset(out, 0, sizeof(*out));
	if (!str_empty(d->id))
		out->check_id = xstrdup(d->id);
	else if (n > 1)
		xasprintf(&out->check_id, "service:%s:%zu", svc->id, i + 1);
	else
		xasprintf(&out->check_id, "service:%s", svc->id);
	if (!str_empty(d->name))
		str_set(&out->name, d->name);
	else
		xasprintf(&out->name, "Service '%s' check", svc->service);
	str_set(&out->status, d->status);
	str_set(&out->notes, d->notes);
	str_set(&out->service_id, svc->id);
	str_set(&out->type, check_def_type(d));
}
