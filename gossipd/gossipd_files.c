/*
 * What gossipd keeps on disk for each pool: the snapshot of members and the
 * keyring, in Consul's formats and under its names, "local" for the LAN pool
 * and "remote" for the WAN pool.  Without a keyring file, changed keys are in the
 * carry-over file instead.
 *
 * A keyring file overrides `encrypt`, except while it equals its copy
 * *.unconfirmed.keyring.  That copy exists until the key has worked with another
 * member, so that a mistyped key can be corrected.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/json.h"
#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "common/privsep/carryover.h"
#include "common/privsep/condition.h"
#include "gossipd/gossipd.h"

#define SNAPSHOT_MAX	(64u << 20)	/* before pool_scale() */
#define KEYRING_SIZE_MAX (64u << 10)
#define REWRITE_MS	60000	/* after a snapshot could not be written */

enum file { FILE_SNAPSHOT, FILE_KEYRING, FILE_UNCONFIRMED, FILE_HOME };

static const char *
file_name(const struct pool *p, enum file file)
{
	static const char *const	names[][2] = {
		[FILE_SNAPSHOT] = { "local.snapshot", "remote.snapshot" },
		[FILE_KEYRING] = { "local.keyring", "remote.keyring" },
		[FILE_UNCONFIRMED] = { "local.unconfirmed.keyring",
		    "remote.unconfirmed.keyring" },
		[FILE_HOME] = { "home.json" }
	};

	return names[file][p->wan];
}

static bool
has_keys(enum file file)
{
	return file == FILE_KEYRING || file == FILE_UNCONFIRMED;
}

static bool
has_file(const struct pool *p, enum file file)
{
	return child_dir(p->g->child) != NULL &&
	    (!has_keys(file) || !p->g->conf.disable_keyring_file);
}

/* NULL: there is no data directory, and nothing is kept. */
static char *
path_of(const struct pool *p, enum file file)
{
	char		*path;

	if (!has_file(p, file))
		return NULL;
	(void)xasprintf(&path, "%s/%s", child_dir(p->g->child),
	    file_name(p, file));
	return path;
}

/* Queues a change.  done is always called, at once if the queue is full. */
static void
change(struct pool *p, enum file file, enum writer_op op, const struct wbuf *w,
    writer_done_fn *done)
{
	char			*path = path_of(p, file);
	struct writer_file	 f = { op, path, w->p, w->len,
				    has_keys(file) ? 0600 : 0644 };
	int			 error = 0;

	if (path != NULL)
		error = writer_change(child_writer(p->g->child), &f, done, p);
	if (path == NULL || error != 0)
		done(p, error);
	free(path);
}

/* ---- keyring ---- */

static const char *
add_key(struct keyring *ring, const char *text)
{
	uint8_t		 key[CRYPT_KEY_MAX + 1];
	const char	*why;
	int		 n;

	if (text == NULL || (n = base64_decode(text, key, sizeof(key))) == -1)
		return "each key must be 16, 24 or 32 bytes, encoded as base64";
	why = keyring_add(ring, key, (size_t)n);
	explicit_bzero(key, sizeof(key));
	return why;
}

/* A JSON list of keys, the primary first. */
static const char *
read_keys(struct keyring *ring, const char *text, size_t n)
{
	struct json		*j;
	const struct json	*k;
	const char		*why = NULL;
	char			 err[128];

	if ((j = json_parse(text, n, err, sizeof(err))) == NULL ||
	    j->type != JSON_ARRAY)
		why = "it is not a JSON list of keys";
	else if (j->child == NULL)	/* not the same as no encryption */
		why = "it contains no keys";
	for (k = why == NULL ? j->child : NULL; k != NULL && why == NULL;
	    k = k->next)
		why = add_key(ring, k->type == JSON_STRING ? k->str : NULL);
	json_free(j);
	return why;
}

