/*
 * Salvage of a damaged Raft directory.  See raft_salvage.h.
 */
#include "catalogd/server/raft/raft_salvage.h"

#include <bsd/string.h>

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/raft/raft_core_i.h"
#include "common/base/file.h"
#include "common/base/shell_word.h"
#include "common/snapshot/raft_dir.h"

#define READ_MAX	(SIZE_MAX / 2)	/* whatever this server wrote */

struct salvage {
	struct disk_found	found;
	bool			gap;	/* bytes or entries were skipped */
	uint64_t		last;	/* the last index, even after a gap */
	struct raft_configuration conf;	/* the newest, even after a gap */
};

/* ---- reading ---- */

static uint64_t
last_kept(const struct salvage *s)
{
	return s->found.snapshot.index + s->found.n;
}

static void
note_conf(struct salvage *s, const uint8_t *p, size_t len)
{
	struct raft_configuration	conf;

	if (p == NULL || rcore_conf_decode(p, len, &conf) == -1)
		return;
	raft_configuration_close(&s->conf);
	s->conf = conf;
}

/*
 * Returns true if the entry continues what is kept.  Skipped bytes may have
 * replaced its predecessor, unless the same leader wrote both.
 */
static bool
continues(const struct salvage *s, const struct log_entry *e)
{
	const struct disk_found	*f = &s->found;
	uint64_t		 before = e->index - f->snapshot.index - 1;

	if (before == 0)
		return e->term >= f->snapshot.term;
	return before <= f->n &&
	    (!s->gap || f->entry[before - 1].term == e->term);
}

static void
on_entry(const struct log_entry *e, void *arg)
{
	struct salvage	*s = arg;

	if (e == NULL || e->index <= s->found.snapshot.index) {
		s->gap = true;
		return;
	}
	if (e->type == RAFT_CHANGE)
		note_conf(s, e->p, e->len);
	s->last = e->index;
	s->gap = !continues(s, e);
	if (!s->gap)
		disk_found_add(&s->found, e);
}

/* Takes the memory of the file. */
static void
take_snapshot(struct salvage *s, char *file, size_t len)
{
	struct log_snapshot	snap;
	int			rc;

	rc = log_snapshot_decode((uint8_t *)file, len, &snap);
	if (snap.conf != NULL) {
		note_conf(s, snap.conf, snap.conf_len);
		s->last = snap.index;
	}
	if (rc == -1) {
		free(file);
		return;
	}
	free(s->found.snapshot_file);
	s->found.snapshot_file = file;
	s->found.snapshot = snap;
	s->found.has_snapshot = true;
}

static bool
is_snapshot(const char *name)
{
	return name[0] == 's';
}

static void
read_file(struct salvage *s, const char *dir, const char *name)
{
	char	*path, *file;
	size_t	 len;

	xasprintf(&path, "%s/%s", dir, name);
	if ((file = file_read(path, READ_MAX, &len)) == NULL)
		s->gap = true;
	else if (is_snapshot(name))
		take_snapshot(s, file, len);
	else {
		log_scan_intact((uint8_t *)file, len, on_entry, s);
		free(file);
	}
	free(path);
}

/* A name with a dot is an operator's copy. */
static int
is_log_file(const struct dirent *e)
{
	return replica_dir_is_log(e->d_name) && strchr(e->d_name, '.') == NULL;
}

/* Sorts the snapshots before the segments, and each kind by index. */
static int
compare_files(const struct dirent **a, const struct dirent **b)
{
	int	kind = is_snapshot((*b)->d_name) - is_snapshot((*a)->d_name);

	return kind != 0 ? kind : strcmp((*a)->d_name, (*b)->d_name);
}

static void
read_directory(struct salvage *s, const char *dir)
{
	struct dirent	**list = NULL;
	int		  n = scandir(dir, &list, is_log_file, compare_files);

	memset(s, 0, sizeof(*s));
	for (int i = 0; i < n; i++) {
		read_file(s, dir, list[i]->d_name);
		free(list[i]);
	}
	free(list);
}

static void
describe_loss(const struct salvage *s, char *buf, size_t len)
{
	unsigned long long	kept = last_kept(s);

	if (s->last > kept)
		(void)snprintf(buf, len, "keeps the log up to entry %llu and "
		    "loses the %llu after it", kept, s->last - kept);
	else
		(void)snprintf(buf, len, "keeps the log up to entry %llu, the "
		    "last that is readable, and loses any after it", kept);
}

void
salvage_read(const char *dir, struct disk_found *found, char *loss, size_t len)
{
	struct salvage	s;

	read_directory(&s, dir);
	describe_loss(&s, loss, len);
	*found = s.found;
	raft_configuration_close(&s.conf);
}

/* ---- advice ---- */

/* A server's address in the configuration starts with its node ID. */
static bool
others_have_quorum(const struct raft_configuration *conf, const char *node_id)
{
	unsigned	voters = 0, others = 0;

	for (unsigned i = 0; i < conf->n; i++) {
		if (conf->servers[i].role != RAFT_VOTER)
			continue;
		voters++;
		others += strncmp(conf->servers[i].address, node_id,
		    strlen(node_id)) != 0;
	}
	return others > voters / 2;
}

static void
advise_backup(const struct salvage *s, const struct replica_conf *c,
    struct wbuf *w)
{
	char	loss[128];

	wb_printf(w, "%s it needs a backup. ", s->conf.n == 1 ?
	    "This is the only server, so" : "If other servers have a leader, "
	    "this one needs only the last step. Otherwise");
	if (c->backup != NULL)
		wb_printf(w, "The newest automatic one is %s. ", c->backup);
	else
		wb_printf(w, "It has no automatic one. ");
	describe_loss(s, loss, sizeof(loss));
	if (last_kept(s) > 0)
		wb_printf(w, "\"discod -save FILE -salvage -data-dir %s\" "
		    "writes one that %s. ",
		    shell_word(str_or(c->data_dir, "DIR")).text, loss);
	wb_printf(w, "Add \"-restore FILE\" for the next start, or all data is "
	    "lost.");
}

void
salvage_advise(const struct replica_conf *c, char *err, size_t errlen)
{
	struct salvage	 s;
	struct wbuf	 w;
	char		*text;

	read_directory(&s, c->dir);
	wb_init(&w, 0);
	wb_printf(&w, ". ");
	if (s.conf.n <= 1)
		advise_backup(&s, c, &w);
	else if (others_have_quorum(&s.conf, str_or(c->node_id, "")))
		wb_printf(&w, "The cluster has %u servers. Check that the "
		    "others have a leader, which will send this one the data.",
		    s.conf.n);
	else
		wb_printf(&w, "Another server has a copy, but no quorum "
		    "without this one. First run \"discoctl operator raft "
		    "recover\" there.");
	if (s.conf.n > 1)
		wb_printf(&w, " Remove any bootstrap or bootstrap_expect of 1 "
		    "here.");
	wb_printf(&w, " Then, to start without this server's copy of the "
	    "catalog, run: mv %s %s.damaged", shell_word(c->shown).text,
	    shell_word(c->shown).text);
	text = wb_detach_str(&w);
	(void)strlcat(err, text, errlen);
	free(text);
	disk_found_clear(&s.found);
	raft_configuration_close(&s.conf);
}
