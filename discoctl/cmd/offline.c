/*
 * agent, validate, version: what needs no running agent.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/early_signals.h"
#include "common/base/image.h"
#include "common/base/program.h"
#include "common/base/service_options.h"
#include "common/base/stamp.h"
#include "common/base/util.h"
#include "common/base/version.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"

/*
 * discod stands beside us in a build tree, in ../sbin of an installed one; a
 * link named consul may lead to us from anywhere.
 */
static char *
discod_path(void)
{
	static const char *const	 places[] = {
		"discod", "../sbin/discod"
	};
	char				 self[4096], *path;
	ssize_t				 n;
	size_t				 i;

	n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	if (n > 0) {
		self[n] = '\0';
		*strrchr(self, '/') = '\0';
		for (i = 0; i < NELEM(places); i++) {
			path = program_path(self, places[i]);
			if (access(path, X_OK) == 0)
				return path;
			free(path);
		}
	}
	return xstrdup("discod");
}

int
cmd_agent(struct ctl *c, int argc, char **argv)
{
	char	**args, *path = discod_path();
	int	  i, n = 0;

	/* As discod -f; called as consul, discod tells by its name. */
	args = xreallocarray(NULL, (size_t)argc + 3, sizeof(*args));
	args[n++] = xstrdup(c->prog);
	args[n++] = xstrdup(strcmp(c->prog, "consul") == 0 ? "agent" : "-f");
	for (i = 0; i < argc; i++)
		args[n++] = argv[i];
	args[n] = NULL;
	if (strcmp(c->prog, "consul") != 0) {
		free(args[0]);
		args[0] = xstrdup("discod");
	}
	early_signals_hold();
	execvp(path, args);
	fprintf(stderr, "%s: cannot run %s: %s\n", c->prog, path,
	    strerror(errno));
	return 1;
}

/* Runs discod; its standard output is dropped, its error text returned. */
static int
run_check(char **args, char **err)
{
	struct wbuf	 b;
	char		 buf[4096], *path;
	ssize_t		 n;
	pid_t		 pid;
	int		 fds[2], fd, status;

	if (pipe(fds) == -1)
		return -1;
	fflush(NULL);
	if ((pid = fork()) == -1) {
		close(fds[0]);
		close(fds[1]);
		return -1;
	}
	if (pid == 0) {
		close(fds[0]);
		if ((fd = open("/dev/null", O_WRONLY)) == -1 ||
		    dup2(fd, STDOUT_FILENO) == -1 ||
		    dup2(fds[1], STDERR_FILENO) == -1)
			_exit(127);
		unsetenv(IMAGE_VARIABLE);	/* only the named files count */
		path = discod_path();
		execvp(path, args);
		fprintf(stderr, "cannot run %s: %s\n", path, strerror(errno));
		_exit(127);
	}
	close(fds[1]);
	wb_init(&b, 1u << 20);
	while ((n = read(fds[0], buf, sizeof(buf))) > 0)
		wb_bytes(&b, buf, (size_t)n);
	close(fds[0]);
	*err = wb_detach_str(&b);
	while (waitpid(pid, &status, 0) == -1)
		if (errno != EINTR)
			return -1;
	return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : 1;
}

/* Returns true if the system service reads this file or directory. */
static bool
is_of_service(const char *path)
{
	static const char *const places[] = {
		SERVICE_CONFIG_FILE, SERVICE_CONFIG_DIR
	};
	char	*real = realpath(path, NULL), *place;
	size_t	 len;
	bool	 found = false;

	for (size_t i = 0; real != NULL && i < NELEM(places); i++) {
		if ((place = realpath(places[i], NULL)) == NULL)
			continue;
		len = strlen(place);
		found |= strncmp(real, place, len) == 0 &&
		    (real[len] == '\0' || real[len] == '/');
		free(place);
	}
	free(real);
	return found;
}

static void
add_option(struct strs *args, const char *name, const char *value)
{
	strs_add(args, name);
	strs_add(args, value);
}

static void
add_service_options(struct strs *args)
{
	char		*options = service_options_read(), *word;
	const char	*rest = options != NULL ? options :
			    SERVICE_OPTIONS_DEFAULT;

	strs_add(args, "-service");
	while ((word = service_options_word(&rest,
	    service_has_systemd())) != NULL) {
		strs_add(args, word);
		free(word);
	}
	free(options);
}

