/*
 * The agent's files.  See agent_files.h.  A file that cannot be read or
 * understood is named in the log and left where it is: one bad file must not
 * take the others with it.
 */
#include <sys/stat.h>
#include <dirent.h>
#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/agent_files.h"
#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_persist.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/agent_sidecar.h"
#include "catalogd/agent/registry/container_wait.h"
#include "catalogd/agent/registry/journaled_file.h"
#include "catalogd/agent/registry/lost.h"
#include "catalogd/agent/registry/parked.h"
#include "catalogd/agent/registry/remembered.h"
#include "catalogd/agent/registry/reserved_ids.h"
#include "catalogd/agent/registry/restore.h"
#include "catalogd/agent/registry/state_queue.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/file_batch.h"
#include "common/base/log.h"
#include "common/privsep/condition.h"
#include "common/types/limits.h"

#define FILE_BYTES_MAX	(2u << 20)	/* JSON escapes can take six bytes */
#define PORTS_FILE	"sidecar-ports"
#define ADMITTED_FILE	"admitted"
#define ADMITTED_MAX	(64u << 20)
#define CLAIMS_FILE	"sidecar-claims"
/* Marks after the time in "alive". Version 0.7.0 added the first of them. */
#define KEEPS_PORTS	" ports"
#define KEEPS_CLAIMS	" claims\n"
#define RUNNING		" running"
#define SHA256_DIGITS	64
#define LEFT_MAX_S	(20LL * 365 * 86400)	/* no maintenance is longer */
#define ALIVE_TRUST_S	120	/* the longest stop that check states survive */

enum { DIR_SERVICES, DIR_CHECKS, DIR_STATE, NDIRS };
static const char *const subdir[NDIRS] = {
	"services", "checks", "checks/state"
};

struct text {
	char	*path, *text;
	char	*name;		/* the end of the path */
	size_t	 len;
	int64_t	 written_ns;
};
struct clocks { uint64_t now_ms; int64_t wall_s; };

/* The files of one request. */
struct commit {
	struct file_batch	 batch;
	struct strs		 services, checks;	/* their IDs */
	void			*saved;		/* a tree of the written paths */
	bool			 tokens;
	/* The IDs that the agent has dropped while it applied the request. */
	struct strs		 dropped_services, dropped_checks;
};

/* The requests that share one job of the writer. */
struct job {
	struct agent_files	*files;
	struct commit		**commit;
	struct file_batch	**batch;	/* of each commit */
	size_t			 n, bytes;
};

struct agent_files {
	char		*dir;		/* NULL: nothing is kept */
	struct writer	*writer;
	struct commit	*staged;	/* being collected, or NULL */
	struct job	*next;		/* has the ended requests, or NULL */
	struct job	*writing;	/* the writer has it, or NULL */
	struct commit	*written;	/* until agent_files_end_commit() */
	bool		 outdated;	/* the job must be staged again */
	writer_done_fn	*done;
	void		*arg;
	int		 last_error;	/* of background writes */
	struct journaled_file *claims;
	struct state_queue *states;
	struct agent	*agent;		/* knows the owners of the states */
	/* These take the place of a directory; see agent_files_export(). */
	struct strs	 texts[NDIRS];
	bool		 exporting;
};

static writer_done_fn	on_change;

/* ---- reading a directory ---- */

static bool
is_name(const char *s, size_t digits)
{
	return strlen(s) == digits && strspn(s, "0123456789abcdef") == digits;
}

static int64_t
written_ns(const char *path)
{
	struct stat	st;

	return stat(path, &st) == -1 ? 0 :
	    st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec;
}

static int
compare_ages(const void *a, const void *b)
{
	const struct text	*x = a, *y = b;

	if (x->written_ns != y->written_ns)
		return x->written_ns < y->written_ns ? -1 : 1;
	return strcmp(x->name, y->name);
}

/*
 * Lists every file whose name has so many hexadecimal digits.  The oldest comes
 * first, so that it wins a conflict that no record of claims decides.
 */
static size_t
list_dir(const char *dir, size_t digits, struct text **out)
{
	struct text	*v = NULL;
	struct dirent	*e;
	size_t		 n = 0;
	DIR		*d;

	*out = NULL;
	if ((d = opendir(dir)) == NULL) {
		if (errno != ENOENT)
			log_warn("cannot read %s", dir);
		return 0;
	}
	while ((e = readdir(d)) != NULL) {
		if (!is_name(e->d_name, digits))
			continue;
		v = xreallocarray(v, n + 1, sizeof(*v));
		v[n] = (struct text){ 0 };
		xasprintf(&v[n].path, "%s/%s", dir, e->d_name);
		v[n].name = v[n].path + strlen(dir) + 1;
		v[n].written_ns = written_ns(v[n].path);
		n++;
	}
	closedir(d);
	if (n > 0)
		qsort(v, n, sizeof(*v), compare_ages);
	*out = v;
	return n;
}

