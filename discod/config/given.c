/*
 * The operator's input, as a running agent remembers it; see given.h.
 */
#include <sys/stat.h>

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/util.h"
#include "common/pki/pem.h"
#include "discod/config/cert_check.h"
#include "discod/config/given.h"
#include "discod/config/record.h"

static void
copy_defs(struct defs *to, const struct defs *from)
{
	for (size_t i = 0; i < from->services.n; i++)
		schema_copy(&service_def_schema, VEC_ADD(&to->services),
		    &from->services.item[i]);
	for (size_t i = 0; i < from->checks.n; i++)
		schema_copy(&check_def_schema, VEC_ADD(&to->checks),
		    &from->checks.item[i]);
	strs_copy(&to->service_at, &from->service_at);
	strs_copy(&to->check_at, &from->check_at);
	strmap_copy(&to->repeated, &from->repeated);
}

struct given *
given_new(const struct config *c, const struct defs *d,
    const struct iface_vec *ifaces)
{
	struct given *g = xcalloc(1, sizeof(*g));

	values_copy(&g->values, c->values);
	copy_defs(&g->defs, d);
	ifaces_copy(&g->ifaces, ifaces);
	return g;
}

void
given_restore(const struct config *running, struct config *c, struct defs *d)
{
	values_copy(c->values, &running->given->values);
	copy_defs(d, &running->given->defs);
	strs_copy(&c->unread, &running->unread);
	strs_copy(&c->skipped, &running->skipped);
	strs_copy(&c->with_secrets, &running->with_secrets);
	strmap_copy(&c->lost, &running->lost);
	c->record = xcalloc(1, sizeof(*c->record));
	schema_copy(&config_record_schema, c->record, running->record);
}

static void
pem_clear(struct given_pem *pem)
{
	if (pem->text != NULL)
		explicit_bzero(pem->text, strlen(pem->text));
	free(pem->text);
	free(pem->path);
	*pem = (struct given_pem){ 0 };
}

void
given_free(struct given *g)
{
	if (g == NULL)
		return;
	values_clear(&g->values);
	defs_clear(&g->defs);
	ifaces_clear(&g->ifaces);
	for (size_t i = 0; i < KEY_MAX; i++)
		pem_clear(&g->pem[i]);
	free(g);
}

/* ---- certificates ---- */

static bool
is_ca_path(enum key key)
{
	return key == KEY_CA_PATH || key == KEY_RPC_CA_PATH ||
	    key == KEY_HTTPS_CA_PATH || key == KEY_GRPC_CA_PATH;
}

static bool
is_ca(enum key key)
{
	return is_ca_path(key) || key == KEY_CA_FILE ||
	    key == KEY_RPC_CA_FILE || key == KEY_HTTPS_CA_FILE ||
	    key == KEY_GRPC_CA_FILE;
}

static bool
is_current(const struct given_pem *pem)
{
	const int64_t now_s = (int64_t)time(NULL);

	return pem->begins_s <= now_s && now_s <= pem->ends_s;
}

static char *
read_text(enum key key, const char *path, char *why, size_t size)
{
	return is_ca_path(key) ? pem_read_dir(path, why, size) :
	    pem_read(path, why, size);
}

/*
 * Returns true, and sets the text and its dates, if the file has a new text
 * that may replace the one in use.  The agent's own files always may.
 */
static bool
read_replacement(struct given_pem *pem, const struct given_pem *used,
    enum key key)
{
	struct stat	st;
	char		why[PATH_MAX + 128];

	/* Opening a FIFO would block until a process writes to it. */
	if (stat(used->path, &st) == 0 && !S_ISFIFO(st.st_mode))
		pem->text = read_text(key, used->path, why, sizeof(why));
	if (pem->text != NULL && strcmp(pem->text, used->text) != 0) {
		certs_dates(pem->text, is_ca(key), &pem->begins_s, &pem->ends_s);
		if (used->own || is_current(pem))
			return true;
	}
	pem_clear(pem);
	return false;
}

static bool
is_in_secure_dir(const char *data_dir, const char *path)
{
	char		*dir = config_secure_path(data_dir, "");
	const size_t	 len = strlen(dir);
	const bool	 inside = strncmp(path, dir, len) == 0 &&
			    path[len] == '/';

	free(dir);
	return inside;
}

/* Returns the text that a refresh starts from, or NULL. */
static const struct given_pem *
find_used(const struct config_env *env, enum key key, const char *path)
{
	const struct given_pem *used;

	if (!(env->reuse & REUSE_FILES))
		return NULL;
	used = &env->running->given->pem[key];
	return str_equal(used->path, path) ? used : NULL;
}

char *
given_read_pem(const struct config_env *env, enum key key, const char *path,
    char *why, size_t size)
{
	const struct given_pem	*used = find_used(env, key, path);
	struct given_pem	*pem;

	if (env->given == NULL)
		return read_text(key, path, why, size);
	pem = &env->given->pem[key];
	if (str_equal(pem->path, path))
		return xstrdup(pem->text);
	if (used == NULL) {
		if ((pem->text = read_text(key, path, why, size)) == NULL)
			return NULL;
		certs_dates(pem->text, is_ca(key), &pem->begins_s, &pem->ends_s);
	} else if (((env->reuse & REUSE_CREDENTIALS) && !used->own) ||
	    !read_replacement(pem, used, key)) {
		*pem = *used;
		pem->text = xstrdup(used->text);
	}
	pem->path = xstrdup(path);
	pem->own = env->secured_dir != NULL &&
	    is_in_secure_dir(env->secured_dir, path);
	return xstrdup(pem->text);
}

static bool
has_lapsed(const struct given_pem *pem)
{
	return pem->text != NULL && !pem->own && !is_current(pem);
}

bool
config_has_lapsed(const struct config *c)
{
	for (size_t i = 0; i < KEY_MAX; i++)
		if (has_lapsed(&c->given->pem[i]))
			return true;
	return false;
}

bool
config_has_replacement(const struct config *c)
{
	struct given_pem	next = { 0 };
	bool			found = false;

	for (enum key i = 0; i < KEY_MAX && !found; i++)
		found = has_lapsed(&c->given->pem[i]) &&
		    read_replacement(&next, &c->given->pem[i], i);
	pem_clear(&next);
	return found;
}
