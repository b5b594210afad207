/*
 * Which names are near one that nobody has?
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/base/buf.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/spelling.h"
#include "discoctl/why/diagnose.h"

#define NEAR_MAX	3	/* names that are offered */

/* The tags of a DNS name may be the first labels of a mistyped service. */
static bool
is_near_service(const struct why_name *name, const char *service)
{
	struct wbuf	 b;
	char		*whole;
	size_t		 i;
	bool		 near;

	if (spelling_is_near(name->name, service))
		return true;
	wb_init(&b, 0);
	for (i = 0; i < name->tags.n; i++)
		wb_printf(&b, "%s.", name->tags.item[i]);
	wb_str(&b, name->name);
	whole = wb_detach_str(&b);
	near = strchr(service, '.') != NULL && spelling_is_near(whole, service);
	free(whole);
	return near;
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
			if (is_near_service(f->name, j->key))
				wb_printf(&b, "%s%s", n++ > 0 ? " or " :
				    "; did you mean ", j->key);
	for (j = nodes == NULL ? NULL : nodes->child; j != NULL && n < NEAR_MAX;
	    j = j->next)
		if (spelling_is_near(name, text_of(j, "Node")))
			wb_printf(&b, "%s%s%s", n++ > 0 ? " or " :
			    "; did you mean ", f->name->kind == WHY_NODE ? "" :
			    "node ", text_of(j, "Node"));
	if (n > 0)
		wb_str(&b, "?");
	return wb_detach_str(&b);
}
