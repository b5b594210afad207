/*
 * One run of a check, of whichever kind.
 */
#ifndef CHECKD_PROBE_H
#define CHECKD_PROBE_H

#include "common/model/check_kind.h"
#include "common/net/ev.h"
#include "common/privsep/ipc.h"
#include "common/types/msg.h"
#include "checkd/conn.h"
#include "checkd/outbox.h"

/*
 * status is NULL when there is no result (execd died); output is valid during
 * the call.  Once, never from within the start, not after a cancel; the probe
 * is gone when it comes.
 */
typedef void probe_fn(const char *status, const char *output, void *arg);

struct probe;
struct scripts;		/* all commands */

struct prober {
	struct net	 net;
	struct outbox	*outbox;
	struct scripts	*scripts;	/* run by execd */
	struct scripts	*docker;	/* run by dockd */
	char		*agent_name;	/* see conf_checkd; or NULL */
	uint64_t	 output_max;	/* for checks that name none */
};

/* The check must outlive the probe. */
struct probe *probe_start(struct prober *, const struct msg_check *,
    probe_fn *, void *arg);
void probe_cancel(struct probe *);
uint64_t probe_timeout_ms(const struct msg_check *);
/* The TLS options of a check, which borrow from both arguments. */
struct secure_options probe_tls(const struct prober *, const struct msg_check *,
    enum alpn);

/* ---- the kinds ---- */

struct probe_kind {
	/* NULL: it cannot be run now. */
	void	*(*start)(struct prober *, const struct msg_check *,
		    size_t output_max, probe_fn *, void *arg);
	void	 (*cancel)(void *);
};
#define PROBE_KIND(id, name, ...) extern const struct probe_kind name##_kind;
CHECK_KINDS(PROBE_KIND)

struct scripts *scripts_new(void);
void scripts_free(struct scripts *);
void scripts_link(struct scripts *, struct ipc *);
void scripts_exited(struct scripts *, const struct imsg *);

#endif
