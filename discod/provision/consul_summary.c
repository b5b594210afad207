/*
 * Runs "catalogd -examine".  See consul_summary.h.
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
#include "discod/provision/consul_summary.h"

static _Noreturn void
run_catalogd(const struct provision *p, int out)
{
	const char	*name = proc_name(PROC_CATALOGD);
	const char	*user = p->as_root ? proc_user(PROC_CATALOGD) : NULL;

	if (dup2(out, STDOUT_FILENO) != -1) {
		(void)fd_close_range(STDERR_FILENO + 1, ~0U, false);
		execl(program_path(p->bin_dir, name), name,
		    TAKEOVER_EXAMINE_ARG, p->cfg->data_dir, user, (char *)NULL);
	}
	_exit(126);
}

void
consul_summarize(const struct provision *p, struct consul_summary *summary)
{
	char	*output = NULL;
	size_t	 len = 0;
	pid_t	 pid;
	int	 fds[2];

	memset(summary, 0, sizeof(*summary));
	if (pipe2(fds, O_CLOEXEC) == -1) {
		str_set(&summary->error, strerror(errno));
		return;
	}
	if ((pid = fork()) == 0)
		run_catalogd(p, fds[1]);
	close(fds[1]);
	output = fd_read(fds[0], ERRAND_MAX, &len);
	close(fds[0]);
	while (pid != -1 && waitpid(pid, NULL, 0) == -1 && errno == EINTR)
		;
	if (output == NULL || schema_decode_all(&consul_summary_schema, output,
	    len, summary, NULL) == -1)
		str_set(&summary->error,
		    "the helper process catalogd exited without a result");
	if (output != NULL)
		explicit_bzero(output, len);
	free(output);
}
