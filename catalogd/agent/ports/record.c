/*
 * The record of the table of ports, which lets a restart decide as before.
 *
 * Version 0.6.0 stored lines instead, which are still read.  A use is the line
 * "LIFE AUTHORITY ROLE ADDRESS OWNER", and an administrator's registration has
 * the line "id service ID" or "id check ID".
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/ports/ports_int.h"

#define RECORD_VERSION	1			/* Version 0.6.0 wrote none. */

SCHEMA_DEFINE(recorded_claimant, RECORDED_CLAIMANT)
SCHEMA_DEFINE(ports_record, PORTS_RECORD)

/* These are the names in the lines of version 0.6.0. */
static const char *const roles[PORT_ROLES] = {
	[PORT_REGISTERED] = "registered", [PORT_PUBLIC] = "public",
	[PORT_UPSTREAM] = "upstream", [PORT_TARGET] = "target",
	[PORT_PROBE] = "probed", [PORT_REQUEST] = "requested",
	[PORT_DATAGRAM] = "requested"
};

/* ---- writing ---- */

static void
write_claimant(const struct claimant *c, struct ports_record *record)
{
	struct recorded_claimant	*saved = VEC_ADD(&record->claimants);
	struct mesh_port		 facts;

	saved->id = xstrdup(c->id);
	saved->of_check = c->of_check;
	saved->owner = xstrdup(c->owner);
	saved->trust = c->trust;
	for (size_t i = 0; i < c->claims.n; i++) {
		facts = c->claims.item[i].use.facts;
		facts.owner = NULL;
		schema_copy(&mesh_port_schema, VEC_ADD(&saved->uses), &facts);
	}
}

void
ports_record(struct ports *all, struct ports_record *record)
{
	struct claimant *c;

	if (all == NULL)
		return;
	record->version = RECORD_VERSION;
	record->arrivals = all->arrivals;
	TAILQ_FOREACH(c, &all->reserved, entry)
		write_claimant(c, record);
	RB_FOREACH(c, claimant_tree, &all->claimants)
		write_claimant(c, record);
}

/* ---- reading ---- */

/* Takes a claimant, which represents its registration during the start. */
static void
recall(struct ports *all, struct claimant *c)
{
	bool reserved = false;

	for (size_t i = 0; i < c->claims.n; i++)
		if (c->claims.item[i].use.facts.reserved) {
			ports_reserve(all, &c->claims.item[i]);
			reserved = true;
		}
	c->recalled = true;
	if (reserved || ports_find(all, c->id, c->of_check) != NULL)
		claimant_free(c);
	else
		ports_insert(all, c);
}

static void
read_claimant(struct ports *all, const struct recorded_claimant *saved)
{
	struct claimant *c;

	c = claimant_new(saved->id, saved->of_check, saved->owner);
	c->trust = saved->trust;
	for (size_t i = 0; i < saved->uses.n; i++)
		(void)claimant_add(c, &saved->uses.item[i]);
	recall(all, c);
}

/*
 * Changes the line, and ignores it if it is not valid.  The lines have no order
 * of arrival.  To keep the winners, the privileged uses count as the oldest and
 * those that were not in force as the newest.
 */
static void
read_line(struct ports *all, char *line, size_t index, size_t n)
{
	struct mesh_port	 facts = { 0 };
	const char		*life = strsep(&line, " ");
	const char		*by = strsep(&line, " "), *role;
	struct claimant		*c;
	char			 id[32];
	bool			 waiting = strcmp(life, "waiting") == 0;

	if (line != NULL && strcmp(life, "id") == 0) {
		c = claimant_new(line, strcmp(by, "check") == 0, NULL);
		c->trust = 1;
		recall(all, c);
		return;
	}
	role = strsep(&line, " ");
	facts.address = strsep(&line, " ");
	facts.reserved = strcmp(life, "reserved") == 0;
	if (line == NULL ||
	    !(waiting || facts.reserved || strcmp(life, "current") == 0))
		return;
	while (facts.role < PORT_ROLES && !str_equal(roles[facts.role], role))
		facts.role++;
	facts.trusted = strcmp(by, "privileged") == 0;
	facts.closed = strcmp(by, "suspended") == 0;
	facts.inherited = !waiting && !facts.closed && !facts.reserved;
	facts.granted = !facts.closed && strcmp(by, "unguarded") != 0;
	facts.proxyd = facts.role != PORT_REGISTERED &&
	    all->env.cat->serve_sidecars;
	facts.since = 1 + index +
	    n * (waiting || facts.closed ? 2 : facts.trusted ? 0 : 1);
	/* The lines have no IDs, so each gets one that only has to be free. */
	(void)snprintf(id, sizeof(id), "\n%zu", index);
	c = claimant_new(id, false, line);
	(void)claimant_add(c, &facts);
	recall(all, c);
}

void
ports_recall(struct ports *all, const struct ports_record *record,
    const struct strs *lines)
{
	char *line;

	if (all == NULL)
		return;
	all->origin = record->version != 0 ? ORIGIN_CURRENT : ORIGIN_0_6;
	for (size_t i = 0; i < record->claimants.n; i++)
		read_claimant(all, &record->claimants.item[i]);
	all->arrivals = record->arrivals + 3 * lines->n;
	for (size_t i = 0; i < lines->n && record->version == 0; i++) {
		line = xstrdup(str_or(lines->item[i], ""));
		read_line(all, line, i, lines->n);
		free(line);
	}
}
