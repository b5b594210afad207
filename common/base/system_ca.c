/*
 * The system's trust store: a bundle, and the files of some directories.
 *
 * This can run as root, so it copies nothing but certificates: the same files
 * can hold private keys.
 */
#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/system_ca.h"
#include "common/base/util.h"

#define PEM_BEGIN	"-----BEGIN CERTIFICATE-----"
#define PEM_END		"-----END CERTIFICATE-----"
#define DEFAULT_DIRS	"/etc/ssl/certs:/etc/pki/tls/certs"

static const char *const bundles[] = {
	"/etc/ssl/certs/ca-certificates.crt",
	"/etc/pki/tls/certs/ca-bundle.crt",
	"/etc/ssl/ca-bundle.pem",
	"/etc/pki/tls/cacert.pem",
	"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
	"/etc/ssl/cert.pem"
};

const char *
system_ca_bundle(void)
{
	size_t	i;

	for (i = 0; i < NELEM(bundles); i++)
		if (access(bundles[i], R_OK) == 0)
			return bundles[i];
	return NULL;
}

/* A directory usually repeats the bundle, so duplicates are left out. */
static void
add_certificates(struct wbuf *all, const char *text)
{
	const char	*end;
	size_t		 n, known = all->len;

	while ((text = strstr(text, PEM_BEGIN)) != NULL) {
		end = text + strlen(PEM_BEGIN);
		end += strcspn(end, "-");
		n = (size_t)(end - text) + strlen(PEM_END);
		if (strncmp(end, PEM_END, strlen(PEM_END)) == 0 &&
		    (known == 0 || memmem(all->p, known, text, n) == NULL))
			wb_printf(all, "%.*s\n", (int)n, text);
		text = end;
	}
}

/* Returns 0, or -1 with errno set.  Anything but a regular file is skipped. */
static int
add_file(struct wbuf *all, int dir, const char *path)
{
	struct stat	 st;
	char		*text;
	size_t		 len;
	int		 fd;

	if (fstatat(dir, path, &st, 0) == -1)
		return -1;
	if (!S_ISREG(st.st_mode))
		return 0;
	if ((fd = openat(dir, path, O_RDONLY | O_CLOEXEC)) == -1)
		return -1;
	text = fd_read(fd, SYSTEM_CA_MAX, &len);
	close(fd);
	if (text == NULL)
		return -1;
	add_certificates(all, text);
	explicit_bzero(text, len);
	free(text);
	return 0;
}

static void
add_bundle(struct wbuf *all, bool warn)
{
	const char	*path = getenv("SSL_CERT_FILE");

	if (!str_empty(path)) {
		if (add_file(all, AT_FDCWD, path) == -1 && warn)
			log_warn("cannot read SSL_CERT_FILE %s", path);
		return;
	}
	if ((path = system_ca_bundle()) != NULL)
		(void)add_file(all, AT_FDCWD, path);
}

static int
add_directory(struct wbuf *all, const char *path)
{
	const struct dirent	*e;
	DIR			*dir;

	if ((dir = opendir(path)) == NULL)
		return -1;
	while ((e = readdir(dir)) != NULL)
		(void)add_file(all, dirfd(dir), e->d_name);
	closedir(dir);
	return 0;
}

static void
add_directories(struct wbuf *all, bool warn)
{
	const char	*given = getenv("SSL_CERT_DIR"), *path;
	char		*list = xstrdup(str_or(given, DEFAULT_DIRS));
	char		*rest = list;

	while ((path = strsep(&rest, ":")) != NULL)
		if (add_directory(all, path) == -1 && warn && !str_empty(given))
			log_warn("cannot read SSL_CERT_DIR %s", path);
	free(list);
}

bool
system_ca_is_overridden(void)
{
	return !str_empty(getenv("SSL_CERT_FILE")) ||
	    !str_empty(getenv("SSL_CERT_DIR"));
}

char *
system_ca_read(bool warn)
{
	struct wbuf	 all;
	char		*text;

	wb_init(&all, SYSTEM_CA_MAX);
	add_bundle(&all, warn);
	add_directories(&all, warn);
	if (all.err && warn)
		log_warnx("the system's CA certificates exceed %u bytes; the "
		    "rest are not trusted", SYSTEM_CA_MAX);
	text = xmemdup_str(all.p, all.len);
	wb_free(&all);
	return text;
}