/* Reads a file of the list, and frees the text of the one before it. */
static bool
read_text(struct text *v, size_t i)
{
	if (i > 0)
		str_set(&v[i - 1].text, NULL);
	if ((v[i].text = file_read(v[i].path, FILE_BYTES_MAX,
	    &v[i].len)) == NULL)
		log_warn("cannot read %s", v[i].path);
	return v[i].text != NULL;
}

static void
texts_free(struct text *v, size_t n)
{
	size_t	 i;

	for (i = 0; i < n; i++) {
		free(v[i].path);
		free(v[i].text);
	}
	free(v);
}

/* ---- opening ---- */

static char *
path_of(const struct agent_files *f, int which, const char *id)
{
	char	 name[PERSIST_NAME_LEN], *path;

	persist_name(id, name);
	xasprintf(&path, "%s/%s/%s", f->dir, subdir[which], name);
	return path;
}

/* Returns the ID in the text of a file, or NULL.  It points into *tree. */
static const char *
id_in(const struct text *t, int which, struct json **tree)
{
	const struct json	*j;
	char			 err[128];

	j = *tree = json_parse(t->text, t->len, err, sizeof(err));
	if (which != DIR_STATE)
		j = json_get(j, which == DIR_SERVICES ? "Service" : "Check");
	j = json_get(j, which == DIR_SERVICES ? "ID" : "CheckID");
	return j != NULL && j->type == JSON_STRING ? j->str : NULL;
}

/*
 * Consul 1.10 names a file by the SHA-256 of the ID, where disco uses MD5.  It
 * renames the files that it finds, so its own is the newer if there are two.
 */
static int
rename_newer(const struct agent_files *f, int which, const char *dir)
{
	struct text	*v;
	struct json	*tree;
	const char	*id;
	char		*from, *to;
	size_t		 n = list_dir(dir, SHA256_DIGITS, &v);
	int		 rc = 0;

	for (size_t i = 0; i < n && rc == 0; i++) {
		if (!read_text(v, i))
			continue;
		from = v[i].path;
		if ((id = id_in(&v[i], which, &tree)) == NULL)
			log_warnx("%s: not restored: the file has no ID", from);
		else {
			to = path_of(f, which, id);
			if ((rc = rename(from, to)) == -1)
				log_warn("cannot rename %s to %s", from, to);
			free(to);
		}
		json_free(tree);
	}
	texts_free(v, n);
	return rc;
}

struct agent_files *
agent_files_open(const char *dir, struct writer *writer)
{
	struct agent_files	*f = xcalloc(1, sizeof(*f));
	char			*path;
	int			 i, rc;

	if (str_empty(dir))
		return f;
	f->writer = writer;
	f->states = state_queue_new(writer, on_change, f);
	/* "/" would make "//services". */
	f->dir = xstrdup(strcmp(dir, "/") == 0 ? "" : dir);
	xasprintf(&path, "%s/" CLAIMS_FILE, f->dir);
	f->claims = journaled_file_new(path, writer, on_change, f);
	free(path);
	for (i = 0; i < NDIRS; i++) {
		xasprintf(&path, "%s/%s", f->dir, subdir[i]);
		if ((rc = dir_make(path, 0700)) == -1)
			log_warn("cannot create %s", path);
		else
			rc = rename_newer(f, i, path);
		free(path);
		if (rc == -1) {
			agent_files_free(f);
			return NULL;
		}
	}
	return f;
}

void
agent_files_free(struct agent_files *f)
{
	if (f == NULL)
		return;
	(void)agent_files_flush(f);
	journaled_file_free(f->claims);
	state_queue_free(f->states);
	for (int i = 0; i < NDIRS; i++)
		strs_clear(&f->texts[i]);
	free(f->dir);
	free(f);
}

/* ---- writes that a request waits for ---- */

static struct commit *
staged(struct agent_files *f)
{
	if (f->staged == NULL)
		f->staged = xcalloc(1, sizeof(*f->staged));
	return f->staged;
}

static int
compare_paths(const void *a, const void *b)
{
	return strcmp(a, b);
}

/*
 * obj is NULL to remove the file.  That is ignored if the request has saved it,
 * as when a check moves from a sidecar to its service.
 */
