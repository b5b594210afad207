/*
 * The record of the claims, which is kept for a restart; see mesh_claims.h.
 * Each line is "LIFE AUTHORITY KIND ADDRESS OWNER".  The address of a host name
 * has the prefix "~".
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/mesh_int.h"

#define WAITING		"waiting"	/* the life of a claim that waits */

static const char *const lives[] = {
	[CLAIMANT_CURRENT] = "current", [CLAIMANT_RESERVED] = "reserved",
	[CLAIMANT_FORMER] = "former", [CLAIMANT_RECALLED] = WAITING
};
enum authority { PLAIN, RENEWED, ADMINISTRATOR, FILE_OR_CONTAINER };
static const char *const authorities[] = {
	"plain", "renewed", "privileged", "file"
};
/* By the bit of enum claim_kind. */
static const char *const kinds[] = {
	"public", "upstream", "registered", "target", "probed", "requested"
};

static enum authority
authority_of(const struct claim *claim)
{
	if (!claim->granted)
		return claim->privileged ? RENEWED : PLAIN;
	return claim->of->from_api ? ADMINISTRATOR : FILE_OR_CONTAINER;
}

/* After an upgrade, a claim is recorded once its token has been resolved. */
static void
record_claimant(const struct claimant *c, bool recalled, struct strs *lines)
{
	const struct claim *claim;

	for (size_t i = 0; i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		if (!claim->unverified || recalled)
			xasprintf(VEC_ADD(lines), "%s %s %s %s%s %s",
			    claim->waiting ? WAITING : lives[c->life],
			    authorities[authority_of(claim)],
			    kinds[__builtin_ctz(claim->kind)],
			    claim->named ? "~" : "", claim->address, c->owner);
	}
}

void
mesh_claims_record(const struct agent *a, struct strs *lines)
{
	const struct claimant *c;

	if (a->claims == NULL)
		return;
	TAILQ_FOREACH(c, &a->claims->ended, entry)
		record_claimant(c, a->claims->recalled, lines);
	TAILQ_FOREACH(c, &a->claims->current, entry)
		record_claimant(c, a->claims->recalled, lines);
}

/* Returns the index of the word, or -1. */
static int
find_word(const char *const *words, size_t n, const char *word)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(words[i], word) == 0)
			return (int)i;
	return -1;
}

/* Changes the line, and ignores it if it is not valid. */
static void
recall_line(struct mesh_claims *all, char *line)
{
	enum { LIFE, AUTHORITY, KIND, ADDRESS, NWORDS };
	struct claimant	*c;
	struct claim	*claim;
	char		*word[NWORDS];
	int		 life, kind, by;
	bool		 named;

	for (size_t i = 0; i < NWORDS; i++)
		word[i] = strsep(&line, " ");
	if (line == NULL ||
	    (life = find_word(lives, NELEM(lives), word[LIFE])) == -1 ||
	    (by = find_word(authorities, NELEM(authorities),
	    word[AUTHORITY])) == -1 ||
	    (kind = find_word(kinds, NELEM(kinds), word[KIND])) == -1)
		return;
	c = claimant_new(line);
	named = *word[ADDRESS] == '~';
	if ((claim = claimant_add(c, word[ADDRESS] + named,
	    1u << kind)) == NULL) {
		claimant_free(c);
		return;
	}
	c->life = life == CLAIMANT_CURRENT ? CLAIMANT_RECALLED : life;
	claim->named = named;
	claim->waiting = claim->postponed = life == CLAIMANT_RECALLED;
	claim->privileged = by != PLAIN;
	claim->granted = by >= ADMINISTRATOR;
	c->from_api = by != FILE_OR_CONTAINER;
	claims_add_ended(all, c);
}

void
mesh_claims_recall(struct agent *a, const struct strs *lines)
{
	char *line;

	if (a->claims == NULL)
		return;
	a->claims->recalled = true;
	for (size_t i = 0; i < lines->n; i++) {
		line = xstrdup(str_or(lines->item[i], ""));
		recall_line(a->claims, line);
		free(line);
	}
}
