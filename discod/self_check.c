/*
 * The conditions that discod finds by looking.  See self_check.h.
 */
#include <sys/stat.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "discod/config/cert_check.h"
#include "discod/config/sockaddr.h"
#include "discod/host.h"
#include "discod/self_check.h"

#define FULL_BYTES		1000000
#define NEARLY_FULL_BYTES	2000000000	/* and less than 5% */
#define CRASH_LOOP_MS		(4 * BACKOFF_FIRST_MS)

/* Sets a condition with the lines as its evidence, or clears it for none. */
static void
set_lines(enum condition_kind kind, const struct strs *lines)
{
	struct wbuf	 w;
	char		*text;
	size_t		 i;

	if (lines->n == 0) {
		condition_clear(kind, NULL);
		return;
	}
	wb_init(&w, 0);
	for (i = 0; i < lines->n; i++)
		wb_printf(&w, "%s%s.", i > 0 ? " " : "", lines->item[i]);
	text = wb_detach_str(&w);
	condition_set(kind, "", "%s", text);
	free(text);
}

/* An address that the host never had can be a NAT gateway's. */
static void
check_address(struct parent *p)
{
	struct iface_vec	 ifs = { 0 };
	const char		*ip = p->cfg.agent.advertise_addr;

	config_ifaces_read(&ifs);
	if (ifs.n > 0 && address_move_is_lost(&p->advertised, &ifs, ip))
		condition_set(CONDITION_ADDRESS_LOST, ip, "The interface %s "
		    "had this address, and no interface has it now.",
		    p->advertised.iface);
	else
		condition_clear(CONDITION_ADDRESS_LOST, NULL);
	config_ifaces_clear(&ifs);
}

/* ---- the configuration ---- */

static void
check_exposure(const struct config *cfg)
{
	struct iface_vec	ifs = { 0 };
	struct strs		public = { 0 }, api = { 0 };

	config_ifaces_read(&ifs);
	config_exposure(cfg, &ifs, &public, &api);
	set_lines(CONDITION_PUBLIC_WITHOUT_SECURITY, &public);
	set_lines(CONDITION_API_OPEN, &api);
	strs_clear(&public);
	strs_clear(&api);
	config_ifaces_clear(&ifs);
}

static void
check_template(const struct config *cfg)
{
	condition_clear(CONDITION_TEMPLATE_MISTAKE, NULL);
	for (size_t i = 0; i < cfg->mistakes.n; i++)
		condition_set(CONDITION_TEMPLATE_MISTAKE,
		    cfg->mistakes.item[i].key, "%s.", cfg->mistakes.item[i].val);
}

static void
check_secrets(const struct config *cfg)
{
	struct strs	files = { 0 };

	config_public_secrets(cfg, &files);
	for (size_t i = 0; i < files.n; i++)
		condition_set(CONDITION_SECRET_READABLE, files.item[i],
		    "The file's mode gives other users read permission.");
	strs_clear(&files);
}

/* Reads the files as a reload would, if they have changed since the last try. */
static void
check_files(struct parent *p)
{
	struct config	cfg;
	uint64_t	stamp = config_stamp(&p->cfg);
	char		error[CONDITION_EVIDENCE_MAX];

	if (stamp == p->tried_stamp)
		return;
	p->tried_stamp = stamp;
	str_set(&p->files_error, NULL);
	if (config_reload(&p->cfg, &cfg, error, sizeof(error)) == CONFIG_RUN)
		config_clear(&cfg);
	else
		str_set(&p->files_error, error);
}

/* The running addresses say nothing about a start with other ones. */
static void
add_address_errors(const struct parent *p, struct strs *errors)
{
	struct iface_vec	ifs = { 0 };
	struct config		fresh;

	if (!config_addresses_can_change(&p->cfg) ||
	    strs_has(&p->cfg.need_restart, "bind_addr") ||
	    strs_has(&p->cfg.need_restart, "advertise_addr"))
		return;
	config_ifaces_read(&ifs);
	if (ifs.n > 0) {
		(void)config_addresses_now(&p->cfg, &ifs, &fresh, errors);
		config_clear(&fresh);
	}
	config_ifaces_clear(&ifs);
}

static void
check_next_start(struct parent *p)
{
	struct strs	errors = { 0 };

	if (p->files_error != NULL)
		check_files(p);
	if (p->files_error != NULL)
		strs_add(&errors, p->files_error);
	else
		add_address_errors(p, &errors);
	if (errors.n > 0)
		condition_set(CONDITION_START_WOULD_FAIL, "", "%s",
		    errors.item[0]);
	else
		condition_clear(CONDITION_START_WOULD_FAIL, NULL);
	strs_clear(&errors);
}

/* A reload has read the files, and reports their errors itself. */
static void
note_files_read(struct parent *p)
{
	p->files_stamp = config_files_stamp(&p->cfg);
	p->tried_stamp = config_stamp(&p->cfg);
	str_set(&p->files_error, NULL);
}