static void
stage(struct agent_files *f, int which, const char *id, struct schema *schema,
    const void *obj)
{
	struct commit	*c;
	size_t		 len;
	char		*text = NULL, *path;
	bool		 saved;

	if (f->exporting) {
		text = persist_encode(schema, obj, &len);
		strs_add(&f->texts[which], text);
		free(text);
	}
	if (f->dir == NULL)
		return;
	c = staged(f);
	if (obj != NULL)
		text = persist_encode(schema, obj, &len);
	path = path_of(f, which, id);
	saved = tfind(path, &c->saved, compare_paths) != NULL;
	if (obj != NULL && !saved &&
	    tsearch(xstrdup(path), &c->saved, compare_paths) == NULL)
		fatalx("out of memory");
	if (obj != NULL || !saved)
		file_batch_add(&c->batch, path, text);
	strs_add(which == DIR_SERVICES ? &c->services : &c->checks, id);
	free(path);
	free(text);
}

void
agent_files_stage_service(struct agent_files *f, const char *id,
    const struct local_service *s)
{
	char				 remote[] = "remote";
	struct persisted_service	 p = { .source = remote };

	if (s != NULL) {
		p.token = s->token;
		p.spare_token = s->spare.secret;
		p.service = s->svc;	/* borrowed */
		p.sidecar = s->svc.sidecar;
		p.may_expose = !s->exposes_nothing &&
		    str_equal(s->svc.kind, "connect-proxy");
		if (s->defaults != NULL)
			p.service.proxy = s->defaults->own;
	}
	stage(f, DIR_SERVICES, id, &persisted_service_schema,
	    s == NULL ? NULL : &p);
}

void
agent_files_stage_check(struct agent_files *f, const char *id,
    const struct local_check *c, uint64_t now, int64_t wall_ns)
{
	char			 remote[] = "remote";
	struct persisted_check	 p = { .source = remote };
	struct check_def	 def;

	if (c != NULL) {
		def = c->def;		/* borrowed */
		p.check = c->chk;
		/* A start replaces these, and no quota counts an old copy. */
		p.check.service_tags = (struct strs){ 0 };
		p.check.output = NULL;
		p.chk_type = c->kind == CHECK_NONE ? NULL : &def;
		p.token = c->token;
		p.spare_token = c->spare.secret;
	}
	if (c != NULL && c->until != AGENT_NEVER)
		p.until = (wall_ns + (int64_t)(c->until > now ?
		    c->until - now : 0) * NS_PER_MS) / NS_PER_S;
	stage(f, DIR_CHECKS, id, &persisted_check_schema,
	    c == NULL ? NULL : &p);
}

void
agent_files_stage_tokens(struct agent_files *f, const char *text)
{
	char	*path;

	if (f->dir == NULL)
		return;
	xasprintf(&path, "%s/" TOKENS_FILE, f->dir);
	file_batch_add(&staged(f)->batch, path, text);
	f->staged->tokens = true;
	free(path);
}

void
agent_files_export(struct agent *a, uint64_t now, int64_t wall_ns,
    struct strs *services, struct strs *checks)
{
	struct agent_files	 f = { .exporting = true };
	struct local_service	*s;
	struct local_check	*c;

	RB_FOREACH(s, local_services, &a->services)
		if (!s->deleted && s->source == AGENT_REMOTE)
			agent_files_stage_service(&f, s->svc.id, s);
	RB_FOREACH(c, local_checks, &a->checks)
		if (!c->deleted && c->source == AGENT_REMOTE)
			agent_files_stage_check(&f, c->chk.check_id, c, now,
			    wall_ns);
	*services = f.texts[DIR_SERVICES];
	*checks = f.texts[DIR_CHECKS];
}

void
agent_files_import(struct agent_files *f, bool is_check, const char *text)
{
	strs_add(&f->texts[is_check ? DIR_CHECKS : DIR_SERVICES], text);
}

static void
commit_free(struct commit *c)
{
	file_batch_clear(&c->batch);
	strs_clear(&c->services);
	strs_clear(&c->checks);
	tdestroy(c->saved, free);
	strs_clear(&c->dropped_services);
	strs_clear(&c->dropped_checks);
	free(c);
}

void
agent_files_end_request(struct agent_files *f)
{
	struct job	*j = f->next;

	if (j == NULL) {
		j = f->next = xcalloc(1, sizeof(*j));
		j->files = f;
	}
	j->commit = xreallocarray(j->commit, j->n + 1, sizeof(void *));
	j->batch = xreallocarray(j->batch, j->n + 1, sizeof(void *));
	j->commit[j->n] = staged(f);
	j->batch[j->n++] = &f->staged->batch;
	j->bytes += f->staged->batch.bytes;
	f->staged = NULL;
}

