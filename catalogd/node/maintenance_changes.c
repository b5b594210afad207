/*
 * The file of this host's changes of maintenance; see maintenance_changes.h.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/node/maintenance_changes.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"

#define FILE_NAME	"maintenance-changes"
#define FILE_MAX	(4u << 20)
#define CHANGES_MAX	1024

/* The file has this as msgpack. */
#define CHANGES_FILE(F, T)						\
	F(T, STRMAP, , times, "Times", 0, NULL)
SCHEMA_DECLARE(changes_file, CHANGES_FILE)
SCHEMA_DEFINE(changes_file, CHANGES_FILE)

bool
maintenance_changes_open(struct maintenance_changes *m, const char *dir,
    struct writer *writer)
{
	struct changes_file	 file;
	const char		*why = NULL;
	char			*data;
	size_t			 len;

	*m = (struct maintenance_changes){ .writer = writer };
	if (dir == NULL)
		return false;
	xasprintf(&m->path, "%s/" FILE_NAME, dir);
	if ((data = file_read(m->path, FILE_MAX, &len)) == NULL &&
	    errno == ENOENT)
		return false;
	m->stored = true;
	if (data != NULL && schema_decode_all(&changes_file_schema,
	    (const uint8_t *)data, len, &file, &why) == 0)
		m->times = file.times;
	else
		log_warnx("cannot read " FILE_NAME ": %s; an earlier request "
		    "from another host may change a maintenance",
		    data == NULL ? strerror(errno) : why);
	free(data);
	return m->times.n > 0;
}

void
maintenance_changes_close(struct maintenance_changes *m)
{
	strmap_clear(&m->times);
	free(m->path);
}

static void
on_written(void *, int error)
{
	if (error != 0)
		log_warnx("cannot update " FILE_NAME ": %s",
		    writer_strerror(error));
}

static void
change_file(struct maintenance_changes *m, enum writer_op op,
    const struct wbuf *data)
{
	const struct writer_file file = { op, m->path, data->p, data->len, 0600 };

	on_written(NULL, writer_change(m->writer, &file, on_written, NULL));
	m->stored = op == WRITER_REPLACE;
}

void
maintenance_changes_add(struct maintenance_changes *m, const char *service_id,
    int64_t wall_ns)
{
	struct wbuf	data;
	char		text[24];

	if (m->times.n >= CHANGES_MAX && strmap_get(&m->times, service_id) == NULL)
		return;
	(void)snprintf(text, sizeof(text), "%lld", (long long)wall_ns);
	strmap_put(&m->times, service_id, text);
	if (m->path == NULL)
		return;
	wb_init(&data, 0);
	schema_encode(&changes_file_schema, &(struct changes_file){ m->times },
	    &data);
	change_file(m, WRITER_REPLACE, &data);
	wb_free(&data);
}

int64_t
maintenance_changes_time(const struct maintenance_changes *m,
    const char *service_id)
{
	return strtoll(str_or(strmap_get(&m->times, service_id), "0"), NULL, 10);
}

void
maintenance_changes_clear(struct maintenance_changes *m)
{
	strmap_clear(&m->times);
}

void
maintenance_changes_tidy(struct maintenance_changes *m)
{
	if (m->stored && m->times.n == 0)
		change_file(m, WRITER_REMOVE_LAZY, &(struct wbuf){ 0 });
}
