/*
 * Warnings about a second cluster, from the statistics in /v1/agent/self.
 */
#include <stdio.h>

#include "discoctl/lib/split_cluster.h"

#define SEE_GUIDE "See \"A server has created a second cluster\" in " \
	"docs/troubleshooting.md.\n"

static const char *
statistic(const struct json *self, const char *section, const char *name)
{
	const struct json *j = self == NULL ? NULL : json_get(self, "Stats");

	j = j == NULL ? NULL : json_get(j, section);
	return j == NULL ? "" : text_of(j, name);
}

void
split_cluster_warn(struct ctl *c)
{
	struct answer	 ans;
	const char	*caller, *server;

	if (request(c, "GET", "/v1/agent/self", NULL, NULL, &ans) == -1)
		return;
	caller = statistic(ans.json, "serf_lan", "foreign_caller");
	server = statistic(ans.json, "consul", "foreign_server");
	fflush(stdout);
	if (*caller != '\0')
		fprintf(stderr, "\nWarning: %s has recently contacted this "
		    "server with an unknown gossip key.\nIf this server has "
		    "lost its data directory, it now runs a second, empty "
		    "cluster.\nOtherwise that host has an outdated key, for "
		    "example after a restore; enroll it again.\n" SEE_GUIDE,
		    caller);
	if (*server != '\0')
		fprintf(stderr, "\nWarning: server %s belongs to another "
		    "cluster, but gossips with this one.\nRequests can reach "
		    "either cluster until you stop the wrong server.\n"
		    SEE_GUIDE, server);
	answer_free(&ans);
}
