/*
 * Whether files have changed since they were read: by what the file system says
 * of them, so that a file that was replaced counts, and a link that leads to
 * another one.
 */
#include <sys/stat.h>
#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discod/config/config_int.h"
#include "discod/config/image_mode.h"

#define FNV_BASIS 0xcbf29ce484222325

static void
add(uint64_t *stamp, const void *p, size_t n)
{
	const uint8_t *b = p;

	while (n-- > 0)
		*stamp = (*stamp ^ *b++) * 0x100000001b3;	/* FNV-1a */
}

/* One that is not there is told from one that is. */
static void
add_file(uint64_t *stamp, const char *path)
{
	struct stat st;

	add(stamp, path, strlen(path) + 1);
	if (stat(path, &st) == -1)
		return;
	add(stamp, &st.st_dev, sizeof(st.st_dev));
	add(stamp, &st.st_ino, sizeof(st.st_ino));
	add(stamp, &st.st_size, sizeof(st.st_size));
	add(stamp, &st.st_mtim, sizeof(st.st_mtim));
}

static int
visible(const struct dirent *d)
{
	return d->d_name[0] != '.';
}

static int
is_configuration(const struct dirent *d)
{
	const char *dot = strrchr(d->d_name, '.');

	return visible(d) && dot != NULL &&
	    (strcmp(dot, ".json") == 0 || strcmp(dot, ".hcl") == 0);
}

typedef int filter_fn(const struct dirent *);

/* A directory counts only by those of its entries that the filter selects. */
static void
add_path(uint64_t *stamp, const char *path, filter_fn *filter)
{
	struct dirent **list;
	char *file;
	int i, n;

	if ((n = scandir(path, &list, filter, alphasort)) == -1) {
		add_file(stamp, path);
		return;
	}
	for (i = 0; i < n; i++) {
		xasprintf(&file, "%s/%s", path, list[i]->d_name);
		add_file(stamp, file);
		free(file);
		free(list[i]);
	}
	free(list);
}

uint64_t
config_file_stamp(const char *path)
{
	uint64_t stamp = FNV_BASIS;

	add_file(&stamp, path);
	return stamp;
}

static uint64_t
sources_stamp(const struct config *c, filter_fn *filter)
{
	uint64_t stamp = FNV_BASIS;
	struct problems none = { 0 };
	struct flags f;
	size_t i;

	flags_parse(&f, c->argc, c->argv, "/", &none);
	if (f.service)
		service_sources(&f.sources);
	image_paths(&f.sources, "/");
	for (i = 0; i < f.sources.n; i++)
		add_path(&stamp, f.sources.item[i], filter);
	flags_clear(&f);
	strs_clear(&none.line);
	return stamp;
}

uint64_t
config_files_stamp(const struct config *c)
{
	return sources_stamp(c, is_configuration);
}

uint64_t
config_stamp(const struct config *c)
{
	static const enum key keys[] = {
		KEY_CA_FILE, KEY_CA_PATH, KEY_CERT_FILE, KEY_KEY_FILE,
		KEY_RPC_CA_FILE, KEY_RPC_CA_PATH, KEY_RPC_CERT, KEY_RPC_KEY,
		KEY_HTTPS_CA_FILE, KEY_HTTPS_CA_PATH, KEY_HTTPS_CERT,
		KEY_HTTPS_KEY
	};
	uint64_t stamp = sources_stamp(c, visible);
	size_t i;

	for (i = 0; i < NELEM(keys); i++)
		if (v_str(c->values, keys[i]) != NULL)
			add_path(&stamp, v_str(c->values, keys[i]), visible);
	for (i = 0; i < KEY_MAX; i++)
		if (c->values->v[i].file != NULL)
			add_path(&stamp, c->values->v[i].file, visible);
	return stamp;
}
