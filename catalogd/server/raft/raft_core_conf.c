/*
 * Memberships of the replicated log (libraft: configurations; here `conf`):
 * their bytes, which of them is in force, and the change from one to the next.
 */
#include "catalogd/server/raft/raft_core_i.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"

int
rcore_conf_decode(const uint8_t *p, size_t len,
    struct raft_configuration *conf)
{
	struct raft_buffer buf;
	int rc;

	if (!peer_conf_valid(p, len))
		return -1;
	/* libraft's decoder reads whole words, beyond the end. */
	buf.base = memcpy(xcalloc(1, len + 8), p, len);
	buf.len = len;
	rc = raft_configuration_decode(&buf, conf);
	free(buf.base);
	return rc == 0 ? 0 : -1;
}

uint8_t *
rcore_conf_encode(const struct rcore_member *m, size_t n, size_t *len)
{
	struct raft_configuration conf;
	struct raft_buffer buf;
	uint8_t *p;
	size_t i;

	raft_configuration_init(&conf);
	for (i = 0; i < n; i++)
		if (raft_configuration_add(&conf, m[i].id, m[i].address,
		    m[i].voter ? RAFT_VOTER : RAFT_STANDBY) != 0) {
			raft_configuration_close(&conf);
			return NULL;
		}
	if (raft_configuration_encode(&conf, &buf) != 0)
		fatalx("raft: out of memory");
	raft_configuration_close(&conf);
	p = memcpy(xmalloc(buf.len), buf.base, buf.len);
	*len = buf.len;
	raft_free(buf.base);
	return p;
}

bool
rcore_conf_alone(const struct raft_configuration *conf, uint64_t id)
{
	bool self = false;
	unsigned i, voters = 0;

	for (i = 0; i < conf->n; i++)
		if (conf->servers[i].role == RAFT_VOTER) {
			voters++;
			self = self || conf->servers[i].id == id;
		}
	return self && voters == 1;
}

bool
rcore_votes_alone(const uint8_t *p, size_t len, uint64_t id)
{
	struct raft_configuration conf;
	bool alone;

	if (rcore_conf_decode(p, len, &conf) == -1)
		return false;
	alone = rcore_conf_alone(&conf, id);
	raft_configuration_close(&conf);
	return alone;
}

void
rcore_conf_keep(struct rcore *c, uint64_t index, const uint8_t *p, size_t len)
{
	wb_reset(&c->applied_conf);
	wb_bytes(&c->applied_conf, p, len);
	c->applied_conf_index = index;
}

/*
 * A membership is committed.  libraft ignores that when a later one is already
 * in its log, and would then roll back too far if the later one is replaced.
 * So its committed membership is set here.
 */
void
rcore_conf_apply(struct rcore *c, const struct slot *s)
{
	struct raft_event e;

	memset(&e, 0, sizeof(e));
	e.type = RAFT_CONFIGURATION;
	e.configuration.index = s->index;
	if (rcore_conf_decode(s->p, s->len, &e.configuration.conf) == -1) {
		c->broken = "cannot decode a Raft configuration in the log";
		return;
	}
	rcore_conf_keep(c, s->index, s->p, s->len);
	rcore_step(c, &e);
	if (c->core.configuration_committed_index >= s->index ||
	    rcore_conf_decode(s->p, s->len, &e.configuration.conf) == -1)
		return;
	raft_configuration_close(&c->core.configuration_committed);
	c->core.configuration_committed = e.configuration.conf;
	c->core.configuration_committed_index = s->index;
}

/* Sets libraft's committed membership back to the last one that was applied. */
void
rcore_conf_rewind(struct rcore *c)
{
	struct raft_configuration conf;

	c->core.configuration_committed_index = c->applied_conf_index;
	if (c->applied_conf.len == 0 || rcore_conf_decode(c->applied_conf.p,
	    c->applied_conf.len, &conf) == -1)
		return;
	raft_configuration_close(&c->core.configuration_committed);
	c->core.configuration_committed = conf;
}

/*
 * After entries were replaced, sets the membership in force: the last in the
 * log, committed or not, else the last applied.
 */
