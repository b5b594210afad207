/*
 * Secrets in files and in systemd credentials.
 *
 * Every key with KF_SECRET in keys.def has two more sources: the file that
 * KEY_file names, and the credential "disco.KEY".  A credential counts only if
 * the configuration has neither the key nor its file.
 */
#include <sys/stat.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/charset.h"
#include "common/base/util.h"
#include "common/codec/lookalike.h"
#include "discod/config/config_int.h"
#include "discod/config/secrets.h"

#define SECRET_BYTES_MAX	65536	/* enough for a private key or a JWT */
#define BLANK			" \t\r\n"
#define FROM_CREDENTIAL		"$CREDENTIALS_DIRECTORY"
#define PEM_BEGIN		"-----BEGIN "

/* Returns a copy without carriage returns and surrounding white space. */
static char *
trim(const char *text)
{
	char	*copy = xstrdup(text), *to = copy;

	for (text += strspn(text, BLANK); *text != '\0'; text++)
		if (*text != '\r')
			*to++ = *text;
	while (to > copy && strchr(BLANK, to[-1]) != NULL)
		to--;
	explicit_bzero(to, strlen(to));
	return copy;
}

char *
secret_read(const char *path, const char **why)
{
	char		*text, *secret = NULL;
	size_t		 len;
	unsigned	 odd;

	if ((text = text_read(path, SECRET_BYTES_MAX, &len, &odd)) == NULL) {
		*why = text_strerror(errno);
		return NULL;
	}
	if (odd > 0)
		*why = "the file is not text; save it as UTF-8";
	else if (strspn(text, BLANK) == len)
		*why = "the file is empty";
	else
		secret = trim(text);
	explicit_bzero(text, len);
	free(text);
	return secret;
}

char *
secret_credential(const char *name)
{
	const char	*dir = getenv("CREDENTIALS_DIRECTORY");
	struct stat	 st;
	char		*path;

	if (str_empty(dir))
		return NULL;
	xasprintf(&path, "%s/disco.%s", dir, name);
	/* Any other error is reported when the file is read. */
	if (stat(path, &st) == 0 || errno != ENOENT)
		return path;
	free(path);
	return NULL;
}

/* Opening a FIFO would block a reload until a process writes to it. */
static char *
read_key(const char *path, const char **why)
{
	struct stat	 st;
	char		*secret;

	*why = "it is not a regular file";
	if ((stat(path, &st) == 0 && !S_ISREG(st.st_mode)) ||
	    (secret = secret_read(path, why)) == NULL)
		return NULL;
	if (strchr(secret, '\n') == NULL || strstr(secret, PEM_BEGIN) != NULL)
		return secret;
	*why = "the file has more than one line";
	explicit_bzero(secret, strlen(secret));
	free(secret);
	return NULL;
}

static void
load_key(struct value *v, enum key key, const char *path,
    struct strs *warnings, struct problems *p)
{
	const char	*why;

	free(v->str);
	if ((v->str = read_key(path, &why)) == NULL)
		problem(p, v->where, "%s: cannot read the secret from %s: %s",
		    config_keys[key].path, path, why);
	else if (lookalike_is_quoted(v->str))
		warning(warnings, v->where, "%s: the secret in %s is in quotes, "
		    "which count as a part of it; remove them",
		    config_keys[key].path, path);
}

/* The intro token's file is a key of its own, and is read for each request. */
static bool
is_configured(const struct values *vs, enum key key)
{
	return v_set(vs, key) || (key == KEY_AUTO_CONFIG_TOKEN &&
	    v_set(vs, KEY_AUTO_CONFIG_FILE));
}

void
secrets_load(struct values *vs, struct strs *warnings, struct problems *p)
{
	struct value	*v;
	char		*path;
	size_t		 i;

	for (i = 0; i < KEY_MAX; i++) {
		v = &vs->v[i];
		if (v->file != NULL)
			load_key(v, i, v->file, warnings, p);
		if (!(config_keys[i].flags & KF_SECRET) ||
		    is_configured(vs, i) ||
		    (path = secret_credential(config_keys[i].path)) == NULL)
			continue;
		v->set = true;
		str_set(&v->where, FROM_CREDENTIAL);
		load_key(v, i, path, warnings, p);
		free(path);
	}
}

void
secrets_reread(struct values *vs)
{
	const char	*why;
	char		*path, *secret;

	for (size_t i = 0; i < KEY_MAX; i++) {
		struct value *v = &vs->v[i];

		path = str_equal(v->where, FROM_CREDENTIAL) ?
		    secret_credential(config_keys[i].path) : xstrdup(v->file);
		if (path != NULL && (secret = read_key(path, &why)) != NULL) {
			free(v->str);
			v->str = secret;
		}
		free(path);
	}
}
