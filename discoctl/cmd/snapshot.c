/*
 * snapshot save, restore, inspect, consul.  What is saved is written beside its place,
 * verified by reading it again, and moved there: a file of that name is whole.
 */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/snapshot/archive.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/cmd/snapshot_consul.h"
#include "discoctl/lib/ctl.h"

/* Errors of the system as Go says them. */
static const char *
reason(void)
{
	static char	text[128];

	(void)snprintf(text, sizeof(text), "%s", strerror(errno));
	text[0] = (char)tolower((unsigned char)text[0]);
	return text;
}

/* The one argument, or NULL with *status set. */
static const char *
file_arg(struct ctl *c, int argc, char **argv, int *status)
{
	int	first = options(c, NULL, argc, argv, status);

	if (first == -1)
		return NULL;
	if (argc - first == 1)
		return argv[first];
	if (argc == first)
		fprintf(stderr, "Missing FILE argument\n");
	else
		fprintf(stderr, "Too many arguments (expected 1, got %d)\n",
		    argc - first);
	*status = 1;
	return NULL;
}

static FILE *
open_file(const char *path)
{
	FILE	*f = fopen(path, "re");

	if (f == NULL)
		fprintf(stderr, "Error opening snapshot file: open %s: %s\n",
		    path, reason());
	return f;
}

/* 0, the description, which the caller clears, and the state, which is a's; or
 * -1 and what is wrong. */
static int
read_archive(FILE *f, struct archive_in *a, struct archive_meta *m,
    const uint8_t **state, size_t *size, char *why, size_t len)
{
	uint8_t			 buf[65536];
	size_t			 n;
	int			 rc = 0;

	rewind(f);
	while (rc == 0 && (n = fread(buf, 1, sizeof(buf), f)) > 0)
		rc = archive_in_feed(a, buf, n);
	if (ferror(f)) {
		(void)snprintf(why, len, "read: %s", reason());
		rc = -1;
	} else {
		if (rc == 0)
			rc = archive_in_end(a, m, state, size);
		if (rc == -1)
			(void)snprintf(why, len, "%s", archive_in_error(a));
	}
	return rc;
}

/* The same without the state. */
static int
verify(FILE *f, struct archive_meta *m, char *why, size_t len)
{
	struct archive_in	*a = archive_in_new(ARCHIVE_STATE_MAX);
	const uint8_t		*state;
	size_t			 size;
	int			 rc;

	rc = read_archive(f, a, m, &state, &size, why, len);
	archive_in_free(a);
	return rc;
}

/* ---- save ---- */

/* A new file that nobody else can read; its name in *path. */
static FILE *
make_unverified(const char *name, char **path)
{
	struct rng	 rng;
	FILE		*f;
	int		 fd;

	rng_seed_os(&rng);
	xasprintf(path, "%s.unverified.tmp%09u", name,
	    rng_below(&rng, 1000000000));
	fd = open(*path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd != -1 && (f = fdopen(fd, "w+")) != NULL)
		return f;
	fprintf(stderr, "Error writing unverified snapshot file: open %s: "
	    "%s\n", *path, reason());
	if (fd != -1)
		close(fd);
	return NULL;
}

static int
save_to(struct ctl *c, FILE *f, const char *tmp, const char *name)
{
	struct archive_meta	 m;
	struct answer		 ans;
	char			*query = query_of(c), *path, why[512];
	int			 rc;

	xasprintf(&path, "/v1/snapshot%s", query);
	free(query);
	rc = request_files(c, "GET", path, NULL, 0, f, "saving snapshot",
	    &ans);
	free(path);
	if (rc == -1)
		return 1;
	answer_free(&ans);
	if (fflush(f) != 0 || fsync(fileno(f)) == -1) {
		fprintf(stderr, "Error writing unverified snapshot file: %s\n",
		    reason());
		return 1;
	}
	if (verify(f, &m, why, sizeof(why)) == -1) {
		fprintf(stderr, "Error verifying snapshot: %s\n", why);
		return 1;
	}
	if (rename(tmp, name) == -1) {
		fprintf(stderr, "Error renaming \"%s\" to \"%s\": %s\n", tmp,
		    name, reason());
		archive_meta_clear(&m);
		return 1;
	}
	printf("Saved and verified snapshot to index %llu\n",
	    (unsigned long long)m.index);
	archive_meta_clear(&m);
	return 0;
}