static void
job_free(struct job *j)
{
	for (size_t i = 0; i < j->n; i++)
		commit_free(j->commit[i]);
	free(j->commit);
	free(j->batch);
	free(j);
}

static int
job_work(void *arg)
{
	struct job	*j = arg;

	file_batch_commit_all(j->batch, j->n);
	return 0;
}

/* Passes the next job to the writer.  Returns 0 or an errno value. */
static int
job_start(struct agent_files *f, writer_done_fn *done)
{
	struct job	*j = f->next;
	int		 error;

	f->next = NULL;
	if ((error = writer_run(f->writer, job_work, done, j, j->bytes)) != 0)
		job_free(j);
	return error;
}

static void
on_commit(void *arg, int job_error)
{
	struct job		*j = arg;
	struct agent_files	*f = j->files;
	const bool		 outdated = f->outdated;
	int			 error, logged = 0;

	f->writing = NULL;
	for (size_t i = 0; i < j->n; i++) {
		error = job_error != 0 ? job_error : j->batch[i]->error;
		if (error != 0 && error != logged)
			log_warnx("cannot store a change to this agent in the "
			    "data directory: %s", writer_strerror(error));
		logged = error;
		f->written = j->commit[i];
		f->done(f->arg, error == 0 && outdated ? EAGAIN : error);
	}
	job_free(j);
}

int
agent_files_commit(struct agent_files *f, writer_done_fn *done, void *arg)
{
	struct job	*j;
	int		 error;

	if (f->staged != NULL)
		agent_files_end_request(f);
	if ((j = f->next) == NULL)
		return 0;
	f->outdated = false;
	f->done = done;
	f->arg = arg;
	if ((error = job_start(f, on_commit)) != 0)
		return error;
	f->writing = j;
	return EINPROGRESS;
}

static void
log_undo_failure(int error)
{
	if (error != 0)
		log_warnx("cannot undo a failed change in the data directory: "
		    "%s; it can take effect at the next start",
		    writer_strerror(error));
}

static void
on_undo(void *arg, int error)
{
	struct job	*j = arg;

	log_undo_failure(error != 0 ? error : j->batch[0]->error);
	job_free(j);
}

/* Rewrites the files of a commit from the agent's current state. */
static void
undo(struct agent_files *f, const struct commit *c, struct agent *a,
    uint64_t now, int64_t wall_ns)
{
	const struct local_service	*s;
	const struct local_check	*chk;
	char				*text;
	size_t				 i;

	for (i = 0; i < c->services.n; i++) {
		s = agent_service_find(a, c->services.item[i]);
		agent_files_stage_service(f, c->services.item[i],
		    s != NULL && s->source == AGENT_REMOTE ? s : NULL);
	}
	for (i = 0; i < c->checks.n; i++) {
		chk = agent_check_find(a, c->checks.item[i]);
		agent_files_stage_check(f, c->checks.item[i], chk != NULL &&
		    chk->source == AGENT_REMOTE ? chk : NULL, now, wall_ns);
	}
	if (c->tokens) {
		text = tokens_file_with(a->tokens, OWN_TOKENS, NULL);
		agent_files_stage_tokens(f, text);
		free(text);
	}
	agent_files_end_request(f);
	log_undo_failure(job_start(f, on_undo));
}

/*
 * A request can drop an ID and then register it again.  Its file is already
 * the new one, so only the IDs that are still gone lose theirs.
 */
static void
remove_dropped(struct agent_files *f, const struct commit *c, struct agent *a)
{
	const struct local_service	*s;
	const struct local_check	*chk;

	for (size_t i = 0; i < c->dropped_services.n; i++) {
		s = agent_service_find(a, c->dropped_services.item[i]);
		if (s == NULL || s->source != AGENT_REMOTE)
			agent_files_drop_service(f, c->dropped_services.item[i]);
	}
	for (size_t i = 0; i < c->dropped_checks.n; i++) {
		chk = agent_check_find(a, c->dropped_checks.item[i]);
		if (chk == NULL || chk->source != AGENT_REMOTE)
			agent_files_drop_check(f, c->dropped_checks.item[i]);
	}
}

void
agent_files_end_commit(struct agent_files *f, bool applied, struct agent *a,
    uint64_t now, int64_t wall_ns)
{
	struct commit	*c = f->written;

	f->written = NULL;
	remove_dropped(f, c, a);
	if (!applied && c->batch.began)
		undo(f, c, a, now, wall_ns);
}

/* ---- background writes ---- */