/* As Consul prints it: two blanks, no newline at the end. */
static void
write_keys(const struct keyring *ring, struct wbuf *w)
{
	const uint8_t	*key;
	char		*text;
	size_t		 i, len;

	wb_str(w, "[");
	for (i = 0; i < keyring_count(ring); i++) {
		key = keyring_key(ring, i, &len);
		text = base64_text(key, len);
		wb_printf(w, "%s\n  \"%s\"", i > 0 ? "," : "", text);
		explicit_bzero(text, strlen(text));
		free(text);
	}
	wb_str(w, "\n]");
}

static void
on_keyring_changed(void *arg, int error)
{
	struct pool	*p = arg;

	if (error != 0)
		log_warnx("%skeyring: cannot change %s: %s", p->prefix,
		    file_name(p, FILE_KEYRING), writer_strerror(error));
}

static void
write_keyring(struct pool *p, enum file file, const struct keyring *ring,
    writer_done_fn *done)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	write_keys(ring, &w);
	change(p, file, WRITER_REPLACE, &w, done);
	wb_wipe(&w);
}

static void
remove_keyring(struct pool *p, enum file file)
{
	static const struct wbuf	 nothing;

	change(p, file, WRITER_REMOVE, &nothing, on_keyring_changed);
}

void
files_keyring_confirm(struct pool *p)
{
	if (p->key_unconfirmed)
		remove_keyring(p, FILE_UNCONFIRMED);
	p->key_unconfirmed = false;
}

/*
 * Reads the carry-over file, which has a text for each pool, ended by a NUL.
 * They are empty until the keys change.  The caller wipes the buffer.
 */
static void
read_carried(const struct pool *p, struct wbuf *w, const char *texts[2])
{
	wb_init(w, 0);
	carryover_read(child_carryover(p->g->child), w);
	wb_u16(w, 0);
	texts[0] = (const char *)w->p;
	texts[1] = texts[0] + strlen(texts[0]) + 1;
}

static void
carry_keys(const struct pool *p, const struct keyring *ring)
{
	struct wbuf	 old, w;
	const char	*texts[2];

	read_carried(p, &old, texts);
	wb_init(&w, 0);
	for (size_t wan = 0; wan < NELEM(texts); wan++) {
		if (wan == p->wan)
			write_keys(ring, &w);
		else
			wb_str(&w, texts[wan]);
		wb_u8(&w, 0);
	}
	carryover_replace(child_carryover(p->g->child), &w);
	wb_wipe(&w);
	wb_wipe(&old);
}

/* Returns true if an earlier gossipd has left the pool's keys. */
static bool
take_carried(struct pool *p)
{
	struct wbuf	 w;
	const char	*texts[2];

	read_carried(p, &w, texts);
	(void)read_keys(p->ring, texts[p->wan], strlen(texts[p->wan]));
	wb_wipe(&w);
	return keyring_count(p->ring) > 0;
}

static void
store_keys(struct pool *p, const struct keyring *ring, writer_done_fn *done)
{
	p->keyring_new = false;
	if (!has_file(p, FILE_KEYRING))
		carry_keys(p, ring);
	files_keyring_confirm(p);
	write_keyring(p, FILE_KEYRING, ring, done);
}

/*
 * No request reaches a server that is alone in its WAN pool, as it is behind a
 * firewall.  That pool then follows the LAN pool, if both have the same keys.
 */
static bool
wan_follows(const struct pool *p)
{
	const struct pool	*wan = &p->g->wan;

	return !p->wan && wan->serf != NULL &&
	    swim_count_up(serf_swim(wan->serf)) <= 1 &&
	    keyring_equal(p->ring, wan->ring);
}

static void
on_keys_saved(void *arg, int error)
{
	struct pool	*p = arg, *wan = &p->g->wan;
	const bool	 follows = error == 0 && wan_follows(p);

	on_keyring_changed(p, error);
	p->keys_saved(p, error == 0 ? NULL : writer_strerror(error));
	if (follows) {
		keyring_restore(wan->ring, p->ring);
		store_keys(wan, wan->ring, on_keyring_changed);
	}
}

void
files_save_keys(struct pool *p, const struct keyring *ring,
    void (*done)(void *, const char *))
{
	p->keys_saved = done;
	store_keys(p, ring, on_keys_saved);
}

