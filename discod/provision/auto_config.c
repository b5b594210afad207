/*
 * A client that has auto_config gets its configuration from the servers, by
 * rpcd as an errand; dnsd looks up their names.  Here are the web token's file
 * and the one in which the answer is kept.
 *
 *	no answer is kept: ask before anything runs, again and again until a
 *	    server gives one, or denies it
 *	half of the certificate's life is over: another for it
 *	it has ended, since no server was there: all of it for the web token
 *
 * After either of the last two the suite is reloaded.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/privsep/helper.h"
#include "common/codec/json.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "discod/config/config_int.h"
#include "discod/config/secrets.h"
#include "discod/provision/auto_config.h"
#include "discod/provision/helper_run.h"

#define BLANK		" \t\r\n"
#define GRACE_S		5	/* before the caller is notified of the wait */
#define PAUSE_MAX_S	30	/* between two rounds of the servers */

/* ---- what is asked ---- */

/* Read each time, for a provider may have put a new one there. */
static char *
read_token(const struct values *v, char **token)
{
	const char	*path = v_str(v, KEY_AUTO_CONFIG_FILE);
	const char	*reason;
	char		*why = NULL;

	*token = xstrdup(v_str(v, KEY_AUTO_CONFIG_TOKEN));
	if (*token != NULL)
		return NULL;
	if (path == NULL)
		return xstrdup("auto_config.intro_token is not set; restore the "
		    "file that had it");
	if ((*token = secret_read(path, &reason)) != NULL)
		(*token)[strcspn(*token, BLANK)] = '\0';
	else
		xasprintf(&why,
		    "auto_config.intro_token_file: cannot read %s: %s", path,
		    reason);
	return why;
}

/* The addresses of the servers, which may be given by name. */
static char *
find_servers(const struct provision *p, struct strs *found)
{
	const struct strs	*s =
	    &p->cfg->values->v[KEY_AUTO_CONFIG_SERVERS].list;
	struct errand		 e = { 0 };
	struct sockaddr_storage	 a;
	uint16_t		 port = (uint16_t)v_num(p->cfg->values,
				    KEY_PORT_SERVER);
	char			 host[256], *text, *why = NULL;
	bool			 names = false;
	size_t			 i;
	int			 own;

	for (i = 0; i < s->n; i++) {
		names = names || addr_parse(s->item[i], port, &a) == -1;
		if (hostport_split(s->item[i], host, sizeof(host), &own) == -1)
			continue;
		xasprintf(&text, strchr(host, ':') != NULL ? "[%s]:%d" :
		    "%s:%d", host, own == -1 ? port : own);
		strs_add(&e.state.servers, text);
		free(text);
	}
	if (names)
		why = errand_run(p, PROC_DNSD, &e);
	*found = e.state.servers;
	memset(&e.state.servers, 0, sizeof(e.state.servers));
	schema_clear(&errand_schema, &e);
	return why;
}

/* As Consul, which leaves out what is no address. */
static void
copy_addresses(struct strs *to, const struct strs *from)
{
	struct sockaddr_storage	a;
	size_t			i;

	for (i = 0; i < from->n; i++)
		if (addr_parse(from->item[i], 0, &a) == 0)
			strs_add(to, from->item[i]);
		else
			log_warnx("auto_config.ip_sans: ignoring '%s', which "
			    "is not an IP address", from->item[i]);
}

static char *
fill_task(const struct provision *p, bool all, struct auto_config_task *t)
{
	const struct values	*v = p->cfg->values;
	char			*why;

	if ((why = find_servers(p, &t->servers)) != NULL ||
	    (all && (why = read_token(v, &t->jwt)) != NULL))
		return why;
	t->datacenter = xstrdup(p->cfg->agent.datacenter);
	t->domain = xstrdup(p->cfg->agent.domain);
	t->token = xstrdup(str_or(v_str(v, KEY_TOKEN_AGENT),
	    v_str(v, KEY_TOKEN_DEFAULT)));
	strs_copy(&t->dns, &v->v[KEY_AUTO_CONFIG_DNS].list);
	copy_addresses(&t->ip, &v->v[KEY_AUTO_CONFIG_IP].list);
	schema_copy(&conf_tls_schema, &t->tls, &p->cfg->rpc.tls);
	schema_copy(&kept_config_schema, &t->kept, &p->cfg->kept);
	return NULL;
}

/* ---- the errand ---- */

static char *
keep(const struct provision *p, const struct kept_config *k)
{
	char		*path = config_kept_path(p->cfg->data_dir), *why = NULL;
	struct jw	*jw = jw_new(true);
	struct wbuf	 w;

	wb_init(&w, 0);
	schema_json_encode(&kept_config_schema, k, jw);
	(void)jw_take(jw, &w);		/* it has no limit */
	jw_free(jw);
	if (path_make(p->cfg->data_dir, 0755) == -1 ||
	    file_write_atomic(path, w.p, w.len, 0600) == -1)
		xasprintf(&why, "%s: %s", path, strerror(errno));
	explicit_bzero(w.p, w.len);	/* the key */
	wb_free(&w);
	free(path);
	return why;
}

static char *
send_task(const struct provision *p, struct auto_config_task *t)
{
	struct errand	 e = { .node = xstrdup(p->cfg->agent.node_name),
			    .from = xstrdup(p->cfg->agent.bind_addr) };
	struct wbuf	 w;
	char		*why;

	wb_init(&w, 0);
	schema_encode(&auto_config_task_schema, t, &w);
	bytes_set(&e.auto_config, w.p, w.len);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	schema_clear(&auto_config_task_schema, t);
	why = errand_run(p, PROC_RPCD, &e);
	if (schema_decode_all(&auto_config_task_schema, e.auto_config.p,
	    e.auto_config.n, t, NULL) == -1 && why == NULL)
		why = xstrdup("rpcd returned no valid response");
	schema_clear(&errand_schema, &e);
	return why;
}

/*
 * all: for the web token; else a certificate.  NULL: it is kept.  Else why not,
 * and whether a server has denied it.
 */
static char *
get(const struct provision *p, bool all, bool *denied)
{
	struct auto_config_task	 t = { 0 };
	char			*why = fill_task(p, all, &t);

	if (why == NULL)
		why = send_task(p, &t);
	*denied = why != NULL && t.refused;
	if (why == NULL)
		why = keep(p, &t.kept);
	schema_clear(&auto_config_task_schema, &t);
	return why;
}

char *
auto_config_ask(const struct provision *p, void (*waiting)(void *), void *arg)
{
	const uint64_t	 began_ns = ev_hrtime();
	char		*why, *last = NULL;
	unsigned	 pause_s = 1;
	bool		 denied;

	while ((why = get(p, true, &denied)) != NULL) {
		if (denied)
			break;
		if (last == NULL || strcmp(last, why) != 0)
			fprintf(stderr, "discod: auto_config: %s; retrying "
			    "until a server responds\n", why);
		free(last);
		last = why;
		if ((ev_hrtime() - began_ns) / NS_PER_S >= GRACE_S)
			waiting(arg);
		sleep(pause_s);
		pause_s = pause_s * 2 < PAUSE_MAX_S ? pause_s * 2 : PAUSE_MAX_S;
	}
	free(last);
	return why;
}

/* ---- renewing ---- */

int
auto_config_renew(const struct provision *p, bool all)
{
	bool	 denied;
	char	*why = get(p, all, &denied);

	if (why != NULL)
		log_warnx("auto_config: cannot renew the certificate: %s", why);
	return why == NULL ? 0 : 1;
}
