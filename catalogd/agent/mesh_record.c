/*
 * The record of the claims, which is kept for a restart; see mesh_claims.h.  A
 * claim is the line "LIFE AUTHORITY KIND ADDRESS OWNER", and the address of a
 * host name has the prefix "~".  A privileged registration that came through
 * the API also has the line "id service ID" or "id check ID".
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/mesh_int.h"

#define WAITING		"waiting"	/* the life of a claim that waits */
#define ID_PREFIX	"id "

static const char *const lives[] = {
	[CLAIMANT_CURRENT] = "current", [CLAIMANT_RESERVED] = "reserved",
	[CLAIMANT_FORMER] = "former", [CLAIMANT_RECALLED] = WAITING
};
/* UNGUARDED is plain until the agent guards the network, and then suspended. */
enum authority { PLAIN, UNVERIFIED, PRIVILEGED, SUSPENDED, UNGUARDED };
static const char *const authorities[] = {
	"plain", "unverified", "privileged", "suspended", "unguarded"
};
/* By the bit of enum claim_kind. */
static const char *const kinds[] = {
	"public", "upstream", "registered", "target", "probed", "requested"
};

/* Returns the line for a registration's ID, which the caller frees. */
static char *
id_line(const struct claimant *c)
{
	char *line;

	xasprintf(&line, ID_PREFIX "%s %s",
	    c->service != NULL ? "service" : "check", claimant_id(c));
	return line;
}

static enum authority
authority_of(const struct agent *a, const struct claim *claim)
{
	if (claim->standing == STANDING_SUSPENDED)
		return SUSPENDED;
	if (claim->of->privileged)
		return PRIVILEGED;
	if (claim_is_network_upstream(claim) && !claims_guard_network(a))
		return UNGUARDED;
	return claim->of->unverified ? UNVERIFIED : PLAIN;
}

static void
record_claims(const struct agent *a, const struct claimant *c,
    struct strs *lines)
{
	const struct claim *claim;

	for (size_t i = 0; i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		if (claim->standing == STANDING_REJECTED)
			continue;
		xasprintf(VEC_ADD(lines), "%s %s %s %s%s %s",
		    claim->waiting ? WAITING : lives[c->life],
		    authorities[authority_of(a, claim)],
		    kinds[__builtin_ctz(claim->kind)], claim->named ? "~" : "",
		    claim->address, c->owner);
	}
}

void
mesh_claims_record(const struct agent *a, struct strs *lines)
{
	const struct claimant *c;

	if (a->claims == NULL)
		return;
	TAILQ_FOREACH(c, &a->claims->ended, entry)
		record_claims(a, c, lines);
	TAILQ_FOREACH(c, &a->claims->current, entry) {
		record_claims(a, c, lines);
		if (c->privileged && (c->service != NULL ? c->service->source :
		    c->check->source) == AGENT_REMOTE)
			*(char **)VEC_ADD(lines) = id_line(c);
	}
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
recall_line(struct agent *a, char *line)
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
	if (by == SUSPENDED || (by == UNGUARDED && claims_guard_network(a)))
		claim->standing = STANDING_SUSPENDED;
	c->privileged = by == PRIVILEGED;
	c->unverified = by == UNVERIFIED;
	claims_add_ended(a->claims, c);
}

static int
compare_lines(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

void
mesh_claims_recall(struct agent *a, const struct strs *lines)
{
	struct strs	*ids;
	char		*line;

	if (a->claims == NULL)
		return;
	a->claims->recalled = true;
	ids = &a->claims->recalled_ids;
	for (size_t i = 0; i < lines->n; i++) {
		line = xstrdup(str_or(lines->item[i], ""));
		if (strncmp(line, ID_PREFIX, strlen(ID_PREFIX)) == 0)
			strs_add(ids, line);
		else
			recall_line(a, line);
		free(line);
	}
	if (ids->n > 0)
		qsort(ids->item, ids->n, sizeof(char *), compare_lines);
}

static bool
was_privileged(const struct mesh_claims *all, const struct claim *claim)
{
	struct claim *same = NULL;

	while ((same = claim_next_same(all, claim, same)) != NULL)
		if (same->of->life == CLAIMANT_RECALLED && same->of->privileged)
			return true;
	return false;
}

/*
 * After a crash, the record can be older than a token's registration under the
 * same ID.
 */
bool
claimant_was_privileged(const struct mesh_claims *all, const struct claimant *c)
{
	const struct strs	*ids = &all->recalled_ids;
	char			*line = id_line(c);
	bool			 found;

	found = ids->n > 0 && bsearch(&line, ids->item, ids->n, sizeof(char *),
	    compare_lines) != NULL;
	free(line);
	for (size_t i = 0; found && i < c->claims.n; i++)
		found = was_privileged(all, &c->claims.item[i]);
	return found;
}
