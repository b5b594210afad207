/*
 * operator raft remove-peer, transfer-leader and recover; operator autopilot
 * get-config and set-config.
 */
#include <stdlib.h>
#include <string.h>

#include "common/codec/json.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"

static bool
truth_of(const struct json *j, const char *key)
{
	const struct json	*v = json_get(j, key);

	return v != NULL && v->truth;
}

int
cmd_remove_peer(struct ctl *c, int argc, char **argv)
{
	const char	*id = NULL, *address = NULL;
	const struct opt opts[] = {
		{ "address", OPT_STR, &address, "<value>",
		  "Raft address of the server, such as 10.0.0.4:8300.", NULL },
		{ "id", OPT_STR, &id, "<value>",
		  "Node ID of the server.", NULL },
		{ NULL, OPT_FLAG, NULL, NULL, NULL, NULL }
	};
	struct answer	 ans;
	char		*path, *query, *value;
	int		 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	if (str_empty(id) == str_empty(address)) {
		fprintf(stderr, "Error removing peer: %s\n", str_empty(id) ?
		    "an address or id is required for the peer to remove" :
		    "cannot give both an address and id");
		return 1;
	}
	query = query_of(c);
	value = escape(str_empty(id) ? address : id);
	xasprintf(&path, "/v1/operator/raft/peer%s%c%s=%s", query,
	    *query == '\0' ? '?' : '&', str_empty(id) ? "address" : "id",
	    value);
	rc = request(c, "DELETE", path, NULL, "removing peer", &ans);
	free(path);
	free(value);
	free(query);
	if (rc == -1)
		return 1;
	printf("Removed peer with %s \"%s\"\n", str_empty(id) ? "address" :
	    "id", str_empty(id) ? address : id);
	answer_free(&ans);
	return 0;
}

int
cmd_transfer_leader(struct ctl *c, int argc, char **argv)
{
	const char	*id = NULL;
	const struct opt opts[] = {
		{ "id", OPT_STR, &id, "<value>",
		  "Node ID of the new leader. Default: the most up-to-date "
		  "voter.", NULL },
		{ 0 }
	};
	struct answer	 ans;
	char		*path, *query;
	int		 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	query = query_of(c);
	xasprintf(&path, "/v1/operator/raft/transfer-leader%s", query);
	free(query);
	if (!str_empty(id))
		add_param(&path, "id", id);
	rc = request(c, "POST", path, NULL, "transferring leadership", &ans);
	free(path);
	if (rc == -1)
		return 1;
	rc = ans.json != NULL && truth_of(ans.json, "Success") ? 0 : 1;
	fputs(rc == 0 ? "Success\n" : "Failed to transfer leadership\n",
	    rc == 0 ? stdout : stderr);
	answer_free(&ans);
	return rc;
}

int
cmd_recover(struct ctl *c, int argc, char **argv)
{
	bool		 yes = false;
	const struct opt opts[] = {
		{ "yes", OPT_FLAG, &yes, NULL,
		  "Carry out the recovery. Without this option, only the plan "
		  "is shown.", NULL },
		{ NULL, OPT_FLAG, NULL, NULL, NULL, NULL }
	};
	struct answer	 ans;
	int		 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	if (request(c, yes ? "PUT" : "GET", "/v1/disco/raft/recover", NULL,
	    "recovering the cluster", &ans) == -1)
		return 1;
	printf("%s%s\n", ans.json != NULL ? text_of(ans.json, "Plan") : "",
	    yes ? "Recovery started: this server is restarting Raft as the "
	    "only voter." :
	    "Nothing was changed. With -yes, this server becomes the only "
	    "voter,\nand writes that only the other servers had are lost.");
	answer_free(&ans);
	return 0;
}

/* ---- autopilot ---- */

#define CONFIG_PATH "/v1/operator/autopilot/configuration"

int
cmd_autopilot_get(struct ctl *c, int argc, char **argv)
{
	struct answer	 ans;
	int		 rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request_target(c, "GET", CONFIG_PATH, NULL,
	    "querying Autopilot configuration", &ans) == -1)
		return 1;
	if (ans.json != NULL)
		printf("CleanupDeadServers = %s\n"
		    "LastContactThreshold = %s\n"
		    "MaxTrailingLogs = %lld\n"
		    "MinQuorum = %lld\n"
		    "ServerStabilizationTime = %s\n"
		    "RedundancyZoneTag = \"%s\"\n"
		    "DisableUpgradeMigration = %s\n"
		    "UpgradeVersionTag = \"%s\"\n",
		    truth_of(ans.json, "CleanupDeadServers") ? "true" : "false",
		    text_of(ans.json, "LastContactThreshold"),
		    number_of(ans.json, "MaxTrailingLogs"),
		    number_of(ans.json, "MinQuorum"),
		    text_of(ans.json, "ServerStabilizationTime"),
		    text_of(ans.json, "RedundancyZoneTag"),
		    truth_of(ans.json, "DisableUpgradeMigration") ? "true" :
		    "false", text_of(ans.json, "UpgradeVersionTag"));
	answer_free(&ans);
	return 0;
}