int
cmd_snapshot_save(struct ctl *c, int argc, char **argv)
{
	const char	*name;
	char		*tmp;
	FILE		*f;
	int		 rc;

	if ((name = file_arg(c, argc, argv, &rc)) == NULL)
		return rc;
	if ((f = make_unverified(name, &tmp)) != NULL) {
		rc = save_to(c, f, tmp, name);
		fclose(f);
		if (rc != 0)
			(void)unlink(tmp);
	} else
		rc = 1;
	free(tmp);
	return rc;
}

/* ---- restore, inspect ---- */

int
cmd_snapshot_restore(struct ctl *c, int argc, char **argv)
{
	struct answer	 ans;
	struct stat	 st;
	const char	*name;
	char		*query, *path;
	FILE		*f;
	int		 rc;

	if ((name = file_arg(c, argc, argv, &rc)) == NULL)
		return rc;
	if ((f = open_file(name)) == NULL)
		return 1;
	if (fstat(fileno(f), &st) == -1) {
		fprintf(stderr, "Error opening snapshot file: stat %s: %s\n",
		    name, reason());
		fclose(f);
		return 1;
	}
	query = query_of(c);
	xasprintf(&path, "/v1/snapshot%s", query);
	/* Of a pipe nobody knows how much will come. */
	rc = request_files(c, "PUT", path, f, S_ISREG(st.st_mode) ?
	    st.st_size : -1, NULL,
	    "restoring snapshot", &ans);
	free(path);
	free(query);
	fclose(f);
	if (rc == -1)
		return 1;
	answer_free(&ans);
	printf("Restored snapshot\n");
	return 0;
}

int
cmd_snapshot_inspect(struct ctl *c, int argc, char **argv)
{
	struct archive_meta	 m;
	const char		*name;
	char			 why[512];
	FILE			*f;
	int			 rc;

	if ((name = file_arg(c, argc, argv, &rc)) == NULL)
		return rc;
	if ((f = open_file(name)) == NULL)
		return 1;
	rc = verify(f, &m, why, sizeof(why));
	fclose(f);
	if (rc == -1) {
		fprintf(stderr, "Error verifying snapshot: %s\n", why);
		return 1;
	}
	printf("ID           %s\nSize         %lld\nIndex        %llu\n"
	    "Term         %llu\nVersion      %lld\n\n", m.id,
	    (long long)m.size, (unsigned long long)m.index,
	    (unsigned long long)m.term, (long long)m.version);
	archive_meta_clear(&m);
	return 0;
}

/* ---- consul ---- */

int
cmd_snapshot_consul(struct ctl *c, int argc, char **argv)
{
	struct archive_in	*a;
	struct archive_meta	 m;
	const char		*address = NULL;
	bool			 follow = false;
	const struct opt	 opts[] = {
		{ "address", OPT_STR, &address, "<address:port>",
		  "Raft address of this server, such as 10.0.0.2:8300. "
		  "Default: its address in the snapshot.", NULL },
		{ "follow", OPT_FLAG, &follow, NULL,
		  "Prepare a follower, which waits for a leader to add it.",
		  NULL },
		{ NULL, OPT_FLAG, NULL, NULL, NULL, NULL }
	};
	const uint8_t		*state;
	size_t			 size;
	char			 why[512];
	FILE			*f;
	int			 rc, first;

	if ((first = options(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (argc - first != 2) {
		fprintf(stderr,
		    "Specify a snapshot file and a Consul data directory\n");
		return 1;
	}
	if ((f = open_file(argv[first])) == NULL)
		return 1;
	a = archive_in_new(ARCHIVE_STATE_MAX);
	rc = read_archive(f, a, &m, &state, &size, why, sizeof(why));
	fclose(f);
	if (rc == -1)
		fprintf(stderr, "Error verifying snapshot: %s\n", why);
	else {
		rc = consul_dir_make(argv[first + 1], &m, address, follow,
		    state, size);
		archive_meta_clear(&m);
	}
	archive_in_free(a);
	return rc == 0 ? 0 : 1;
}