/* Logs a run of equal errors once. */
static void
on_change(void *arg, int error)
{
	struct agent_files	*f = arg;

	if (error != 0 && error != f->last_error)
		log_warnx("cannot update the stored services and checks: %s",
		    writer_strerror(error));
	f->last_error = error;
}

/* Frees path. */
static void
change_bytes(struct agent_files *f, enum writer_op op, char *path,
    const void *data, size_t len)
{
	struct writer_file	 file = { op, path, data, len, 0600 };
	int			 error;

	if ((error = writer_change(f->writer, &file, on_change, f)) != 0)
		on_change(f, error);
	free(path);
}

static void
change(struct agent_files *f, enum writer_op op, char *path, const char *text)
{
	change_bytes(f, op, path, text, text == NULL ? 0 : strlen(text));
}

void
agent_files_save_state(struct agent_files *f, const char *id,
    const char *status, const char *output, int64_t expires_s)
{
	const struct local_check	*c;
	struct persisted_state		 p;
	struct owner_name		 o;
	char				*path;

	if (f->dir == NULL)
		return;
	p.check_id = (char *)(uintptr_t)id;
	p.status = (char *)(uintptr_t)status;
	p.output = (char *)(uintptr_t)output;
	p.expires = expires_s;
	c = f->agent == NULL ? NULL : agent_check_find(f->agent, id);
	path = path_of(f, DIR_STATE, id);
	state_queue_put(f->states, agent_account(&o,
	    c == NULL ? AGENT_OWNER_NODE : c->owner), path, &p);
	free(path);
}

/* Any service's removal can change the port that a new sidecar gets. */
void
agent_files_drop_service(struct agent_files *f, const char *id)
{
	if (f->dir == NULL)
		return;
	if (f->written != NULL) {
		strs_add(&f->written->dropped_services, id);
		return;
	}
	f->outdated = true;
	change(f, WRITER_REMOVE, path_of(f, DIR_SERVICES, id), NULL);
}

/*
 * A token decides when its maintenance modes end, so the removal of a check
 * must not make the requests for other checks begin again.
 */
void
agent_files_drop_check(struct agent_files *f, const char *id)
{
	if (f->dir == NULL)
		return;
	if (f->written != NULL) {
		strs_add(&f->written->dropped_checks, id);
		return;
	}
	for (size_t i = 0; f->writing != NULL && i < f->writing->n; i++)
		f->outdated |= strs_has(&f->writing->commit[i]->checks, id);
	change(f, WRITER_REMOVE, path_of(f, DIR_CHECKS, id), NULL);
}

void
agent_files_drop_state(struct agent_files *f, const char *id)
{
	char	*path;

	if (f->dir == NULL)
		return;
	path = path_of(f, DIR_STATE, id);
	state_queue_cancel(f->states, path);
	change(f, WRITER_REMOVE_LAZY, path, NULL);
}

void
agent_files_alive(struct agent_files *f, int64_t wall_s, bool running)
{
	char	*path, text[64];

	if (f->dir == NULL)
		return;
	(void)snprintf(text, sizeof(text), "%lld%s" KEEPS_PORTS KEEPS_CLAIMS,
	    (long long)wall_s, running ? RUNNING : "");
	xasprintf(&path, "%s/alive", f->dir);
	change(f, WRITER_REPLACE_LAZY, path, text);
}

void
agent_files_save_ports(struct agent_files *f, struct agent *a)
{
	struct persisted_ports	 p;
	size_t			 len;
	char			*path, *text;

	/* A request that is being stored may have chosen one of these ports. */
	f->outdated = true;
	if (!agent_record_ports(a) || f->dir == NULL)
		return;
	p.ports = a->file_ports;	/* borrowed */
	text = persist_encode(&persisted_ports_schema, &p, &len);
	xasprintf(&path, "%s/" PORTS_FILE, f->dir);
	change(f, WRITER_REPLACE, path, text);
	free(text);
}

void
agent_files_save_tokens(struct agent_files *f, const struct tokens *t)
{
	char	*path, *text;

	if (!tokens_file_is_outdated(t))
		return;
	/* A request that is being stored may have set another token. */
	f->outdated = true;
	xasprintf(&path, "%s/" TOKENS_FILE, f->dir);
	text = tokens_file_with(t, OWN_TOKENS, NULL);
	change(f, text != NULL ? WRITER_REPLACE : WRITER_REMOVE, path, text);
	free(text);
}

void
agent_files_save_admissions(struct agent_files *f, struct agent *a)
{
	struct wbuf	 w;
	char		*path;

	wb_init(&w, 0);
	if (f->dir != NULL && admission_save(a, &w)) {
		xasprintf(&path, "%s/" ADMITTED_FILE, f->dir);
		change_bytes(f, WRITER_REPLACE, path,
		    w.len > 0 ? (const void *)w.p : "", w.len);
	}
	wb_free(&w);
}