/* What set-config changes; NULL and below 0: stays as it is. */
struct settings {
	int		 cleanup, migration;
	const char	*zone, *upgrade;
	int64_t		 contact_ns, stable_ns;
	uint64_t	 trailing, quorum;
};

static char *
settings_json(const struct settings *s, const struct json *now)
{
	struct jw	*jw = jw_new(false);
	char		 buf[40], *text;
	size_t		 len;

	jw_obj(jw);
	jw_key(jw, "CleanupDeadServers");
	jw_bool(jw, s->cleanup != -1 ? s->cleanup == 1 :
	    truth_of(now, "CleanupDeadServers"));
	jw_key(jw, "LastContactThreshold");
	jw_str(jw, s->contact_ns >= 0 ? dur_format(s->contact_ns, buf,
	    sizeof(buf)) : text_of(now, "LastContactThreshold"));
	jw_key(jw, "MaxTrailingLogs");
	jw_uint(jw, s->trailing != UINT64_MAX ? s->trailing :
	    (uint64_t)number_of(now, "MaxTrailingLogs"));
	jw_key(jw, "MinQuorum");
	jw_uint(jw, s->quorum != UINT64_MAX ? s->quorum :
	    (uint64_t)number_of(now, "MinQuorum"));
	jw_key(jw, "ServerStabilizationTime");
	jw_str(jw, s->stable_ns >= 0 ? dur_format(s->stable_ns, buf,
	    sizeof(buf)) : text_of(now, "ServerStabilizationTime"));
	jw_key(jw, "RedundancyZoneTag");
	jw_str(jw, s->zone != NULL ? s->zone :
	    text_of(now, "RedundancyZoneTag"));
	jw_key(jw, "DisableUpgradeMigration");
	jw_bool(jw, s->migration != -1 ? s->migration == 1 :
	    truth_of(now, "DisableUpgradeMigration"));
	jw_key(jw, "UpgradeVersionTag");
	jw_str(jw, s->upgrade != NULL ? s->upgrade :
	    text_of(now, "UpgradeVersionTag"));
	jw_end_obj(jw);
	text = xstrdup(jw_text(jw, &len));
	jw_free(jw);
	return text;
}

/* Only if nobody else changes it meanwhile. */
static int
settings_put(struct ctl *c, const struct settings *s)
{
	struct answer	 now, ans;
	char		*path, *query, *body;
	long long	 index;
	int		 rc;

	if (request_target(c, "GET", CONFIG_PATH, NULL,
	    "querying Autopilot configuration", &now) == -1)
		return 1;
	index = number_of(now.json, "ModifyIndex");
	body = settings_json(s, now.json);
	answer_free(&now);
	query = query_of(c);
	xasprintf(&path, CONFIG_PATH "%s%ccas=%lld", query,
	    *query == '\0' ? '?' : '&', index);
	free(query);
	rc = request(c, "PUT", path, body,
	    "setting Autopilot configuration", &ans);
	free(path);
	free(body);
	if (rc == -1)
		return 1;
	rc = ans.len >= 4 && strncmp(ans.body, "true", 4) == 0 ? 0 : 1;
	answer_free(&ans);
	if (rc == 0)
		printf("Configuration updated!\n");
	else
		printf("Configuration could not be atomically updated, please "
		    "try again\n");
	return rc;
}

int
cmd_autopilot_set(struct ctl *c, int argc, char **argv)
{
	struct settings	 s = { .cleanup = -1, .migration = -1,
			     .contact_ns = -1, .stable_ns = -1, .trailing = UINT64_MAX,
			     .quorum = UINT64_MAX };
	const struct opt opts[] = {
		{ "cleanup-dead-servers", OPT_TRUTH, &s.cleanup, "<true|false>",
		  "Whether the leader removes failed servers automatically.",
		  NULL },
		{ "disable-upgrade-migration", OPT_TRUTH, &s.migration,
		  "<true|false>",
		  "Stored for compatibility; has no effect.", NULL },
		{ "last-contact-threshold", OPT_DUR_TIME, &s.contact_ns,
		  "<duration>",
		  "A server is unhealthy if it has not heard from the leader "
		  "for this long.", NULL },
		{ "max-trailing-logs", OPT_UINT, &s.trailing, "<value>",
		  "A server is unhealthy if it is more than this many log "
		  "entries behind.", NULL },
		{ "min-quorum", OPT_UINT, &s.quorum, "<value>",
		  "Automatic cleanup never reduces the number of servers below "
		  "this.", NULL },
		{ "redundancy-zone-tag", OPT_STR, &s.zone, "<value>",
		  "Stored for compatibility; has no effect.", NULL },
		{ "server-stabilization-time", OPT_DUR_TIME, &s.stable_ns,
		  "<duration>",
		  "A new server becomes a voter after it has been healthy for "
		  "this long.", NULL },
		{ "upgrade-version-tag", OPT_STR, &s.upgrade, "<value>",
		  "Stored for compatibility; has no effect.", NULL },
		{ NULL, OPT_FLAG, NULL, NULL, NULL, NULL }
	};
	int		 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	return settings_put(c, &s);
}
