/*
 * history: what happened in the datacenter, the newest at the end.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/history_format.h"
#include "discoctl/lib/permission.h"

int
cmd_history(struct ctl *c, int argc, char **argv)
{
	const char		*service = NULL, *node = NULL;
	int64_t			 since = 0;
	const struct opt	 opts[] = {
		{ "node", OPT_STR, &node, "<name>",
		  "Show only changes to this node.", NULL },
		{ "service", OPT_STR, &service, "<name>",
		  "Show only changes to this service and to the nodes that "
		  "provide it.", NULL },
		{ "since", OPT_DUR, &since, "<duration>",
		  "Show only changes in this period, such as 2h. Default: all "
		  "retained history.", NULL },
		{ 0 }
	};
	const struct json	*j;
	struct answer		 ans;
	char			*path, *line, ago[32];
	int			 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	line = query_of(c);
	xasprintf(&path, "/v1/disco/history%s", line);
	free(line);
	if (!str_empty(service))
		add_param(&path, "service", service);
	if (!str_empty(node))
		add_param(&path, "node", node);
	if (since != 0)
		add_param(&path, "since", dur_format(since, ago, sizeof(ago)));
	rc = request(c, "GET", path, NULL, "reading the history", &ans);
	free(path);
	if (rc == -1)
		return 1;
	permission_warn_instances(c, SCOPE_SERVERS, service);
	if (json_wanted(c))
		printf("%s\n", ans.body);
	else
		for (j = ans.json == NULL ? NULL : ans.json->child; j != NULL;
		    j = j->next) {
			line = history_line(j);
			printf("%s\n", line);
			free(line);
		}
	answer_free(&ans);
	return 0;
}