void
agent_files_save_claims(struct agent_files *f, struct agent *a)
{
	struct persisted_claims	 p = { 0 };
	size_t			 len;
	char			*text;

	if (f->dir == NULL)
		return;
	ports_record(a->ports, &p.ports);
	reserved_ids_record(a->reserved_ids, &p);
	text = persist_encode(&persisted_claims_schema, &p, &len);
	journaled_file_save(f->claims, text, len);
	schema_clear(&persisted_claims_schema, &p);
}

int
agent_files_flush(struct agent_files *f)
{
	if (f->dir != NULL)
		(void)writer_wait(f->writer, 0);
	return f->last_error;
}

/* ---- loading ---- */

/* Returns the time in the file "alive", or 0.  The mark may be NULL. */
static int64_t
read_alive(const struct agent_files *f, const char *mark, bool *marked)
{
	char	*path, *text;
	int64_t	 then;

	xasprintf(&path, "%s/alive", f->dir);
	text = file_read(path, 64, NULL);
	then = strtoll(str_or(text, ""), NULL, 10);
	if (mark != NULL)
		*marked = strstr(str_or(text, ""), mark) != NULL;
	free(text);
	free(path);
	return then;
}

/* Reports a file that the agent can do without.  lost.h covers the others. */
static void
ignore_file(const struct agent_files *f, const char *path, const char *why)
{
	log_warnx("%s: not restored: %s", path, why);
	condition_set(CONDITION_FILE_IGNORED, path + strlen(f->dir) + 1,
	    "Loading it failed with: %s", why);
}

void
agent_files_admissions(struct agent_files *f, struct agent *a)
{
	char	*path, *alive, *keys = NULL;
	size_t	 len;
	bool	 kept;

	if (f->dir == NULL)
		return;
	xasprintf(&path, "%s/" ADMITTED_FILE, f->dir);
	xasprintf(&alive, "%s/alive", f->dir);
	if (read_alive(f, KEEPS_CLAIMS, &kept) > 0 && !kept) {
		/* An older version has not kept the file up to date. */
		change(f, WRITER_REMOVE, xstrdup(path), NULL);
		admission_restore_unknown(a);
	} else if ((keys = file_read(path, ADMITTED_MAX, &len)) != NULL)
		admission_restore(a, keys, len);
	else if (errno != ENOENT)
		ignore_file(f, path, strerror(errno));
	else if (access(alive, F_OK) == 0)
		admission_restore_unknown(a);
	else
		a->admissions.unsaved = true;
	free(keys);
	free(alive);
	free(path);
}

static size_t
load_dir(struct agent_files *f, int which, struct text **v)
{
	char	*path;
	size_t	 n;

	*v = NULL;
	if (f->dir == NULL)
		return 0;
	xasprintf(&path, "%s/%s", f->dir, subdir[which]);
	n = list_dir(path, PERSIST_NAME_LEN - 1, v);
	free(path);
	return n;
}

/*
 * An agent that was killed may have run until its next record was due.  That is
 * not assumed after a reboot, which has also ended the checked services.
 */
static bool
was_alive(struct agent_files *f, int64_t wall_s, int64_t uptime_s)
{
	bool	 killed;
	int64_t	 then = read_alive(f, RUNNING, &killed), trust_s = ALIVE_TRUST_S;

	if (killed && then >= wall_s - uptime_s)
		trust_s += ALIVE_EVERY_MS / 1000;
	return then <= wall_s && then >= wall_s - trust_s;
}

/* Files are written by the second: at least one is left. */
static uint64_t
ttl_left(int64_t expires, int64_t wall_s)
{
	if (expires == 0)
		return 0;
	if (expires - wall_s >= LEFT_MAX_S)
		return (uint64_t)LEFT_MAX_S * 1000;
	return (uint64_t)(expires - wall_s) * 1000 + 1000;
}

