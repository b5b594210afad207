/*
 * Reloads and refreshes of the configuration; see reload.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/call.h"
#include "discod/auto_reload.h"
#include "discod/children.h"
#include "discod/founding.h"
#include "discod/log_monitor.h"
#include "discod/logfile.h"
#include "discod/next_start.h"
#include "discod/phase_reload.h"
#include "discod/programs.h"
#include "discod/record_store.h"
#include "discod/reload.h"
#include "discod/renew.h"
#include "discod/sd_notify.h"
#include "discod/self_check.h"
#include "discod/socket_acl.h"
#include "discod/takeover/standby.h"

/* Logs the warnings, except those in the list of known ones. */
static void
log_warnings(const struct config *cfg, const struct strs *known)
{
	for (size_t i = 0; i < cfg->warnings.n; i++)
		if (known == NULL || !strs_has(known, cfg->warnings.item[i]))
			log_warnx("configuration: %s", cfg->warnings.item[i]);
}

void
suite_log_warnings(const struct config *cfg)
{
	log_warnings(cfg, NULL);
}

/* The first line without what stands in quotes: that may be a secret of the
 * file, and others read the history.  The caller frees it. */
static char *
first_reason(const char *err)
{
	struct wbuf	 w;
	bool		 quoted = false;

	wb_init(&w, 0);
	for (; *err != '\0' && *err != '\n'; err++) {
		if (*err == '"') {
			wb_str(&w, quoted ? "...\"" : "\"");
			quoted = !quoted;
		} else if (!quoted)
			wb_u8(&w, (uint8_t)*err);
	}
	return wb_detach_str(&w);
}

static void
discod_tell_reloaded(struct parent *p, const char *refused)
{
	struct ipc		*l = p->kids[PROC_CATALOGD].ipc;
	char			*why = NULL;
	struct history_report	 m = { .by = p->reload_by,
				     .refused = refused != NULL };

	if (refused != NULL)
		m.why = why = first_reason(refused);
	if (l != NULL)
		ipc_send_schema(l, IMSG_RELOADED, 0, &history_report_schema,
		    &m);
	free(why);
	str_set(&p->reload_by, NULL);
}

static void
notify_reloading(struct parent *p)
{
	char	text[96];

	(void)snprintf(text, sizeof(text), "RELOADING=1\nMONOTONIC_USEC=%llu",
	    (unsigned long long)(ev_hrtime() / 1000));
	notify(p->notify_path, text);
}

/* A line for each thing that is wrong. */
static void
log_refusal(const char *err)
{
	size_t	n;

	for (; *err != '\0'; err += n + (err[n] == '\n')) {
		n = strcspn(err, "\n");
		log_errorx("reload: %.*s", (int)n, err);
	}
	log_errorx(
	    "reload: failed; the previous configuration stays in effect");
}

/*
 * Replaces the running configuration, and sends it to the daemons.  catalogd
 * ends the API's changes only if the number of reloads has risen.
 */
static void
adopt(struct parent *p, struct config *cfg, bool requested)
{
	bool	steps;

	phase_reload_prepare(p, cfg, requested);
	/* This tag has the phase, and a key that conflicts with it. */
	steps = !str_equal(cfg->agent.secure, p->cfg.agent.secure);
	log_warnings(cfg, requested ? NULL : &p->cfg.warnings);
	cfg->catalog.reloads = p->cfg.catalog.reloads + requested;
	config_clear(&p->cfg);
	p->cfg = *cfg;
	record_store_update(p);
	standby_configure(p);
	founding_configure(p);
	log_set_level(monitor_level(p));
	suite_watch_expiry(p);
	self_check_configuration(p);
	admins_admit(&p->cfg);
	kids_send_conf(p);
	/* gossipd reads its keys and tags only at its start. */
	if (steps)
		kid_renew(p, PROC_GOSSIPD);
	sink_history(p);
	kids_start(p);
}

/* A key that the operator has changed back is reported again next time. */
static void
forget_reverted(struct parent *p)
{
	struct strs	pending = { 0 };

	for (size_t i = 0; i < p->cfg.stricter.n; i++)
		if (strs_has(&p->stricter_reported, p->cfg.stricter.item[i]))
			strs_add(&pending, p->cfg.stricter.item[i]);
	strs_clear(&p->stricter_reported);
	p->stricter_reported = pending;
}

static void
note_files_read(struct parent *p, bool requested)
{
	forget_reverted(p);
	next_start_loaded(p, requested, NULL);
	auto_reload_update(p->auto_reload);
}

