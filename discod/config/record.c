/*
 * The format of the configuration's record; see record.h.
 */
#include <sys/stat.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "discod/config/config_int.h"
#include "discod/config/data_dir.h"
#include "discod/config/record.h"

/* A new field needs no new version, because readers ignore unknown ones. */
#define RECORD_VERSION	1

SCHEMA_DEFINE(recorded_setting, RECORDED_SETTING)
SCHEMA_DEFINE(denial, DENIAL)
SCHEMA_DEFINE(config_record, CONFIG_RECORD)

struct config_record *
record_new(void)
{
	struct config_record *r = xcalloc(1, sizeof(*r));

	r->version = RECORD_VERSION;
	r->denial = xcalloc(1, sizeof(*r->denial));
	return r;
}

void
record_free(struct config_record *r)
{
	if (r != NULL)
		schema_clear(&config_record_schema, r);
	free(r);
}

char *
record_text(const struct config_record *r)
{
	struct jw	*jw = jw_new(true);
	const char	*json;
	char		*text = NULL;
	size_t		 len;

	schema_json_encode(&config_record_schema, r, jw);
	json = jw_text(jw, &len);
	if (len < RECORD_MAX)
		xasprintf(&text, "%s\n", json);
	jw_free(jw);
	return text;
}

const char *
record_decode(const char *text, size_t len, struct config_record *r)
{
	char		 err[128];
	struct json	*tree = json_parse(text, len, err, sizeof(err));
	bool		 valid = tree != NULL && schema_json_decode(
			    &config_record_schema, tree, 0, r, err, sizeof(err),
			    NULL) == 0;

	json_free(tree);
	if (!valid || r->version == 0)
		return "it is damaged";
	return r->version > RECORD_VERSION ? "a later version wrote it" : NULL;
}

static bool
has_dir(const char *data_dir, enum proc proc)
{
	char	*path;
	bool	 found;

	xasprintf(&path, "%s/%s", data_dir, dirs_name(proc));
	found = access(path, F_OK) == 0;
	free(path);
	return found;
}

/*
 * Every start of disco creates the directory of dnsd, and nothing else does.
 * That of catalogd is no evidence, because disco-move fills it.
 */
static enum last_agent
unrecorded_agent(const char *data_dir)
{
	if (has_dir(data_dir, PROC_DNSD))
		return LAST_EARLIER_DISCO;
	return has_dir(data_dir, PROC_GOSSIPD) ? LAST_CONSUL : LAST_NONE;
}

void
record_load(const char *data_dir, struct last_run *last, struct strs *warnings)
{
	const char	*why = NULL;
	char		*path, *text;
	size_t		 len;

	*last = (struct last_run){ .agent = LAST_NONE };
	if (data_dir == NULL)
		return;
	xasprintf(&path, "%s/" RECORD_FILE, data_dir);
	if ((text = file_read(path, RECORD_MAX, &len)) != NULL) {
		if ((why = record_decode(text, len, &last->record)) == NULL)
			last->agent = LAST_RECORDED;
	} else if (errno == ENOENT || errno == ENOTDIR)
		last->agent = unrecorded_agent(data_dir);
	else if (access(data_dir, X_OK) == 0)
		why = strerror(errno);
	if (why != NULL) {
		warning(warnings, path, "cannot use the record of the last "
		    "configuration: %s; the files are read as on a new host",
		    why);
		schema_clear(&config_record_schema, &last->record);
	}
	free(text);
	free(path);
}

bool
record_lists(const struct strs *list, const char *path)
{
	struct stat	wanted, st;

	if (strs_has(list, path))
		return true;
	if (list->n == 0 || stat(path, &wanted) == -1)
		return false;
	for (size_t i = 0; i < list->n; i++)
		if (stat(list->item[i], &st) == 0 &&
		    st.st_dev == wanted.st_dev && st.st_ino == wanted.st_ino)
			return true;
	return false;
}
