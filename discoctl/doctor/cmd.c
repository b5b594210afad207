/*
 * doctor: prints the conditions of this node and of the servers.  The daemons
 * find them.  This command adds only those of an agent that does not respond,
 * those that only a program on the host can see, and those that depend on the
 * caller's token (failing.h, inquiry.h, refusals.h and removed.h).
 */
#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/privsep/agent_log.h"
#include "common/privsep/condition.h"
#include "common/privsep/failed_start.h"
#include "discoctl/doctor/agent_log.h"
#include "discoctl/doctor/cmd.h"
#include "discoctl/doctor/failing.h"
#include "discoctl/doctor/inquiry.h"
#include "discoctl/doctor/listeners.h"
#include "discoctl/doctor/lookups.h"
#include "discoctl/doctor/refusals.h"
#include "discoctl/doctor/removed.h"
#include "discoctl/lib/conditions.h"
#include "discoctl/lib/host_check.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/socket.h"

/* The exit statuses that monitoring plugins use. */
enum { EXIT_HEALTHY, EXIT_WARNING, EXIT_CRITICAL, EXIT_UNKNOWN };

/* ---- an agent that does not respond ---- */

/* Returns true if "consul agent" has recorded why it did not start. */
static bool
explain_from_record(struct condition_report *r)
{
	const struct passwd	*user;
	struct stat		 st;
	char			*reason, age[32];

	if (installation_agent() != NULL ||
	    (reason = failed_start_read(&st)) == NULL)
		return false;
	user = getpwuid(st.st_uid);
	conditions_add(r, CONDITION_START_FAILED, "", "The user %s (ID %lu) "
	    "recorded a failed start %s ago, with this text: \"%s\"",
	    user != NULL ? user->pw_name : "without a name",
	    (unsigned long)st.st_uid,
	    dur_format((ev_wall_ns() / NS_PER_S - st.st_ctime) * NS_PER_S, age,
	    sizeof(age)), reason);
	conditions_date(r, st.st_ctime * NS_PER_S);
	free(reason);
	return true;
}

/* Returns true if the log explains why the agent is not running. */
static bool
explain_from_log(struct condition_report *r, const char *log_dir)
{
	struct agent_log	 log = { FATE_UNKNOWN, NULL };
	char			*path;

	xasprintf(&path, "%s/discod.log", log_dir);
	if (agent_log_read(path, &log) == -1)
		condition_report_skip(r, "the agent's log",
		    "Cannot read %s: %s.", path, strerror(errno));
	else if (log.fate == FATE_START_FAILED)
		conditions_add(r, CONDITION_START_FAILED, "", "%s has: %s",
		    path, log.line);
	else if (log.fate == FATE_STOPPED)
		conditions_add(r, CONDITION_AGENT_STOPPED, "",
		    "%s ends with: %s", path, log.line);
	free(log.line);
	free(path);
	return log.fate != FATE_UNKNOWN;
}

/* log_dir is NULL if the agent has no log that this command knows of. */
static bool
explain_absence(const struct ctl *c, const char *log_dir,
    struct condition_report *r)
{
	if (log_dir != NULL)
		return explain_from_log(r, log_dir);
	return target_is_local(&c->target) && installation_is_consul() &&
	    explain_from_record(r);
}

static void
explain_silence(const struct ctl *c, const char *log_dir,
    struct condition_report *r)
{
	if (!explain_absence(c, log_dir, r))
		conditions_add(r, CONDITION_AGENT_UNREACHABLE, "",
		    "A request to %s got no response.",
		    str_or(c->target.addr, DEFAULT_ADDR));
	condition_report_skip(r, "this node and the servers",
	    "The agent does not respond.");
}

/* ---- the host ---- */

/* The kind's guess is for a cause that was not observed. */
static void
drop_guess(struct condition_report *r)
{
	str_set(&r->conditions.item[r->conditions.n - 1].guess, "");
}

static void
report_mix(const struct name_server_mix *mix, struct condition_report *r)
{
	char	*text = host_mix_text(mix);

	conditions_add(r, CONDITION_RESOLVER_NOT_FORWARDING, "", "%s", text);
	conditions_advise(r, mix->rotates ? "Remove the option rotate from "
	    "/etc/resolv.conf and list {} first, or let {2} forward the domain "
	    "too." : "List {} first in /etc/resolv.conf, or let {2} forward the "
	    "domain too.", mix->knows, mix->denies);
	drop_guess(r);
	free(text);
}

static void
report_resolver(const char *fault, struct condition_report *r)
{
	char	*silence = host_resolver_silence();

	conditions_add(r, CONDITION_RESOLVER_NOT_FORWARDING, "", "%s%s%s", fault,
	    silence != NULL ? " " : "", str_or(silence, ""));
	if (silence != NULL)
		drop_guess(r);
	free(silence);
}