void
rcore_conf_settle(struct rcore *c)
{
	struct raft_configuration conf;
	const uint8_t *p = c->applied_conf.p;
	size_t i, len = c->applied_conf.len;
	uint64_t index = 0;
	struct slot *s;

	for (i = c->log.n; i > c->log.head && index == 0; i--) {
		s = &c->log.item[i - 1];
		if (s->index <= c->applied)
			break;
		if (s->type == RAFT_CHANGE) {
			index = s->index;
			p = s->p;
			len = s->len;
		}
	}
	if (c->core.configuration_uncommitted_index == index && index != 0)
		return;
	if (index <= c->core.configuration_committed_index) {
		if (c->core.configuration_uncommitted_index == 0)
			return;
		index = 0;
	}
	if (len == 0 || rcore_conf_decode(p, len, &conf) == -1)
		return;
	raft_configuration_close(&c->core.configuration);
	c->core.configuration = conf;
	c->core.configuration_uncommitted_index = index;
}

/*
 * Does this leader still vote in the new membership?  If it removed itself and
 * then failed, the others could be stuck: perhaps none of them has the entry,
 * and it does not stand for election.
 */
static bool
keeps_vote(const struct rcore *c, const uint8_t *p, size_t len)
{
	struct raft_configuration conf;
	bool keeps = false;
	unsigned i;

	if (rcore_conf_decode(p, len, &conf) == -1)
		return false;
	for (i = 0; i < conf.n; i++)
		if (conf.servers[i].id == c->conf.id)
			keeps = conf.servers[i].role == RAFT_VOTER;
	raft_configuration_close(&conf);
	return keeps;
}

static bool
can_change(const struct rcore *c)
{
	return rcore_established(c) && !rcore_changing(c) &&
	    !rcore_transferring(c);
}

static int
submit_change(struct rcore *c, const uint8_t *conf, size_t len)
{
	struct raft_entry entry;
	struct raft_event e;
	uint64_t last;

	memset(&entry, 0, sizeof(entry));
	entry.term = c->core.current_term;
	entry.type = RAFT_CHANGE;
	entry.buf.base = memcpy(xcalloc(1, len + 8), conf, len);
	entry.buf.len = len;
	memset(&e, 0, sizeof(e));
	e.type = RAFT_SUBMIT;
	e.submit.entries = &entry;
	e.submit.n = 1;
	last = raft_last_index(&c->core);
	rcore_step(c, &e);
	free(entry.buf.base);
	return raft_last_index(&c->core) > last ? 0 : -1;
}

int
rcore_change(struct rcore *c, uint64_t now, const uint8_t *conf, size_t len)
{
	rcore_flush(c, now);
	if (!can_change(c) || !keeps_vote(c, conf, len))
		return -1;
	return submit_change(c, conf, len);
}

/*
 * libraft never lowers a match index, but it starts from nothing with a new
 * member.  So the leader submits the unchanged membership, after it has blanked
 * the member in the copy that libraft is about to replace.  libraft compares
 * the two only if their sizes differ, so that copy gets a second blank.
 *
 * The quorum and the term stay the same.  A rejection that was merely late
 * therefore costs one entry, and no election.
 */
int
rcore_conf_readmit(struct rcore *c, uint64_t id)
{
	struct raft_configuration *old = &c->core.configuration;
	struct raft_buffer same;

	if (!can_change(c))
		return -1;
	if (raft_configuration_encode(old, &same) != 0)
		fatalx("raft: out of memory");
	for (unsigned i = 0; i < old->n; i++) {
		if (old->servers[i].id != id)
			continue;
		log_warnx("raft: server %s no longer has entries that it had "
		    "acknowledged, perhaps because its disk was restored; "
		    "sending them again", old->servers[i].address);
		old->servers[i].id = 0;
	}
	if (raft_configuration_add(old, id, "blank", RAFT_SPARE) != 0)
		fatalx("raft: out of memory");
	old->servers[old->n - 1].id = 0;
	if (submit_change(c, same.base, same.len) == -1)
		c->broken = "cannot submit the Raft configuration again";
	raft_free(same.base);
	return 0;
}
