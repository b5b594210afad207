/*
 * Runs "catalogd -examine" and "catalogd -outline".  See consul_summary.h.
 */
#include <sys/wait.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/program.h"
#include "common/base/util.h"
#include "common/privsep/helper.h"
#include "discod/config/data_dir.h"
#include "discod/provision/consul_summary.h"

static _Noreturn void
exec_catalogd(const struct provision *p, const char *mode, const char *dir,
    const char *user, int out)
{
	const char	*name = proc_name(PROC_CATALOGD);

	if (dup2(out, STDOUT_FILENO) != -1) {
		(void)fd_close_range(STDERR_FILENO + 1, ~0U, false);
		execl(program_path(p->bin_dir, name), name, mode, dir,
		    p->as_root ? user : NULL, (char *)NULL);
	}
	_exit(126);
}

/* Returns the output, which the caller frees, or NULL. */
static char *
run_catalogd(const struct provision *p, const char *mode, const char *dir,
    const char *user, size_t *len)
{
	char	*output;
	pid_t	 pid;
	int	 fds[2];

	if (pipe2(fds, O_CLOEXEC) == -1)
		return NULL;
	if ((pid = fork()) == 0)
		exec_catalogd(p, mode, dir, user, fds[1]);
	close(fds[1]);
	output = fd_read(fds[0], ERRAND_MAX, len);
	close(fds[0]);
	while (pid != -1 && waitpid(pid, NULL, 0) == -1 && errno == EINTR)
		;
	return output;
}

void
consul_summarize(const struct provision *p, struct consul_summary *summary)
{
	size_t	 len = 0;
	char	*output = run_catalogd(p, TAKEOVER_EXAMINE_ARG,
		    p->cfg->data_dir, proc_user(PROC_CATALOGD), &len);

	memset(summary, 0, sizeof(*summary));
	if (output == NULL || schema_decode_all(&consul_summary_schema, output,
	    len, summary, NULL) == -1)
		str_set(&summary->error,
		    "the helper process catalogd exited without a result");
	if (output != NULL)
		explicit_bzero(output, len);
	free(output);
}

int
log_outline_read(const struct provision *p, const char *user,
    struct log_outline *outline)
{
	struct rbuf	 r;
	size_t		 len = 0;
	char		*dir, *output;

	xasprintf(&dir, "%s/%s", p->cfg->data_dir, dirs_name(PROC_CATALOGD));
	output = run_catalogd(p, LOG_OUTLINE_ARG, dir, user, &len);
	free(dir);
	if (output == NULL)
		return -1;
	rb_init(&r, output, len);
	outline->conf_index = rb_u64(&r);
	outline->votes_alone = rb_u8(&r) != 0;
	free(output);
	return rb_done(&r) ? 0 : -1;
}
