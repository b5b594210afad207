/*
 * The record of the configuration: what the data directory remembers of the
 * last start or reload.  With it, a damaged file does not open the agent.  It has
 * no secret.  See docs/internals/storage.md.
 */
#ifndef DISCOD_CONFIG_RECORD_H
#define DISCOD_CONFIG_RECORD_H

#include "common/schema/schema.h"

#define RECORD_FILE	"config-record.json"
#define RECORD_MODE	0644	/* Any user's "validate" must agree with a start. */
#define RECORD_MAX	(4u << 20)

/* What one file gave to one key.  Only a list has no value or several. */
#define RECORDED_SETTING(F, T)						\
	F(T, STR, , file, "file", 0, NULL)				\
	F(T, STR, , key, "key", 0, NULL)				\
	F(T, STRS, , values, "values", S_EMPTY, NULL)
SCHEMA_DECLARE(recorded_setting, RECORDED_SETTING)

/* What has closed a server; see denial.h. */
#define DENIAL(F, T)							\
	F(T, BOOL, , by_keys, "by_keys", 0, NULL)			\
	F(T, BOOL, , by_phase, "by_phase", 0, NULL)			\
	F(T, STRMAP, , companions, "companions", S_OMIT, NULL)
SCHEMA_DECLARE(denial, DENIAL)

#define CONFIG_RECORD(F, T)						\
	F(T, UINT, , version, "version", 0, NULL)			\
	/* These are in the order in which they were read. */		\
	F(T, LIST, recorded_setting, settings, "settings", S_EMPTY, NULL) \
	F(T, STR, , default_policy, "default_policy", 0, NULL)		\
	F(T, PTR, denial, denial, "denial", 0, NULL) /* NULL from 1.2 */ \
	/* Version 1.2 wrote these: the files that it skipped, and */	\
	/* those in which it used only the last "acl" block. */		\
	F(T, STRS, , skipped, "skipped", S_OMIT, NULL)			\
	F(T, STRS, , last_acl_only, "last_acl_only", S_OMIT, NULL)
SCHEMA_DECLARE(config_record, CONFIG_RECORD)

enum last_agent {
	LAST_NONE,		/* The host is new, or its record is unusable. */
	LAST_RECORDED,
	LAST_EARLIER_DISCO,	/* a version that kept no record */
	LAST_CONSUL
};

/* The record is empty unless the agent is LAST_RECORDED. */
struct last_run {
	enum last_agent		agent;
	struct config_record	record;
};

/* Returns an empty record, for record_free(). */
struct config_record *record_new(void);
void record_free(struct config_record *);
/* Returns the text of the file, which the caller frees, or NULL if too large. */
char *record_text(const struct config_record *);
/* Fills in a zeroed record.  Returns why the text is no record, or NULL. */
const char *record_decode(const char *text, size_t len, struct config_record *);

/*
 * Finds out what last ran in the data directory, which may be NULL.  An unusable
 * record adds a warning.  The caller clears the record in the result.
 */
void record_load(const char *data_dir, struct last_run *, struct strs *warnings);

/* Returns true if the list has this path, or another path of the same file. */
bool record_lists(const struct strs *, const char *path);

#endif
