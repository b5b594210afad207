/*
 * apply: makes the stored keys, policies, roles, queries and configuration
 * entries equal to the files in a folder.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/apply/cmd.h"
#include "discoctl/apply/fetch.h"
#include "discoctl/apply/folder.h"
#include "discoctl/apply/print.h"
#include "discoctl/apply/selection.h"
#include "discoctl/apply/write.h"

#define EXIT_DIFFERS	2

struct apply_options {
	struct strs	prune;
	uint64_t	min;
	bool		yes, diff;
};

/* A folder without files is valid, but not one whose files were all skipped. */
static bool
has_work(const struct plan *p)
{
	for (enum item_kind kind = 0; kind < ITEM_KINDS; kind++)
		if (plan_covers(p, kind))
			return true;
	return !p->unused || plan_fail(p, "", "there is nothing to apply, "
	    "because every file was skipped");
}

static bool
make_plan(struct plan *p, const struct apply_options *o)
{
	if (!folder_read(p))
		return false;
	for (size_t i = 0; i < o->prune.n; i++)
		if (!folder_prune(p, o->prune.item[i]))
			return false;
	if (!fetch_keys(p) || !fetch_acl(p) || !fetch_queries(p) ||
	    !fetch_entries(p) || !has_work(p))
		return false;
	plan_compare(p);
	p->transactions = write_transactions(p);
	return selection_check(p, o->min);
}

/* Prints the plan, carries it out if yes is set, and returns the status. */
static int
run_plan(struct plan *p, bool yes, bool diff)
{
	size_t	total = 0, done = 0;
	bool	good;

	if (!json_wanted(p->ctl))
		print_plan(p, diff);
	fflush(stdout);
	good = !yes || write_changes(p);
	for (size_t i = 0; i < p->changes.n; i++) {
		total += p->changes.item[i].action != ACTION_KEEP;
		done += p->changes.item[i].done;
	}
	if (json_wanted(p->ctl))
		print_plan_json(p, diff);
	else if (good)
		printf("%zu change%s%s, %zu unchanged.%s\n", total,
		    total == 1 ? "" : "s", done > 0 ? " made" : "",
		    p->unchanged, done == total ? "" :
		    total == 1 ? " To make it, add -yes." :
		    " To make them, add -yes.");
	if (!good) {
		fprintf(stderr, "Stopped after %zu of %zu changes. Fix the "
		    "cause, and repeat the command.\n", done, total);
		return 1;
	}
	return done < total ? EXIT_DIFFERS : 0;
}

static int
apply_folder(struct ctl *c, const char *folder, const struct apply_options *o)
{
	struct plan	 p = { .ctl = c };
	size_t		 len = strlen(folder);
	char		*dir;
	int		 status;

	while (len > 1 && folder[len - 1] == '/')
		len--;
	p.dir = dir = xstrndup(folder, len);
	/* A stale read could report that nothing differs. */
	c->target.stale = 0;
	status = make_plan(&p, o) ? run_plan(&p, o->yes, o->diff) : 1;
	plan_clear(&p);
	free(dir);
	return status;
}

int
cmd_apply(struct ctl *c, int argc, char **argv)
{
	struct apply_options	o = { .min = 1 };
	const struct opt	opts[] = {
		{ "diff", OPT_FLAG, &o.diff, NULL,
		  "Show the old and new values, which may be secrets.", NULL },
		{ "min", OPT_UINT, &o.min, "<n>",
		  "Refuse to lower a query's healthy instances to fewer than "
		  "this. Default: 1.", NULL },
		{ "prune", OPT_LIST, &o.prune, "<path>",
		  "Delete what has no file below this path in DIR, such as "
		  "keys/shop/ or queries/.", NULL },
		{ "yes", OPT_FLAG, &o.yes, NULL,
		  "Make the changes. Otherwise they are only listed.",
		  NULL },
		{ 0 }
	};
	int			first, status;

	if ((first = options(c, opts, argc, argv, &status)) != -1) {
		if (argc - first == 1 && *argv[first] != '\0')
			status = apply_folder(c, argv[first], &o);
		else {
			fprintf(stderr, "Error! Specify one folder\n");
			status = 1;
		}
	}
	strs_clear(&o.prune);
	return status;
}
