/*
 * PEM files: see pem.h.
 */
#include <sys/stat.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/pki/pem.h"
#include "common/base/charset.h"
#include "common/base/util.h"
#include "common/base/buf.h"

#define PEM_MAX		(1u << 20)	/* a file */
#define PEM_ALL_MAX	(8u << 20)	/* all of a directory */
#define HEAD_BYTES	4096		/* show whether a large file is text */
#define DEPTH_MAX	8		/* links may lead in a circle */

char *
pem_read(const char *path, char *why, size_t whylen)
{
	char	*text = text_read(path, PEM_MAX, NULL, NULL);

	if (text == NULL)
		(void)snprintf(why, whylen, "%s: %s", path, errno == EFBIG ?
		    "too large for a certificate file" : errno == EILSEQ ?
		    "not a PEM file: it contains binary data, or UTF-16 "
		    "without a byte order mark" : strerror(errno));
	return text;
}

static int
visible(const struct dirent *e)
{
	return e->d_name[0] != '.';
}

/* Returns true if a file that pem_read() has just refused is not text. */
static bool
is_binary(const char *path)
{
	const int	 error = errno;
	char		 head[HEAD_BYTES];
	bool		 binary = error == EILSEQ;
	FILE		*f;

	if (error == EFBIG && (f = fopen(path, "re")) != NULL) {
		binary = memchr(head, '\0', fread(head, 1, sizeof(head), f)) !=
		    NULL;
		(void)fclose(f);
	}
	errno = error;
	return binary;
}

static int add_dir(struct wbuf *, const char *dir, unsigned depth, char *why,
    size_t whylen);

static int
add_entry(struct wbuf *all, const char *path, unsigned depth, char *why,
    size_t whylen)
{
	struct stat	 st;
	char		*text;

	if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
		return depth == DEPTH_MAX ? 0 :
		    add_dir(all, path, depth + 1, why, whylen);
	/* A binary file is as harmless as a text without a certificate. */
	if ((text = pem_read(path, why, whylen)) == NULL)
		return is_binary(path) ? 0 : -1;
	wb_printf(all, "%s\n", text);
	free(text);
	return 0;
}

/* -1: why says so. */
static int
add_dir(struct wbuf *all, const char *dir, unsigned depth, char *why,
    size_t whylen)
{
	struct dirent	**list = NULL;
	char		 *path;
	int		  i, rc = 0, n = scandir(dir, &list, visible, alphasort);

	if (n == -1) {
		(void)snprintf(why, whylen, "%s: %s", dir, strerror(errno));
		return -1;
	}
	for (i = 0; i < n; i++) {
		xasprintf(&path, "%s/%s", dir, list[i]->d_name);
		if (rc == 0)
			rc = add_entry(all, path, depth, why, whylen);
		free(path);
		free(list[i]);
	}
	free(list);
	return rc;
}

char *
pem_read_dir(const char *dir, char *why, size_t whylen)
{
	struct wbuf	all;

	wb_init(&all, PEM_ALL_MAX);
	if (add_dir(&all, dir, 0, why, whylen) == 0) {
		errno = all.err ? EFBIG : ENOENT;
		if (all.err)
			(void)snprintf(why, whylen,
			    "%s: the certificate files are too large", dir);
		else if (all.len == 0)
			(void)snprintf(why, whylen,
			    "%s: the directory contains no files in PEM "
			    "format", dir);
		else
			return wb_detach_str(&all);
	}
	wb_free(&all);
	return NULL;
}
