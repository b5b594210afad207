/*
 * Log entries for the CA of a secondary datacenter.  See secondary_entry.h.
 */
#include "catalogd/server/ca/secondary_entry.h"

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/ca/node_cert.h"
#include "catalogd/server/core/clock.h"
#include "common/base/duration.h"

static bool
is_same_root(const struct ca_root *a, const struct ca_root *b)
{
	return a != NULL && strcmp(str_or(a->id, ""), str_or(b->id, "")) == 0;
}

bool
secondary_has_root(const struct ca_now *ca, const struct ca_root *root)
{
	return is_same_root(ca->root, root) &&
	    strcmp(str_or(ca->t.config->cluster, ""), root->cluster) == 0;
}

/* Starts the list with a copy of root, and adds the local roots but that. */
static void
list_roots(const struct ca_now *ca, const struct ca_root *root,
    struct ca_change *e)
{
	struct ca_root	*copy;

	e->index = ca->t.index;
	schema_copy(&ca_root_schema, VEC_ADD(&e->roots), root);
	for (size_t i = 0; i < ca->t.roots.n; i++) {
		if (is_same_root(&ca->t.roots.item[i], root))
			continue;
		copy = VEC_ADD(&e->roots);
		schema_copy(&ca_root_schema, copy, &ca->t.roots.item[i]);
		if (str_empty(copy->cluster) && ca->t.config != NULL)
			str_set(&copy->cluster, ca->t.config->cluster);
	}
}

static void
retire(const struct server *srv, struct ca_root *root)
{
	root->active = false;
	root->rotated = gotime_of(server_clock(srv).latest);
}

void
secondary_announce_entry(const struct server *srv, const struct ca_now *ca,
    const struct ca_root *root, struct ca_change *e)
{
	e->op = xstrdup("set-roots");
	/* Datacenters can have one root and still differ in the domain. */
	if (is_same_root(ca->root, root)) {
		list_roots(ca, ca->root, e);
		str_set(&e->roots.item[0].cluster, root->cluster);
	} else {
		list_roots(ca, root, e);
		retire(srv, &e->roots.item[0]);
	}
}

/* Lets peers that know only the previous root verify the new certificates. */
static int
cross_sign(const struct ca_now *ca, const struct ca_root *root, bool for_hosts,
    struct strs *chain, char *err, size_t errlen)
{
	struct ca_terms	 terms = {
		.serial = grant_serial(), .now_s = ev_wall_ns() / NS_PER_S,
		.life_s = for_hosts ? GRANT_LIFE_S : CA_CROSS_S
	};
	struct ca_facts	 signer;
	char		*cross;

	if (ca->signer.key == NULL || ca_leads_to(ca->root->cert, root))
		return 0;
	if (ca_look(ca->signer.cert, &signer, err, errlen) == -1)
		return -1;
	if (signer.leaves_only || signer.to_s <= terms.now_s)
		return 0;
	if (ca_cross_sign(&ca->signer, root->cert, &terms, &cross, err,
	    errlen) == -1)
		return -1;
	strs_add(chain, cross);
	if (ca_is_intermediate(ca))
		strs_add(chain, ca->signer.cert);
	free(cross);
	return 0;
}

/* Replaces the certificates that accompany leaves.  The signing one is last. */
static int
set_chain(const struct ca_now *ca, const struct ca_delegation *d,
    bool for_hosts, struct strs *chain, char *err, size_t errlen)
{
	const struct strs	*kept = &d->root.intermediates;

	strs_clear(chain);
	if (is_same_root(ca->root, &d->root))
		kept = &ca->root->intermediates;
	else if (cross_sign(ca, &d->root, for_hosts, chain, err, errlen) == -1)
		return -1;
	for (size_t i = 0; i < kept->n; i++)
		if (!ca_has_signed(d->root.cert, kept->item[i]) &&
		    strcmp(kept->item[i], str_or(ca->signer.cert, "")) != 0)
			strs_add(chain, kept->item[i]);
	strs_add(chain, d->intermediate.cert);
	return 0;
}

/* Sets the configuration, without a root of this datacenter, and the key. */
static int
set_provider(const struct server *srv, const struct ca_now *ca,
    const struct ca_delegation *d, struct ca_change *e, char *err,
    size_t errlen)
{
	struct ca_options	 options;
	struct bytes		 old;
	char			 id[CA_KEY_ID_MAX];

	e->config = ca_copy_config(srv, &ca->t);
	str_set(&e->config->cluster, d->root.cluster);
	if (ca->provider->external)
		return 0;
	if (ca->options.key != NULL) {
		old = e->config->config;
		e->config->config = ca_options_rekey(&old, NULL);
		explicit_bzero(old.p, old.n);
		free(old.p);
	}
	if (ca_options_read(&e->config->config, &options, err, errlen) == -1)
		return -1;
	ca_options_secondary_id(&options, id);
	ca_options_clear(&options);
	e->state = xcalloc(1, sizeof(*e->state));
	e->state->id = xstrdup(id);
	e->state->key = xstrdup(d->intermediate.key);
	e->state->cert = xstrdup(d->root.cert);
	e->state->intermediate = xstrdup(d->intermediate.cert);
	return 0;
}

int
secondary_switch_entry(const struct server *srv, const struct ca_now *ca,
    const struct ca_delegation *d, bool for_hosts, struct ca_change *e,
    char *err, size_t errlen)
{
	struct ca_facts	 facts;
	struct ca_root	*root;

	e->op = xstrdup("set-roots-config");
	list_roots(ca, &d->root, e);
	for (size_t i = 1; i < e->roots.n; i++)
		if (e->roots.item[i].active)
			retire(srv, &e->roots.item[i]);
	root = &e->roots.item[0];
	/* Proxies accept the previous trust domain until the next renewal. */
	if (is_same_root(ca->root, root))
		str_set(&root->cluster, ca->t.config->cluster);
	if (ca_look(d->intermediate.cert, &facts, err, errlen) == -1 ||
	    set_chain(ca, d, for_hosts, &root->intermediates, err, errlen) ==
	    -1)
		return -1;
	/* Consul's clients renew each leaf that another key has signed. */
	str_set(&root->key_id, facts.key_id);
	if (for_hosts)
		str_set(&root->signing_cert, d->intermediate.cert);
	return set_provider(srv, ca, d, e, err, errlen);
}