void
self_check_configuration(struct parent *p)
{
	struct strs	lines = { 0 };
	size_t		i;

	condition_clear(CONDITION_RELOAD_FAILED, NULL);
	condition_clear(CONDITION_RELOAD_NEEDED, NULL);
	condition_clear(CONDITION_FILE_NOT_READ, NULL);
	for (i = 0; i < p->cfg.unread.n; i++)
		condition_set(CONDITION_FILE_NOT_READ, p->cfg.unread.item[i],
		    "The agent reads only files that end in .json or .hcl, "
		    "and no subdirectories.");
	condition_clear(CONDITION_RESTART_NEEDED, NULL);
	for (i = 0; i < p->cfg.need_restart.n; i++)
		condition_set(CONDITION_RESTART_NEEDED,
		    p->cfg.need_restart.item[i], "The last reload found a new "
		    "value, which only a restart applies.");
	check_template(&p->cfg);
	check_exposure(&p->cfg);
	check_address(p);
	note_files_read(p);
	p->cert_ends_s = config_expiring(&p->cfg, true, &lines);
	strs_clear(&lines);
	condition_clear(CONDITION_CERTIFICATE_EXPIRED, NULL);
	condition_clear(CONDITION_CERTIFICATE_EXPIRING, NULL);
}

void
self_check_reload_failed(struct parent *p, const char *error)
{
	condition_set(CONDITION_RELOAD_FAILED, "", "%s", error);
	/* Another reload of the same files would not help. */
	condition_clear(CONDITION_RELOAD_NEEDED, NULL);
	note_files_read(p);
}

static void
check_certificates(const struct parent *p)
{
	struct strs	lines = { 0 };
	int64_t		now_s = ev_wall_ns() / NS_PER_S;

	if (p->cert_ends_s > now_s + (int64_t)CERT_WARN_DAYS * 24 * 3600)
		return;
	(void)config_expiring(&p->cfg, true, &lines);
	set_lines(p->cert_ends_s < now_s ? CONDITION_CERTIFICATE_EXPIRED :
	    CONDITION_CERTIFICATE_EXPIRING, &lines);
	strs_clear(&lines);
}

/* ---- the host and the daemons ---- */

static void
check_disk(const char *dir)
{
	enum condition_kind	kind = CONDITION_DISK_NEARLY_FULL;
	struct statvfs		fs;
	uint64_t		size, avail;

	if (dir == NULL || !host_disk(dir, &fs) || fs.f_blocks == 0)
		return;
	size = (uint64_t)fs.f_blocks * fs.f_frsize;
	avail = (uint64_t)fs.f_bavail * fs.f_frsize;
	if (avail < NEARLY_FULL_BYTES && avail < size / 20)
		condition_set(avail < FULL_BYTES ? CONDITION_DISK_FULL : kind,
		    dir, "The file system of %s has %.1f MB of %.1f MB "
		    "available.", dir, (double)avail / 1e6, (double)size / 1e6);
	/* Some file systems have no fixed number of inodes, and report 0. */
	else if (fs.f_files > 0 && fs.f_favail <= fs.f_files / 100)
		condition_set(fs.f_favail == 0 ? CONDITION_DISK_FULL : kind,
		    dir, "The file system of %s has %llu of %llu inodes "
		    "available.", dir, (unsigned long long)fs.f_favail,
		    (unsigned long long)fs.f_files);
}

/* Sets the condition, and returns true, unless path still leads to held. */
static bool
check_lost(const struct parent *p, const char *path, const struct stat *held)
{
	struct stat	named;

	if (stat(path, &named) == -1) {
		if (errno != ENOENT && errno != ENOTDIR)
			return false;
		condition_set(CONDITION_DATA_DIR_LOST, p->cfg.data_dir,
		    "%s does not exist.", path);
		return true;
	}
	if (named.st_dev == held->st_dev && named.st_ino == held->st_ino)
		return false;
	condition_set(CONDITION_DATA_DIR_LOST, p->cfg.data_dir, "%s is not the "
	    "directory that the agent opened when it started.", path);
	return true;
}

/*
 * catalogd verifies its own files, but cannot see what happens to its root
 * directory.  A server stops acknowledging writes when it gets this condition.
 */
static void
check_data_dir(const struct parent *p)
{
	struct stat	 held;
	char		*catalog;

	if (p->data_fd == -1 || fstat(p->data_fd, &held) == -1 ||
	    check_lost(p, p->cfg.data_dir, &held) ||
	    !S_ISDIR(p->catalog_dir.st_mode))
		return;
	xasprintf(&catalog, "%s/catalog", p->cfg.data_dir);
	(void)check_lost(p, catalog, &p->catalog_dir);
	free(catalog);
}

static void
check_crash_loop(const struct kid *k)
{
	uint64_t	lived_ms = ev_hrtime() / NS_PER_MS - k->started_ms;

	if (k->backoff.next_ms >= CRASH_LOOP_MS && k->last_end != NULL &&
	    (k->state == KID_DOWN || lived_ms < BACKOFF_YOUNG_MS))
		condition_set(CONDITION_DAEMON_DOWN, k->name, "It has been "
		    "restarted %llu times. The last process ended with: %s.",
		    (unsigned long long)k->restarts, k->last_end);
}

void
self_check_poll(struct parent *p)
{
	size_t	i;

	check_data_dir(p);
	check_disk(p->cfg.data_dir);
	check_certificates(p);
	check_secrets(&p->cfg);
	check_next_start(p);
	for (i = 0; i < p->nkids; i++)
		check_crash_loop(&p->kids[i]);
}

void
self_check_on_request(struct parent *p)
{
	check_files(p);
	self_check_poll(p);
	check_address(p);
	if (p->cfg.auto_reload || config_files_stamp(&p->cfg) == p->files_stamp)
		condition_clear(CONDITION_RELOAD_NEEDED, NULL);
	else
		condition_set(CONDITION_RELOAD_NEEDED, "", "A configuration "
		    "file has been added, changed or removed since the agent "
		    "last read them.");
}

void
self_check_free(struct parent *p)
{
	address_move_clear(&p->advertised);
	free(p->files_error);
}