static void
check_resolver(struct ctl *c, const struct json *self, bool intended,
    struct condition_report *r)
{
	struct name_server_mix	 mix;
	char			*fault = host_resolver_fault(self);

	if (host_resolver_is_mixed(self, fault != NULL, &mix))
		report_mix(&mix, r);
	else if (fault == NULL)
		lookups_try(c, self, r);
	else if (intended)
		report_resolver(fault, r);
	host_mix_clear(&mix);
	free(fault);
}

static void
check_dns(struct ctl *c, const struct json *self, struct condition_report *r)
{
	bool	 intended = host_resolver_is_intended(self);
	char	*fault = host_dns_fault(self);

	if (fault != NULL)
		conditions_add(r, CONDITION_DNS_UNREACHABLE, "", "%s", fault);
	else if (intended || host_resolver_is_local())
		check_resolver(c, self, intended, r);
	free(fault);
}

static bool
has_proxy(const struct json *services, const struct json *service)
{
	for (const struct json *j = services->child; j != NULL; j = j->next)
		if (strcmp(text_of(json_get(j, "Proxy"),
		    "DestinationServiceName"), text_of(service, "Service")) == 0)
			return true;
	return false;
}

/* An application behind a sidecar is meant to listen only on loopback. */
static void
check_listeners(const char *address, const struct json *services,
    struct condition_report *r)
{
	char	*rows = listeners_read();
	size_t	 found = 0;

	for (const struct json *j = services->child;
	    j != NULL && found < CONDITION_SHOWN_MAX; j = j->next) {
		unsigned port = (unsigned)number_of(j, "Port");

		if (strcmp(str_or(text_of(j, "Address"), address),
		    address) != 0 || !listeners_only_loopback(rows, port) ||
		    has_proxy(services, j))
			continue;
		conditions_add(r, CONDITION_LISTENS_ON_LOOPBACK, "", "%s is "
		    "registered at %s, but TCP port %u is open only on "
		    "loopback.", text_of(j, "ID"), address, port);
		found++;
	}
	free(rows);
}

static void
check_host(struct ctl *c, const struct json *self, struct condition_report *r)
{
	struct answer	 services = { 0 };
	const char	*address = text_of(json_get(self, "Member"), "Addr");

	if (!target_is_local(&c->target) || !host_has_agent(self))
		return;
	check_dns(c, self, r);
	if (!addr_names_loopback(address) && request(c, "GET",
	    "/v1/agent/services", NULL, NULL, &services) == 0 &&
	    services.json != NULL)
		check_listeners(address, services.json, r);
	answer_free(&services);
}

/* ---- the report ---- */

/* Returns false if the caller may not read what they need. */
static bool
add_own_findings(struct ctl *c, struct condition_report *r)
{
	struct answer	self;

	if (request(c, "GET", "/v1/agent/self", NULL, NULL, &self) == -1)
		return false;
	check_host(c, self.json, r);
	refusals_report(c, r);
	inquire_intentions(c, r);
	inquire_routes(c, r);
	inquire_primaries(c, self.json, r);
	failing_report(c, self.json, r);
	removed_report(c, self.json, r);
	condition_report_sort(r);
	answer_free(&self);
	return true;
}

/* Returns false if there is no report.  The reason has then been printed. */
static bool
examine(struct ctl *c, const char *log_dir, struct condition_report *r)
{
	struct answer	ans;
	bool		ok, switched = false;

	if (request_any(c, "GET", CONDITIONS_PATH, NULL, NULL, &ans) == -1) {
		explain_silence(c, log_dir, r);
		return true;
	}
	/* An agent that is cut off from the servers can verify no token. */
	if (ans.status != 200 && ans.status != 404 &&
	    (c->target.token == NULL || *c->target.token != '\0') &&
	    (switched = socket_switch(c))) {
		answer_free(&ans);
		(void)request_any(c, "GET", CONDITIONS_PATH, NULL, NULL, &ans);
	}
	ok = conditions_decode(&ans, r) == 0;
	if (ok && !add_own_findings(c, r) && switched)
		condition_report_skip(r, "this host's resolver and services",
		    "Run the command as root, or with a token that has "
		    "agent:read.");
	/* Another program, such as Consul, may have taken the agent's port. */
	if (!ok && ans.status == 404)
		ok = explain_absence(c, log_dir, r);
	answer_free(&ans);
	if (ok)
		return true;
	/* Repeat the request for the usual error message and hint. */
	if (request(c, "GET", CONDITIONS_PATH, NULL, "checking the agent",
	    &ans) == 0)
		fprintf(stderr, "Error checking the agent: the response is "
		    "not a list of conditions\n");
	answer_free(&ans);
	return false;
}

/* ---- output ---- */