int
suite_refresh(struct parent *p)
{
	struct config	cfg;
	char		err[4096];

	if (p->phase != SUITE_RUNNING)
		return -1;
	if (config_refresh(&p->cfg, &cfg, err, sizeof(err)) != CONFIG_RUN) {
		log_errorx("cannot apply the new certificates or addresses: "
		    "%.*s", (int)strcspn(err, "\n"), err);
		return -1;
	}
	adopt(p, &cfg, false);
	log_info("sent the current certificates and addresses to all daemons");
	return 0;
}

int
suite_refresh_for_move(struct parent *p)
{
	struct config	cfg;
	char		err[4096];

	if (!config_can_reread(&p->cfg))
		return suite_refresh(p);
	if (config_reload(&p->cfg, &cfg, err, sizeof(err)) != CONFIG_RUN) {
		log_warnx("moving with the previous configuration, because its "
		    "files do not load: %.*s", (int)strcspn(err, "\n"), err);
		return suite_refresh(p);
	}
	adopt(p, &cfg, false);
	note_files_read(p, false);
	return 0;
}

int
suite_reload(struct parent *p, bool requested, char *err, size_t errlen)
{
	struct config		cfg;

	if (p->phase != SUITE_RUNNING) {
		(void)snprintf(err, errlen,
		    "cannot reload while the agent is %s",
		    p->phase == SUITE_STARTING ? "starting" : "stopping");
		log_warnx("reload: %s", err);
		str_set(&p->reload_by, NULL);
		return -1;
	}
	notify_reloading(p);
	memset(&cfg, 0, sizeof(cfg));
	if (config_reload(&p->cfg, &cfg, err, errlen) != CONFIG_RUN) {
		log_refusal(err);
		next_start_loaded(p, requested, err);
		discod_tell_reloaded(p, err);
		notify(p->notify_path,
		    "READY=1\nSTATUS=reload failed, see the log");
		return -1;
	}
	adopt(p, &cfg, true);
	note_files_read(p, requested);
	discod_tell_reloaded(p, NULL);
	log_info("reload: sent the new configuration to all daemons");
	notify(p->notify_path, "READY=1\nSTATUS=all daemons ready");
	return 0;
}

/* Adds the stricter keys of which no caller has learnt yet. */
static void
take_unreported(struct parent *p, struct strs *keys)
{
	for (size_t i = 0; i < p->cfg.stricter.n; i++) {
		const char *key = p->cfg.stricter.item[i];

		if (strs_has(&p->stricter_reported, key))
			continue;
		strs_add(keys, key);
		strs_add(&p->stricter_reported, key);
	}
}

/* Once, with its outcome for each call. */
static void
reload_for(struct parent *p, struct ipc *l, const uint32_t *id, size_t n)
{
	char			err[1024];
	int			rc = suite_reload(p, true, err, sizeof(err));
	struct reload_result	result = { .need_restart = p->cfg.need_restart };
	size_t			i;

	if (rc == 0 && n > 0 && l != NULL)
		take_unreported(p, &result.stricter);
	for (i = 0; i < n && l != NULL; i++)
		if (rc == -1)
			call_error(l, id[i], "%s", err);
		else
			call_answer_schema(l, id[i], &reload_result_schema,
			    &result);
	strs_clear(&result.stricter);
}

void
reload_for_call(struct parent *p, struct ipc *l, uint32_t id, const char *by)
{
	str_set(&p->reload_by, by);
	if (p->phase == SUITE_STARTING &&
	    p->nreload_calls < NELEM(p->reload_call)) {
		p->reload_call[p->nreload_calls++] = id;
		p->reload_due = true;
		return;
	}
	reload_for(p, l, &id, 1);
}

void
reload_if_due(struct parent *p)
{
	size_t	n = p->nreload_calls;

	if (!p->reload_due)
		return;
	p->reload_due = false;
	p->nreload_calls = 0;
	reload_for(p, p->kids[PROC_APID].ipc, p->reload_call, n);
}

static bool
on_files_changed(void *arg)
{
	struct parent	*p = arg;
	char		 err[4096];

	if (p->phase != SUITE_RUNNING)
		return false;
	log_info("configuration files changed; reloading");
	(void)suite_reload(p, false, err, sizeof(err));
	return true;
}

void
reload_init(struct parent *p)
{
	next_start_loaded(p, false, NULL);
	phase_reload_prepare(p, &p->cfg, true);
	p->auto_reload = auto_reload_new(p->ev, &p->cfg, on_files_changed, p);
}
