/*
 * Command arguments that stand for data: literal text, @FILE, or - for standard
 * input.
 */
#include <sys/resource.h>
#include <sys/stat.h>

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/net/capacity.h"
#include "discoctl/lib/ctl.h"

#define DATA_MAX_LEAST	((size_t)256 << 20)
/* An agent accepts at most 8 MiB, which Base64 or UTF-16 makes longer. */
#define ARGUMENT_MAX	((size_t)32 << 20)
/* In a container, this is the container's limit. */
#define CGROUP_LIMIT	"/sys/fs/cgroup/memory.max"

size_t
data_max(void)
{
	uint64_t	 bytes = capacity_memory() / 4;

	if (bytes < DATA_MAX_LEAST)
		return DATA_MAX_LEAST;
	return bytes < SIZE_MAX / 4 ? (size_t)bytes : SIZE_MAX / 4;
}

/* Parsing a list takes at least twice its size. */
static size_t
list_max(void)
{
	static const int	 resources[] = { RLIMIT_DATA, RLIMIT_AS };
	struct rlimit		 limit;
	size_t			 max = data_max();
	char			*group = file_read(CGROUP_LIMIT, 32, NULL);
	unsigned long long	 bytes = strtoull(str_or(group, ""), NULL, 10);

	free(group);
	if (bytes != 0 && bytes / 2 < max)
		max = (size_t)(bytes / 2);
	for (size_t i = 0; i < NELEM(resources); i++)
		if (getrlimit(resources[i], &limit) == 0 &&
		    limit.rlim_cur / 2 < max)
			max = (size_t)(limit.rlim_cur / 2);
	return max;
}

/* Returns true for JSON that starts a list of objects, in UTF-8 or UTF-16. */
static bool
starts_list(const char *s, size_t len)
{
	const char	*wanted = "[{";

	for (size_t i = 0; i < len && *wanted != '\0'; i++)
		if (s[i] == *wanted)
			wanted++;
		else if (isgraph((unsigned char)s[i]))
			return false;
	return *wanted == '\0';
}

/*
 * Reads a file to its end, but stops as soon as it is known to exceed *max.
 * For a list that starts as one, *max is raised.  Returns NULL with errno set.
 */
static char *
read_bounded(FILE *f, bool list, size_t *max, size_t *len)
{
	struct wbuf	b;
	struct stat	st;
	char		buf[4096];
	size_t		n = fread(buf, 1, sizeof(buf), f);
	int		error = 0;

	if (list && starts_list(buf, n))
		*max = list_max();
	if (fstat(fileno(f), &st) == 0 && S_ISREG(st.st_mode) &&
	    st.st_size - ftello(f) > (off_t)*max)
		error = EFBIG;
	wb_init(&b, 0);
	for (; n > 0 && error == 0; n = fread(buf, 1, sizeof(buf), f))
		if (n > *max - b.len)
			error = EFBIG;
		else
			wb_bytes(&b, buf, n);
	if (error == 0 && ferror(f))
		error = errno;
	*len = b.len;
	if (error == 0)
		return wb_detach_str(&b);
	wb_free(&b);
	errno = error;
	return NULL;
}

/* Reports errno.  max is the limit that applied. */
static void
print_failure(const char *arg, bool list, size_t max, const char *what)
{
	int	error = errno;

	if (arg[0] == '@')
		fprintf(stderr, "%s Failed to read file: open %s: ", what,
		    arg + 1);
	else
		fprintf(stderr, "%s Failed to read stdin: ", what);
	if (error != EFBIG)
		fprintf(stderr, "%s\n", error == ENOENT ?
		    "no such file or directory" : strerror(error));
	else
		fprintf(stderr, "the input is too large (over %zu MiB)%s\n",
		    max >> 20, !list ? "; no agent accepts that much" :
		    max == ARGUMENT_MAX ? ", and is not a JSON list of objects" :
		    " for the available memory; split it into several files");
}

static char *
read_argument(const char *arg, bool list, size_t *len, const char *what)
{
	FILE	*f;
	char	*text;
	size_t	 max = ARGUMENT_MAX;

	if (arg[0] != '@' && strcmp(arg, "-") != 0) {
		*len = strlen(arg);
		return xstrdup(arg);
	}
	f = arg[0] == '@' ? fopen(arg + 1, "re") : stdin;
	text = f != NULL ? read_bounded(f, list, &max, len) : NULL;
	if (text == NULL)
		print_failure(arg, list, max, what);
	if (f != NULL && f != stdin)
		fclose(f);
	return text;
}

char *
data_of(const char *arg, size_t *len, const char *what)
{
	return read_argument(arg, false, len, what);
}

char *
list_of_argument(const char *arg, size_t *len, const char *what)
{
	return read_argument(arg, true, len, what);
}

char *
text_of_argument(const char *arg, size_t *len, const char *what)
{
	char		*text = data_of(arg, len, what);
	unsigned	 odd;

	if (text == NULL || (arg[0] != '@' && strcmp(arg, "-") != 0))
		return text;
	text = text_take(text, len, &odd);
	if (odd > 0)
		fprintf(stderr, "Warning: %s: line %u: " TEXT_ODD "\n",
		    arg[0] == '@' ? arg + 1 : "standard input", odd);
	return text;
}