static void
translate_report(struct condition_report *r)
{
	for (size_t i = 0; i < r->conditions.n; i++) {
		installation_translate(&r->conditions.item[i].evidence);
		installation_translate(&r->conditions.item[i].fix);
		if (r->conditions.item[i].page != NULL)
			str_set(&r->conditions.item[i].page,
			    installation_format(r->conditions.item[i].page));
	}
	for (size_t i = 0; i < r->skipped.n; i++)
		installation_translate(&r->skipped.item[i].reason);
}

static void
print_field(const char *label, const char *text)
{
	if (!str_empty(text))
		printf("  %-9s %s\n", label, text);
}

static void
print_condition(const struct condition *x)
{
	int64_t	age_s = (ev_wall_ns() - gotime_ns(&x->since)) / NS_PER_S;
	char	age[32];

	printf("%s: %s%s%s [%s]\n", str_or(x->severity, ""),
	    str_or(x->node, ""), str_empty(x->node) ? "" : ": ",
	    str_or(x->summary, ""), str_or(x->kind, ""));
	print_field("Observed:", x->evidence);
	print_field("Guess:", x->guess);
	print_field("Fix:", x->fix);
	print_field("Manual:", x->page);
	if (gotime_ns(&x->since) != 0 && age_s >= 60)
		print_field("For:", dur_format(age_s * NS_PER_S, age,
		    sizeof(age)));
}

/* Backups that are turned off are no part that the check has missed. */
static bool
is_complete(const struct condition_report *r)
{
	for (size_t i = 0; i < r->skipped.n; i++)
		if (strcmp(str_or(r->skipped.item[i].check, ""),
		    SKIPPED_BACKUPS) != 0)
			return false;
	return true;
}

static void
print_text(const struct condition_report *r)
{
	size_t	i;

	for (i = 0; i < r->conditions.n; i++) {
		if (i > 0)
			printf("\n");
		print_condition(&r->conditions.item[i]);
	}
	if (r->conditions.n == 0)
		puts(is_complete(r) ? "No problems were found." :
		    "The check is incomplete. The parts that were checked have "
		    "no problems.");
	if (r->skipped.n > 0)
		printf("\nNot checked:\n");
	for (i = 0; i < r->skipped.n; i++)
		printf("  %s: %s\n", str_or(r->skipped.item[i].check, ""),
		    str_or(r->skipped.item[i].reason, ""));
}

static void
print_report(const struct ctl *c, const struct condition_report *r)
{
	struct jw	*jw;

	if (!json_wanted(c)) {
		print_text(r);
		return;
	}
	jw = jw_new(true);
	schema_json_encode(&condition_report_schema, r, jw);
	fputs(jw_text(jw, NULL), stdout);
	jw_free(jw);
}

static void
drop_ignored(struct condition_vec *v, const struct strs *kinds)
{
	size_t	i, n = 0;

	for (i = 0; i < v->n; i++)
		if (strs_has(kinds, str_or(v->item[i].kind, "")))
			schema_clear(&condition_schema, &v->item[i]);
		else
			v->item[n++] = v->item[i];
	v->n = n;
}

static int
exit_status(const struct condition_report *r)
{
	const char	*worst;

	if (r->conditions.n == 0)
		return EXIT_HEALTHY;
	worst = str_or(r->conditions.item[0].severity, "");
	if (strcmp(worst, "critical") == 0)
		return EXIT_CRITICAL;
	return strcmp(worst, "notice") == 0 ? EXIT_HEALTHY : EXIT_WARNING;
}

int
cmd_doctor(struct ctl *c, int argc, char **argv)
{
	const char		*log_dir = NULL;
	struct strs		 ignored = { 0 };
	const struct opt	 opts[] = {
		{ "ignore", OPT_LIST, &ignored, "<kind>",
		  "Leave out the findings of this kind.", NULL },
		{ "log-dir", OPT_STR, &log_dir, "<directory>",
		  "Read the agent's log here if the agent does not respond. "
		  "Default: " DEFAULT_LOG_DIR ", unless an address is given.",
		  NULL },
		{ 0 }
	};
	struct condition_report	 r = { 0 };
	int			 rc;

	if (!options_only(c, opts, argc, argv, &rc)) {
		strs_clear(&ignored);
		return rc == 0 ? EXIT_HEALTHY : EXIT_UNKNOWN;
	}
	if (log_dir == NULL && c->target.addr == NULL &&
	    !installation_is_consul())
		log_dir = DEFAULT_LOG_DIR;
	rc = EXIT_UNKNOWN;
	if (examine(c, log_dir, &r)) {
		drop_ignored(&r.conditions, &ignored);
		translate_report(&r);
		print_report(c, &r);
		rc = exit_status(&r);
	}
	schema_clear(&condition_report_schema, &r);
	strs_clear(&ignored);
	return rc;
}
