/*
 * Spelling suggestions, by edit distance.
 */
#include <string.h>
#include <strings.h>

#include "discoctl/lib/spelling.h"

#define NAME_MAX_LEN	64	/* longer names are not compared */

/* Counts the letters to change, add, drop or swap with the next one. */
static size_t
distance(const char *a, const char *b)
{
	size_t	d[3][NAME_MAX_LEN + 1] = { { 0 } }, i, j, best, n = strlen(b);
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

bool
spelling_is_near(const char *typed, const char *name)
{
	size_t	n = strlen(typed);

	return distance(typed, name) <= (n < 4 ? 1 : n < 8 ? 2 : 3) ||
	    (n >= 3 && strncasecmp(name, typed, n) == 0);
}

const char *
spelling_nearest(const char *typed, const char *const *names, size_t n)
{
	const char	*best = NULL;

	for (size_t i = 0; i < n; i++)
		if (spelling_is_near(typed, names[i]) && (best == NULL ||
		    distance(typed, names[i]) < distance(typed, best)))
			best = names[i];
	return best;
}
