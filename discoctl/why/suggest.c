/*
 * Which names are near one that nobody has?
 */
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/base/buf.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

#define NEAR_MAX	3	/* names that are offered */
#define NAME_MAX_LEN	64	/* longer ones are compared by nobody */

/* Letters to change, add or drop, or to swap with the next (as people do). */
static size_t
distance(const char *a, const char *b)
{
	size_t	d[3][NAME_MAX_LEN + 1], i, j, best, n = strlen(b);
	size_t	*now, *up, *up2;

	if (strlen(a) > NAME_MAX_LEN || n > NAME_MAX_LEN)
		return NAME_MAX_LEN;
	for (j = 0; j <= n; j++)
		d[0][j] = j;
	for (i = 1; a[i - 1] != '\0'; i++) {
		now = d[i % 3];
		up = d[(i + 2) % 3];
		up2 = d[(i + 1) % 3];
		now[0] = i;
		for (j = 1; j <= n; j++) {
			best = up[j - 1] + (a[i - 1] != b[j - 1]);
			if (up[j] + 1 < best)
				best = up[j] + 1;
			if (now[j - 1] + 1 < best)
				best = now[j - 1] + 1;
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] &&
			    a[i - 2] == b[j - 1] && up2[j - 2] + 1 < best)
				best = up2[j - 2] + 1;
			now[j] = best;
		}
	}
	return d[strlen(a) % 3][n];
}

static bool
is_near(const char *name, const char *other)
{
	size_t	n = strlen(name);

	return distance(name, other) <= (n < 4 ? 1 : n < 8 ? 2 : 3) ||
	    (n >= 3 && strncasecmp(other, name, n) == 0);
}

char *
why_near(const struct why_facts *f)
{
	const struct json	*nodes = f->known_nodes, *j = f->known_services;
	const char		*name = f->name->name;
	struct wbuf		 b;
	int			 n = 0;

	wb_init(&b, 0);
	if (f->name->kind != WHY_NODE)
		for (j = j == NULL ? NULL : j->child; j != NULL && n < NEAR_MAX;
		    j = j->next)
			if (is_near(name, j->key))
				wb_printf(&b, "%s%s", n++ > 0 ? " or " :
				    "; did you mean ", j->key);
	for (j = nodes == NULL ? NULL : nodes->child; j != NULL && n < NEAR_MAX;
	    j = j->next)
		if (is_near(name, text_of(j, "Node")))
			wb_printf(&b, "%s%s%s", n++ > 0 ? " or " :
			    "; did you mean ", f->name->kind == WHY_NODE ? "" :
			    "node ", text_of(j, "Node"));
	if (n > 0)
		wb_str(&b, "?");
	return wb_detach_str(&b);
}