/* Runs discod with the arguments, prints its verdict and returns the status. */
static int
validate_with(struct strs *args, bool quiet)
{
	const char	*text;
	char		*err = NULL;
	int		 rc;

	*(char **)VEC_ADD(args) = NULL;
	rc = run_check(args->item, &err);
	text = rc == -1 ? strerror(errno) : str_or(err, "");
	if (rc != 0) {
		if (strncmp(text, "discod: ", 8) == 0)
			text += 8;
		fprintf(stderr, "Config validation failed: %s%s", text,
		    rc == -1 ? "\n" : "");
	} else if (!quiet) {
		fputs(text, stderr);		/* the warnings */
		printf("Configuration is valid!\n");
	}
	free(err);
	return rc != 0;
}

int
cmd_validate(struct ctl *c, int argc, char **argv)
{
	bool			 quiet = false, environment = false;
	bool			 service = false;
	const char		*format = NULL;
	const struct opt	 opts[] = {
		{ "config-env", OPT_FLAG, &environment, NULL,
		  "Replace ${NAME} in the files with that environment variable.",
		  NULL },
		{ "config-format", OPT_STR, &format, "<string>",
		  "Parse all files as json or as hcl, whatever their names.",
		  NULL },
		{ "quiet", OPT_FLAG, &quiet, NULL,
		  "Print nothing if the configuration is valid.", NULL },
		{ "service", OPT_FLAG, &service, NULL,
		  "Add the files and options of the system service. This is "
		  "implied by a path in " SERVICE_CONFIG_DIR ".", NULL },
		{ 0 }
	};
	struct stat		 st;
	struct strs		 args = { 0 };
	int			 i, rc;

	if ((i = options_names(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (i == argc && !service) {
		fprintf(stderr, "Must specify at least one config file or "
		    "directory\n");
		return 1;
	}
	for (int k = i; k < argc; k++)
		service |= is_of_service(argv[k]);
	/* The agent's name decides some of its defaults and warnings. */
	if (!service && strcmp(c->prog, "consul") == 0)
		add_option(&args, "consul", "agent");
	else
		strs_add(&args, "discod");
	strs_add(&args, "-validate");
	if (environment)
		strs_add(&args, "-config-env");
	if (format != NULL)
		add_option(&args, "-config-format", format);
	for (; i < argc; i++)
		add_option(&args, stat(argv[i], &st) == 0 &&
		    S_ISDIR(st.st_mode) ? "-config-dir" : "-config-file",
		    argv[i]);
	if (service)
		add_service_options(&args);
	rc = validate_with(&args, quiet);
	strs_clear(&args);
	return rc;
}

static int
print_libraries(void)
{
	if (!program_is_static()) {
		fprintf(stderr, "This build uses the system's shared "
		    "libraries; its package manager lists their versions\n");
		return 1;
	}
	fputs(program_libraries(), stdout);
	return 0;
}

int
cmd_version(struct ctl *c, int argc, char **argv)
{
	bool			 libraries = false;
	const struct opt	 opts[] = {
		{ "libraries", OPT_FLAG, &libraries, NULL,
		  "List the libraries in the static file, with their versions.",
		  NULL },
		{ 0 }
	};
	int			 rc;

	/* As -v it is no command, and has no options. */
	if (c->cmd != NULL && options_first(c, opts, argc, argv, &rc) == -1)
		return rc;
	if (libraries)
		return print_libraries();
	if (json_wanted(c)) {
		printf("{\n   \"Version\": \"%s\",\n   \"Revision\": \"\",\n"
		    "   \"Prerelease\": \"\",\n   \"RPC\": {\n"
		    "      \"Default\": 2,\n      \"Min\": 2,\n"
		    "      \"Max\": 3\n   }\n}\n", stamp_version());
		return 0;
	}
	if (strcmp(c->prog, "consul") == 0)
		printf("Consul v%s\n", stamp_version());
	if (strcmp(c->prog, "consul") != 0 || stamp_is_set())
		printf("disco v%s (compatible with Consul %s)\n",
		    DISCO_VERSION, stamp_version());
	printf("Protocol 2 spoken by default, understands 2 to 3 (agent will "
	    "automatically use protocol >2 when speaking to compatible "
	    "agents)\n\n");
	return 0;
}
