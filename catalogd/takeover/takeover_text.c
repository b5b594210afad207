/*
 * The explanations of a standby's state.  See takeover_text.h.
 */
#include <stdlib.h>

#include "catalogd/takeover/takeover_text.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "common/takeover/fence.h"
#include "common/takeover/loss.h"

static char *
describe_empty(const char *data_dir)
{
	char	*copy, *text, *fence = fence_path(data_dir);

	xasprintf(&copy, "%s/" FOLLOWER_PATH, data_dir);
	text = condition_text("This server has no data yet. It has seen a "
	    "Consul server of its datacenter, so it does not create a cluster. "
	    "To create an empty one on purpose, stop Consul's servers and "
	    "these agents, and run: rm -rf {} {2}", copy, fence);
	free(copy);
	free(fence);
	return text;
}

char *
takeover_describe_wait(const struct takeover_decision *d, const char *data_dir)
{
	char	*text = NULL;

	switch (d->wait) {
	case WAIT_RESPONSES:
		break;
	case WAIT_CONSUL_LEADS:
		xasprintf(&text, "The Consul server at %s is the leader.",
		    d->subject);
		break;
	case WAIT_VOTES:
		if (d->voters == 0)
			return describe_empty(data_dir);
		xasprintf(&text, "disco's servers have %zu of Consul's %zu "
		    "votes.", d->votes, d->voters);
		break;
	case WAIT_CONSUL_REMAINS:
		xasprintf(&text, "The Consul server at %s still responds, or "
		    "has been silent only briefly.", d->subject);
		break;
	case WAIT_NOT_READY:
		if (d->subject != NULL)
			xasprintf(&text, "The server at %s is not ready to "
			    "take over.", d->subject);
		break;
	case WAIT_OTHER_CLUSTER:
		xasprintf(&text, "The disco server at %s belongs to a cluster "
		    "that lacks this server's data. To join that cluster "
		    "anyway, empty this server's data directory.", d->subject);
		break;
	case WAIT_CONFIRMATION:
		text = xstrdup("disco's servers have enough votes, but some "
		    "have not confirmed theirs.");
		break;
	case WAIT_SUCCESSOR:
		xasprintf(&text, "This server has given its vote to the one "
		    "with the node ID %s, which is not the leader yet.",
		    d->subject);
		break;
	case WAIT_SPENT:
		text = xstrdup("This host has no current Raft log and no vote, "
		    "and no disco server reports a leader. If it was the only "
		    "server, start it with -restore and a backup.");
		break;
	}
	return text;
}

char *
takeover_describe_loss(const struct trial_result *r,
    const struct takeover_state *state)
{
	char	*text = NULL, *list = loss_describe(&r->found.losses, state);

	if (r->found.error != NULL)
		xasprintf(&text, "Consul's data cannot be imported: %s.",
		    r->found.error);
	else if (list != NULL)
		xasprintf(&text, "Consul's data uses features that disco "
		    "lacks. %s", list);
	free(list);
	return text;
}

char *
takeover_describe_outlook(const struct takeover_decision *d,
    const struct trial_result *r)
{
	const char	*result = "would succeed, and lose nothing";
	char		*text;

	if (r->index == 0)
		result = "has not been tried yet";
	else if (r->found.error != NULL)
		result = "would fail";
	else if (r->found.losses.n > 0)
		result = "would lose some features";
	else if (r->found.variables.n > 0)
		result = "would succeed, but see the finding variable-ignored";
	else if (r->found.doubts != NULL)
		result = "would succeed, but see the finding import-doubts";
	xasprintf(&text, "A takeover %s. disco's servers have %zu of %zu "
	    "votes. %s take over whenever no Consul server responds, even "
	    "during a restart, and putting Consul back cannot undo that.",
	    result, d->votes, d->voters, 2 * d->votes > d->voters ?
	    "They are a majority, so they" : "Once they are a majority, they");
	return text;
}