void
files_keyring_undo(struct pool *p)
{
	if (p->keyring_new) {
		remove_keyring(p, FILE_KEYRING);
		remove_keyring(p, FILE_UNCONFIRMED);
	}
	p->keyring_new = false;
}

/* Returns true if `encrypt` has a valid key that the keyring lacks. */
static bool
has_other_key(const struct pool *p)
{
	struct keyring	*ring = keyring_new();
	const uint8_t	*key, *want;
	size_t		 i, n, nwant;
	bool		 other = false;

	if (!str_empty(p->g->conf.encrypt) &&
	    add_key(ring, p->g->conf.encrypt) == NULL) {
		other = true;
		want = keyring_key(ring, 0, &nwant);
		for (i = 0; i < keyring_count(p->ring); i++) {
			key = keyring_key(p->ring, i, &n);
			other &= n != nwant || memcmp(key, want, n) != 0;
		}
	}
	keyring_free(ring);
	return other;
}

/* Returns true if the unconfirmed copy has this text of the keyring file. */
static bool
is_unconfirmed(const struct pool *p, const char *text, size_t n)
{
	char	*path = path_of(p, FILE_UNCONFIRMED), *copy;
	size_t	 len;
	bool	 same = false;

	if ((copy = text_read(path, KEYRING_SIZE_MAX, &len, NULL)) != NULL) {
		same = len == n && memcmp(copy, text, n) == 0;
		explicit_bzero(copy, len);
	}
	free(copy);
	free(path);
	return same;
}

static void
refuse_keyring(struct pool *p, const char *why)
{
	child_refuse(p->g->child, "keyring file %s: %s; in serf/ of the data "
	    "directory, overwrite it with the local.keyring of another member, "
	    "and give it the owner of serf/; remove *.keyring instead only if "
	    "the gossip key was never rotated or there is no other member",
	    file_name(p, FILE_KEYRING), why);
}

static int
first_key(struct pool *p)
{
	const char	*why;

	if (str_empty(p->g->conf.encrypt))
		return 0;
	if ((why = add_key(p->ring, p->g->conf.encrypt)) != NULL) {
		child_refuse(p->g->child, "Failed to configure keyring: "
		    "Invalid key: %s", why);
		return -1;
	}
	write_keyring(p, FILE_KEYRING, p->ring, on_keyring_changed);
	write_keyring(p, FILE_UNCONFIRMED, p->ring, on_keyring_changed);
	p->keyring_new = p->key_unconfirmed = true;
	if (child_dir(p->g->child) != NULL)
		(void)writer_wait(child_writer(p->g->child), 0);
	return 0;
}

static int
load_keyring(struct pool *p, const char *text, size_t n)
{
	const char	*why = read_keys(p->ring, text, n);

	if (why != NULL) {
		refuse_keyring(p, why);
		return -1;
	}
	p->key_unconfirmed = is_unconfirmed(p, text, n);
	if (!has_other_key(p))
		return 0;
	if (p->key_unconfirmed) {
		log_info("%skeyring: using the new key from encrypt, because "
		    "the earlier one was never confirmed by a member", p->prefix);
		keyring_free(p->ring);
		p->ring = keyring_new();
		return first_key(p);
	}
	/* A secure node's key is its first one, from secure/state.json. */
	if (str_empty(p->g->agent.secure))
		log_warnx("%skeyring doesn't include key provided with "
		    "-encrypt, using keyring: %s; to change the key of all "
		    "members: discoctl keyring -install=KEY, then -use=KEY",
		    p->prefix, file_name(p, FILE_KEYRING));
	return 0;
}

int
files_keyring(struct pool *p)
{
	char	*path = path_of(p, FILE_KEYRING), *text = NULL;
	size_t	 n;
	int	 rc;

	p->ring = keyring_new();
	if (path == NULL && take_carried(p))
		return 0;
	errno = ENOENT;
	if (path != NULL)
		text = text_read(path, KEYRING_SIZE_MAX, &n, NULL);
	if (text != NULL) {
		rc = load_keyring(p, text, n);
		explicit_bzero(text, n);
		free(text);
	} else if (errno == ENOENT)
		rc = first_key(p);
	else {
		refuse_keyring(p, text_strerror(errno));
		rc = -1;
	}
	free(path);
	return rc;
}

