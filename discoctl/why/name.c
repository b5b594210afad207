/*
 * What a name that somebody asks about stands for.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "discoctl/why/diagnose.h"

#define LABELS_MAX 8

/* Cuts the domain off, and the dots around it.  false: it has another end. */
static bool
cut_domain(char *text, const char *domain)
{
	size_t	n = strlen(text), d = strlen(domain);

	while (n > 0 && text[n - 1] == '.')
		text[--n] = '\0';
	while (d > 0 && domain[d - 1] == '.')
		d--;
	if (d == 0 || n <= d || text[n - d - 1] != '.' ||
	    strncasecmp(text + n - d, domain, d) != 0)
		return false;
	text[n - d - 1] = '\0';
	return true;
}

/* "_web", "_tcp": RFC 2782 has the tag where a protocol stands. */
static void
take_service(struct why_name *w, char **label, int n)
{
	if (n == 2 && label[0][0] == '_' && label[1][0] == '_') {
		w->name = xstrdup(label[0] + 1);
		if (strcasecmp(label[1], "_tcp") != 0 &&
		    strcasecmp(label[1], "_udp") != 0)
			w->tag = xstrdup(label[1] + 1);
		return;
	}
	w->name = xstrdup(label[n - 1]);
	if (n == 2)
		w->tag = xstrdup(label[0]);
}

static bool
take_labels(struct why_name *w, char **label, int n)
{
	int	 i;

	/* The datacenter, if one is named, is all behind this word. */
	for (i = n - 1; i >= 1 && i >= n - 2; i--)
		if (strcasecmp(label[i], "service") == 0 ||
		    strcasecmp(label[i], "node") == 0)
			break;
	if (i < 1 || i < n - 2 || i > 2)
		return false;
	if (strcasecmp(label[i], "node") == 0) {
		if (i != 1)
			return false;
		w->kind = WHY_NODE;
		w->name = xstrdup(label[0]);
	} else {
		w->kind = WHY_SERVICE;
		take_service(w, label, i);
	}
	if (i == n - 2)
		w->datacenter = xstrdup(label[n - 1]);
	return true;
}

void
why_name_parse(struct why_name *w, const char *text, const char *domain)
{
	char	*copy = xstrdup(text), *rest = copy, *label[LABELS_MAX];
	int	 n = 0;
	bool	 taken = false;

	memset(w, 0, sizeof(*w));
	if (strchr(text, '/') == NULL && cut_domain(copy, domain)) {
		while (rest != NULL && n < LABELS_MAX)
			label[n++] = strsep(&rest, ".");
		taken = rest == NULL && take_labels(w, label, n);
	}
	free(copy);
	if (taken)
		return;
	w->kind = strchr(text, '/') != NULL ? WHY_KEY : WHY_ANY;
	w->name = xstrdup(text);
}

bool
why_name_outside(const char *text, const char *domain)
{
	char	*copy = xstrdup(text);
	bool	 inside = cut_domain(copy, domain);

	free(copy);
	return !inside && strchr(text, '/') == NULL &&
	    strchr(text, '.') != NULL;
}

void
why_name_clear(struct why_name *w)
{
	free(w->name);
	free(w->tag);
	free(w->datacenter);
	memset(w, 0, sizeof(*w));
}
