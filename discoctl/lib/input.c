/*
 * Command arguments that stand for data: literal text, @FILE, or - for standard
 * input.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/net/capacity.h"
#include "discoctl/lib/ctl.h"

#define DATA_MAX_LEAST	((size_t)256 << 20)

size_t
data_max(void)
{
	uint64_t	 bytes = capacity_memory() / 4;

	if (bytes < DATA_MAX_LEAST)
		return DATA_MAX_LEAST;
	return bytes < SIZE_MAX / 4 ? (size_t)bytes : SIZE_MAX / 4;
}

char *
data_of(const char *arg, size_t *len, const char *what)
{
	struct wbuf	 b;
	char		*text, buf[4096];
	size_t		 n;

	if (arg[0] == '@') {
		text = file_read(arg + 1, data_max(), len);
		if (text == NULL)
			fprintf(stderr, "%s Failed to read file: open %s: "
			    "%s\n", what, arg + 1, errno == ENOENT ?
			    "no such file or directory" : strerror(errno));
		return text;
	}
	if (strcmp(arg, "-") != 0) {
		*len = strlen(arg);
		return xstrdup(arg);
	}
	wb_init(&b, data_max());
	while ((n = fread(buf, 1, sizeof(buf), stdin)) > 0)
		wb_bytes(&b, buf, n);
	if (b.err || ferror(stdin)) {
		fprintf(stderr, "%s Failed to read stdin: %s\n", what,
		    b.err ? "the input is too large for this host's memory" :
		    strerror(errno));
		wb_free(&b);
		return NULL;
	}
	*len = b.len;
	wb_u8(&b, '\0');
	return (char *)b.p;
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
