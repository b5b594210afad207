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
#include "discoctl/apply/write.h"

#define EXIT_DIFFERS	2

static bool
make_plan(struct plan *p, const struct strs *prune)
{
	if (!folder_read(p))
		return false;
	for (size_t i = 0; i < prune->n; i++)
		if (!folder_prune(p, prune->item[i]))
			return false;
	if (!fetch_keys(p) || !fetch_acl(p) || !fetch_queries(p) ||
	    !fetch_entries(p))
		return false;
	plan_compare(p);
	p->transactions = write_transactions(p);
	return true;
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
apply_folder(struct ctl *c, const char *folder, const struct strs *prune,
    bool yes, bool diff)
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
	status = make_plan(&p, prune) ? run_plan(&p, yes, diff) : 1;
	plan_clear(&p);
	free(dir);
	return status;
}

int
cmd_apply(struct ctl *c, int argc, char **argv)
{
	struct strs		prune = { 0 };
	bool			yes = false, diff = false;
	const struct opt	opts[] = {
		{ "diff", OPT_FLAG, &diff, NULL,
		  "Show the old and new values, which may be secrets.", NULL },
		{ "prune", OPT_LIST, &prune, "<path>",
		  "Delete what has no file below this path in DIR, such as "
		  "keys/shop/ or queries/. Can be repeated.", NULL },
		{ "yes", OPT_FLAG, &yes, NULL,
		  "Make the changes. Otherwise they are only listed.",
		  NULL },
		{ 0 }
	};
	int			first, status;

	if ((first = options(c, opts, argc, argv, &status)) != -1) {
		if (argc - first == 1 && *argv[first] != '\0')
			status = apply_folder(c, argv[first], &prune, yes,
			    diff);
		else {
			fprintf(stderr, "Error! Specify one folder\n");
			status = 1;
		}
	}
	strs_clear(&prune);
	return status;
}