/* ---- a client's home cluster ---- */

char *
files_read_home(const struct pool *p, size_t max, size_t *len)
{
	char	*path = path_of(p, FILE_HOME), *text = NULL;

	errno = ENOENT;
	if (path != NULL)
		text = file_read(path, max, len);
	free(path);
	return text;
}

static void
on_home_saved(void *arg, int error)
{
	if (error != 0)
		log_warnx("cannot write %s: %s", file_name(arg, FILE_HOME),
		    writer_strerror(error));
}

void
files_save_home(struct pool *p, const char *text)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_str(&w, text);
	change(p, FILE_HOME, WRITER_REPLACE, &w, on_home_saved);
	wb_free(&w);
}

/* ---- snapshot ---- */

/* After a failure the file can end in half a line, and must be rewritten. */
static void
on_snapshot_written(void *arg, int error)
{
	struct pool	*p = arg;

	if (p->snapshot_torn)
		return;
	if (error == 0) {
		condition_clear(CONDITION_SAVE_FAILING, "serf");
		return;
	}
	condition_fail(CONDITION_SAVE_FAILING, "serf", "Writing %s failed "
	    "with: %s", file_name(p, FILE_SNAPSHOT), writer_strerror(error));
	p->snapshot_torn = true;
	log_warnx("%ssnapshot: cannot write %s: %s (retrying within %d s)",
	    p->prefix, file_name(p, FILE_SNAPSHOT), writer_strerror(error),
	    REWRITE_MS / 1000);
	ev_timer_set(p->snapshot_timer, REWRITE_MS);
}

/* Writes the snapshot anew, to append to it from there. */
static void
rewrite(struct pool *p)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	snapshot_write(p->snapshot, &w);
	p->snapshot_torn = false;
	p->snapshot_size = w.len;
	change(p, FILE_SNAPSHOT, WRITER_REPLACE, &w, on_snapshot_written);
	wb_free(&w);
}

void
files_snapshot_open(struct pool *p)
{
	char	*path = path_of(p, FILE_SNAPSHOT), *text;
	size_t	 n;

	p->snapshot = snapshot_new();
	snapshot_limit(p->snapshot, pool_members_max(p));
	p->snapshot_kept = path != NULL;
	if (path == NULL)
		return;
	text = file_read(path, pool_scale(p, SNAPSHOT_MAX), &n);
	if (text != NULL) {
		snapshot_replay(p->snapshot, text, n,
		    p->g->conf.rejoin_after_leave);
		free(text);
	} else if (errno != ENOENT)
		log_warn("%ssnapshot: %s", p->prefix, path);
	free(path);
	rewrite(p);
}

static struct serf_clocks
last_seen(struct pool *p)
{
	struct serf_clocks	c = serf_clocks(p->serf);

	c.member--;
	c.event--;
	c.query--;
	return c;
}

void
files_snapshot_flush(void *arg)
{
	struct pool		*p = arg;
	struct wbuf		*w = snapshot_pending(p->snapshot);
	struct serf_clocks	 last = last_seen(p);

	snapshot_clock(p->snapshot, &last);
	p->snapshot_size += w->len;
	if (p->snapshot_torn || (p->snapshot_kept &&
	    snapshot_grown(p->snapshot, p->snapshot_size)))
		rewrite(p);
	else if (w->len > 0)
		change(p, FILE_SNAPSHOT, WRITER_APPEND, w, on_snapshot_written);
	wb_reset(w);
}

void
files_snapshot_close(struct pool *p)
{
	if (p->snapshot == NULL)
		return;
	if (p->serf != NULL)
		files_snapshot_flush(p);
	if (p->snapshot_kept)
		(void)writer_wait(child_writer(p->g->child), 0);
	snapshot_free(p->snapshot);
	p->snapshot = NULL;
}
