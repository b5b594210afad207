/*
 * The expansion of environment variables in a parsed configuration file.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/utf8.h"
#include "common/base/util.h"
#include "discod/config/environment.h"

#define NAME_CHARS \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
/* A short file must not fill the memory by repeating a long value. */
#define ADDED_MAX	(16u << 20)

struct expansion {
	environment_fn	*lookup;
	const char	*file;
	struct strmap	*empty;
	struct problems	*problems;
	char		*name;		/* the name of the last variable */
	size_t		 added;		/* bytes of values so far */
};

/* Returns the value of a variable, or NULL after reporting why not. */
static const char *
value_of(struct expansion *x, const struct json *at, const char *name)
{
	const char	*value = x->lookup(name), *fault;
	size_t		 len = value == NULL ? 0 : strlen(value);

	if (value == NULL)
		fault = "is not set";
	else if (utf8_good(value, len) < len)
		fault = "is not valid UTF-8";
	else if (len > ADDED_MAX - x->added)
		fault = "makes the file too large";
	else {
		x->added += len;
		return value;
	}
	problem(x->problems, x->file, "line %u: the environment variable %s %s",
	    at->line, name, fault);
	return NULL;
}

/* Appends the value of the "${NAME}" at s.  Returns what follows, or NULL. */
static const char *
put_variable(struct expansion *x, const struct json *at, const char *s,
    struct wbuf *out)
{
	size_t		 n = strspn(s + 2, NAME_CHARS);
	const char	*value;

	if (n == 0 || s[2 + n] != '}' || isdigit((unsigned char)s[2])) {
		problem(x->problems, x->file, "line %u: \"${\" must be followed "
		    "by the name of a variable and \"}\"; write \"$${\" for the "
		    "text itself", at->line);
		return NULL;
	}
	free(x->name);
	x->name = xstrndup(s + 2, n);
	if ((value = value_of(x, at, x->name)) == NULL)
		return NULL;
	wb_str(out, value);
	return s + 2 + n + 1;
}

static void
note_empty(struct expansion *x, const struct json *j)
{
	char	*where;

	xasprintf(&where, "%s:%u:%u", x->file, j->line, j->col);
	strmap_put(x->empty, where, x->name);
	free(where);
}

static void
expand_string(struct expansion *x, struct json *j, const char *path)
{
	const char	*s = j->str;
	struct wbuf	 out;
	char		*text;

	/* A string with a NUL byte is left for its key to refuse. */
	if (strlen(s) != j->len || strstr(s, "${") == NULL)
		return;
	wb_init(&out, 0);
	while (s != NULL && *s != '\0') {
		if (strncmp(s, "$${", 3) == 0) {
			wb_str(&out, "${");
			s += 3;
		} else if (strncmp(s, "${", 2) == 0)
			s = put_variable(x, j, s, &out);
		else
			wb_u8(&out, (uint8_t)*s++);
	}
	while (out.len > 0 && strchr("\r\n", out.p[out.len - 1]) != NULL &&
	    path_is_secret(path))
		out.len--;
	if (s != NULL && out.len == 0)
		note_empty(x, j);
	text = wb_detach_str(&out);
	json_set_str(j, text);
	j->untyped = true;
	explicit_bzero(text, strlen(text));
	free(text);
}

static void
expand_tree(struct expansion *x, struct json *j, const char *path)
{
	if (j->type == JSON_STRING)
		expand_string(x, j, path);
	for (struct json *c = j->child; c != NULL; c = c->next) {
		char	*inner = path_of_member(path, c);

		expand_tree(x, c, inner);
		free(inner);
	}
}

void
environment_expand(struct json *tree, environment_fn *lookup, const char *file,
    struct strmap *empty, struct problems *p)
{
	struct expansion	x = { lookup, file, empty, p, NULL, 0 };

	expand_tree(&x, tree, "");
	free(x.name);
}
