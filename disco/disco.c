/*
 * The entry point of the static file, which holds every program.  The name that
 * it is called by selects one.  mk/static.mk renames each main() to NAME_main().
 */
#include <sys/prctl.h>

#include <nss.h>
#include <string.h>

#include "common/base/digest.h"
#include "common/base/log.h"
#include "common/base/path.h"
#include "common/base/program.h"
#include "common/base/util.h"

typedef int main_fn(int, char **);

main_fn	apid_main, catalogd_main, checkd_main, discocloud_main, discoctl_main,
	discod_main, dnsd_main, dockd_main, execd_main, gossipd_main,
	proxyd_main, rpcd_main;

/* mk/static.mk generates this list. */
extern const char disco_libraries[];

static const struct {
	const char	*name;
	main_fn		*main;
} programs[] = {
	{ "apid", apid_main },
	{ "catalogd", catalogd_main },
	{ "checkd", checkd_main },
	{ "discocloud", discocloud_main },
	{ "discod", discod_main },
	{ "dnsd", dnsd_main },
	{ "dockd", dockd_main },
	{ "execd", execd_main },
	{ "gossipd", gossipd_main },
	{ "proxyd", proxyd_main },
	{ "rpcd", rpcd_main }
};

static main_fn *
choose_program(const char *name, const char *command)
{
	size_t	i;

	/* discod behaves as Consul does if it is called like this. */
	if (strcmp(name, "consul") == 0 && strcmp(command, "agent") == 0)
		return discod_main;
	for (i = 0; i < NELEM(programs); i++)
		if (strcmp(name, programs[i].name) == 0)
			return programs[i].main;
	return discoctl_main;
}

/*
 * The host's nsswitch.conf and openssl.cnf can name modules, which were built
 * for other versions of the libraries.  "files" and "dns" are part of glibc.
 */
static void
ignore_host_modules(void)
{
	static const char *const databases[][2] = {
		{ "passwd", "files" },
		{ "group", "files" },
		{ "initgroups", "files" },
		{ "services", "files" },
		{ "protocols", "files" },
		{ "hosts", "files dns" }
	};
	size_t	i;

	for (i = 0; i < NELEM(databases); i++)
		if (__nss_configure_lookup(databases[i][0],
		    databases[i][1]) == -1)
			fatalx("cannot select the source of the %s database",
			    databases[i][0]);
	libcrypto_init();
}

int
main(int argc, char **argv)
{
	const char	*name;

	if (argc < 1)
		return 1;
	name = path_base(argv[0]);
	/* Further workers are started as dnsd.2 and so on. */
	if (strncmp(name, "dnsd.", strlen("dnsd.")) == 0)
		name = "dnsd";
	/* Otherwise ps would show "exe" for a daemon; see program_path(). */
	(void)prctl(PR_SET_NAME, name, 0, 0, 0);
	program_set_static(disco_libraries);
	ignore_host_modules();
	return choose_program(name, argc > 1 ? argv[1] : "")(argc, argv);
}
