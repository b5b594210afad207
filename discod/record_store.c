/*
 * The storing of the configuration's record; see record_store.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "discod/config/record.h"
#include "discod/record_store.h"

#define FAILURE		"cannot write %s/" RECORD_FILE ": %s; until a reload " \
			"writes it, a file that becomes empty can open the agent"
#define FINISH_MS	1000

static char *
record_path(const struct parent *p)
{
	char *path;

	xasprintf(&path, "%s/" RECORD_FILE, p->cfg.data_dir);
	return path;
}

void
record_store_start(struct parent *p)
{
	char	*path, *text, *stored, *failure;

	if (p->cfg.data_dir == NULL)
		return;
	path = record_path(p);
	text = record_text(p->cfg.record);
	stored = file_read(path, RECORD_MAX, NULL);
	errno = EFBIG;
	if (text != NULL && (str_equal(text, stored) ||
	    file_write_atomic(path, text, strlen(text), RECORD_MODE) == 0))
		str_set(&p->record_text, text);
	else {
		/* The log is not open yet. */
		xasprintf(&failure, FAILURE, p->cfg.data_dir, strerror(errno));
		strs_add(&p->cfg.warnings, failure);
		free(failure);
	}
	free(stored);
	free(text);
	free(path);
}

static void
on_written(void *arg, int error)
{
	struct parent *p = arg;

	if (error == 0)
		return;
	log_warnx(FAILURE, p->cfg.data_dir, writer_strerror(error));
	str_set(&p->record_text, NULL);
}

static int
queue_write(struct parent *p, const char *text)
{
	char	*path = record_path(p);
	int	 error;

	if (p->record_writer == NULL)
		p->record_writer = writer_new(p->ev, RECORD_MAX);
	str_set(&p->record_text, text);
	error = writer_change(p->record_writer, &(struct writer_file){
	    WRITER_REPLACE, path, text, strlen(text), RECORD_MODE }, on_written,
	    p);
	free(path);
	return error;
}

void
record_store_update(struct parent *p)
{
	char *text;

	if (p->cfg.data_dir == NULL)
		return;
	if ((text = record_text(p->cfg.record)) == NULL)
		on_written(p, EFBIG);
	else if (!str_equal(text, p->record_text))
		on_written(p, queue_write(p, text));
	free(text);
}

void
record_store_finish(struct parent *p)
{
	/* A stalled disk must not keep the agent from stopping. */
	if (p->record_writer != NULL && writer_wait(p->record_writer, FINISH_MS))
		writer_free(p->record_writer);
	p->record_writer = NULL;
	str_set(&p->record_text, NULL);
}