void
agent_files_states(struct agent_files *f, struct agent *a, int64_t wall_s,
    int64_t uptime_s)
{
	struct persisted_state	 p;
	struct text		*v;
	size_t			 i, n;
	char			 err[256];
	bool			 alive;

	if (f->dir == NULL)
		return;
	f->agent = a;
	alive = was_alive(f, wall_s, uptime_s);
	n = load_dir(f, DIR_STATE, &v);
	for (i = 0; i < n; i++) {
		if (!read_text(v, i)) {
			ignore_file(f, v[i].path, strerror(errno));
			continue;
		}
		if (persist_decode_state(v[i].text, v[i].len, &p, err,
		    sizeof(err)) == -1) {
			ignore_file(f, v[i].path, err);
			continue;
		}
		if (p.expires == 0 ? alive : p.expires >= wall_s)
			agent_remember(a, p.check_id, p.status, p.output,
			    ttl_left(p.expires, wall_s));
		else
			agent_files_drop_state(f, p.check_id);
		schema_clear(&persisted_state_schema, &p);
	}
	texts_free(v, n);
}

/*
 * Version 0.5 stored any text as the token of a sidecar, and each of its requests
 * would carry that.  It is cut and not emptied, because an empty token stands for
 * the default one.
 */
static void
shorten_token(struct agent *a, const char *owner, const char *kind,
    const char *id, char *token)
{
	if (strlen(str_or(token, "")) <= LIMITS_NAME_MAX)
		return;
	agent_log(a, str_or(owner, AGENT_OWNER_NODE), true, "%s %.200s: its "
	    "token is cut to %d bytes", kind, str_or(id, ""), LIMITS_NAME_MAX);
	token[LIMITS_NAME_MAX] = '\0';
}

static void
not_restored(struct agent *a, enum id_kind kind, const struct text *t,
    const char *why)
{
	log_warnx("%s %s: not restored: %s",
	    kind == ID_OF_CHECK ? "check" : "service", t->name, why);
	lost_add(a, kind, t->name, why);
}

static void
load_service(struct agent *a, const struct text *t, const struct clocks *k)
{
	struct persisted_service	 p;
	struct agent_error		 err;

	(void)k;
	if (persist_decode_service(t->text, t->len, &p, err.text,
	    sizeof(err.text)) == -1) {
		not_restored(a, ID_OF_SERVICE, t, err.text);
		return;
	}
	shorten_token(a, p.service.service, "service", p.service.id, p.token);
	a->spare_token = p.spare_token;
	if (agent_restore_service(a, &p.service, p.token, p.may_expose,
	    &err) == -1)
		not_restored(a, ID_OF_SERVICE, t, err.text);
	a->spare_token = NULL;
	memset(&p.service, 0, sizeof(p.service));
	schema_clear(&persisted_service_schema, &p);
}

/* The service has left the configuration, or its own file is lost. */
static void
report_orphan(struct agent *a, const struct text *t, const char *service_id)
{
	char	*file;

	if (str_empty(service_id) || agent_service_find(a, service_id) != NULL ||
	    agent_containers_awaits(a, service_id))
		return;
	xasprintf(&file, "%s/%s", subdir[DIR_CHECKS], t->name);
	condition_set(CONDITION_FILE_IGNORED, file, "It has a check of the "
	    "service %s, which was not registered.", service_id);
	free(file);
}

static void
load_check(struct agent *a, const struct text *t, const struct clocks *k)
{
	struct persisted_check	 p;
	struct check_def	 none;
	uint64_t		 left_ms = 0;
	struct agent_error	 err;

	memset(&none, 0, sizeof(none));
	if (persist_decode_check(t->text, t->len, &p, err.text,
	    sizeof(err.text)) == -1) {
		not_restored(a, ID_OF_CHECK, t, err.text);
		if (persist_salvage_check(t->text, t->len, &p) == 0) {
			lost_identify(a, &p.check);
			schema_clear(&persisted_check_schema, &p);
		}
		return;
	}
	shorten_token(a, p.check.service_name, "check", p.check.check_id,
	    p.token);
	report_orphan(a, t, p.check.service_id);
	/* One that ended meanwhile ends right away, and so leaves no file. */
	if (p.until > 0)
		left_ms = 1;
	if (p.until > k->wall_s && p.until - k->wall_s < LEFT_MAX_S)
		left_ms = (uint64_t)(p.until - k->wall_s) * 1000;
	a->spare_token = p.spare_token;
	if (agent_restore_check(a, &p.check, p.chk_type != NULL ? p.chk_type :
	    &none, p.token, left_ms, k->now_ms, &err) == -1)
		log_warnx("check %s: not restored: %s", t->name, err.text);
	a->spare_token = NULL;
	schema_clear(&persisted_check_schema, &p);
}

