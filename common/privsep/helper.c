/*
 * Both ends of an errand.  See helper.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/privsep/helper.h"
#include "common/base/log.h"
#include "common/base/util.h"

int
errand_write(int fd, const struct errand *e)
{
	struct wbuf	 w;
	ssize_t		 n;
	size_t		 at = 0;

	wb_init(&w, ERRAND_MAX);
	schema_encode(&errand_schema, e, &w);
	while (!w.err && at < w.len) {
		n = write(fd, w.p + at, w.len - at);
		if (n == -1 && errno != EINTR)
			break;
		at += n > 0 ? (size_t)n : 0;
	}
	n = w.err || at < w.len ? -1 : 0;
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	return (int)n;
}

int
errand_read(int fd, struct errand *e)
{
	uint8_t		*buf = xmalloc(ERRAND_MAX);
	const char	*why;
	ssize_t		 n;
	size_t		 len = 0;
	int		 rc;

	while (len < ERRAND_MAX) {
		n = read(fd, buf + len, ERRAND_MAX - len);
		if (n == 0 || (n == -1 && errno != EINTR))
			break;
		len += n > 0 ? (size_t)n : 0;
	}
	rc = schema_decode_all(&errand_schema, buf, len, e, &why);
	explicit_bzero(buf, len);
	free(buf);
	return rc;
}

int
errand_main(const struct sandbox_role *role, int argc, char **argv,
    errand_fn *fn)
{
	struct sandbox_privs	 p = { .user = argc > 2 ? argv[2] : NULL };
	struct errand		 e;
	char			 err[512];
	int			 rc;

	log_set_level(LOG_L_ERR);
	if (sandbox_privs(&p, err, sizeof(err)) == -1 ||
	    sandbox_confine(role, NULL, err, sizeof(err)) == -1 ||
	    sandbox_syscalls(role, err, sizeof(err)) == -1) {
		fprintf(stderr, "%s: %s\n", role->name, err);
		return 1;
	}
	if (errand_read(STDIN_FILENO, &e) == -1)
		return 1;
	fn(&e);
	rc = errand_write(STDOUT_FILENO, &e);
	schema_clear(&errand_schema, &e);
	return rc == 0 ? 0 : 1;
}