static void
load_all(struct agent_files *f, int which, void (*fn)(struct agent *,
    const struct text *, const struct clocks *), struct agent *a,
    const struct clocks *k)
{
	enum id_kind	 kind = which == DIR_CHECKS ? ID_OF_CHECK :
			    ID_OF_SERVICE;
	struct text	*v;
	size_t		 i, n;
	char		*dir, name[] = "in memory";

	for (i = 0; i < f->texts[which].n; i++)
		fn(a, &(struct text){ .name = name,
		    .text = f->texts[which].item[i],
		    .len = strlen(f->texts[which].item[i]) }, k);
	strs_clear(&f->texts[which]);
	if (f->dir == NULL)
		return;
	n = load_dir(f, which, &v);
	for (i = 0; i < n; i++)
		if (read_text(v, i))
			fn(a, &v[i], k);
		else
			lost_add(a, kind, v[i].name, strerror(errno));
	texts_free(v, n);
	xasprintf(&dir, "%s/%s", f->dir, subdir[which]);
	if (access(dir, R_OK) == -1)
		lost_add(a, kind, "", strerror(errno));
	/* rename_newer() has left these. */
	n = list_dir(dir, SHA256_DIGITS, &v);
	for (i = 0; i < n; i++)
		lost_add(a, kind, v[i].name, "the file has no readable ID");
	texts_free(v, n);
	free(dir);
}

static void
load_ports(struct agent_files *f, struct agent *a)
{
	struct persisted_ports	 p;
	size_t			 len;
	char			*path, *text, err[256];

	xasprintf(&path, "%s/" PORTS_FILE, f->dir);
	if ((text = file_read(path, FILE_BYTES_MAX, &len)) == NULL) {
		if (errno != ENOENT)
			ignore_file(f, path, strerror(errno));
	} else if (persist_decode_ports(text, len, &p, err, sizeof(err)) == -1)
		ignore_file(f, path, err);
	else
		a->file_ports = p.ports;
	free(text);
	free(path);
}

static void
load_claims(struct agent_files *f, struct agent *a)
{
	struct persisted_claims	 p = { 0 };
	size_t			 len;
	char			*path, *text, err[256];
	bool			 found = true;

	xasprintf(&path, "%s/" CLAIMS_FILE, f->dir);
	/* Stored registrations always load, so their record has no limit. */
	if ((text = journaled_file_read(path, &len)) == NULL) {
		if ((found = errno != ENOENT))
			ignore_file(f, path, strerror(errno));
	} else if (persist_decode_claims(text, len, &p, err,
	    sizeof(err)) == -1) {
		ignore_file(f, path, err);
		memset(&p, 0, sizeof(p));
	}
	/* A damaged record is empty, so that no use counts as inherited. */
	if (found)
		ports_recall(a->ports, &p.ports, &p.claims);
	reserved_ids_recall(a->reserved_ids, &p);
	schema_clear(&persisted_claims_schema, &p);
	free(text);
	free(path);
}

void
agent_files_claims(struct agent_files *f, struct agent *a)
{
	bool	 kept_claims, kept_ports;

	/* A version before 0.6.0 has not kept the record up to date. */
	if (f->dir == NULL ||
	    (read_alive(f, KEEPS_CLAIMS, &kept_claims) > 0 && !kept_claims))
		return;
	(void)read_alive(f, KEEPS_PORTS, &kept_ports);
	if (kept_claims && !kept_ports && a->cat.acl.enabled &&
	    !a->cat.acl.strict)
		log_warnx("acl.strict_isolation is off, so this version "
		    "permits more than 0.6.0: checks can reach applications "
		    "without a sidecar, IDs are not reserved, and upstreams "
		    "and sessions need fewer permissions; set the key on all "
		    "agents to keep those protections");
	load_claims(f, a);
}

void
agent_files_services(struct agent_files *f, struct agent *a)
{
	load_all(f, DIR_SERVICES, load_service, a, NULL);
	if (f->dir != NULL)
		load_ports(f, a);
}

/* A parked check stays only while its service can return. */
static void
drop_orphans(struct agent_files *f, struct agent *a)
{
	struct parked	*p, *next;
	char		*path;

	for (p = parked_next(a, NULL); p != NULL; p = next) {
		next = parked_next(a, p);
		if (agent_containers_awaits(a, p->chk.service_id))
			continue;
		path = path_of(f, DIR_SERVICES, p->chk.service_id);
		if (access(path, F_OK) == -1 && errno == ENOENT) {
			log_warnx("check %s: deregistered: the service %s is "
			    "gone", p->chk.check_id, p->chk.service_id);
			parked_drop(a, p);
		}
		free(path);
	}
}

void
agent_files_checks(struct agent_files *f, struct agent *a, uint64_t now,
    int64_t wall_s)
{
	struct clocks	 k = { now, wall_s };

	load_all(f, DIR_CHECKS, load_check, a, &k);
	drop_orphans(f, a);
	lost_review(a);
}
