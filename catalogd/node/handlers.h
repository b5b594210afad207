/*
 * The handlers of catalogd's messages and callbacks that keep no state.
 */
#ifndef CATALOGD_HANDLERS_H
#define CATALOGD_HANDLERS_H

#include "catalogd/node/context.h"

/* catalogd_imsg.c: the links to the other daemons. */
void catalogd_link(struct child *, enum proc, struct ipc *, void *);
void catalogd_msg(struct child *, enum proc, struct ipc *, const struct imsg *,
    void *);
void catalogd_links_start(struct catalogd *);

/* defs.c: the configuration, and its services and checks. */
void catalogd_conf_item(struct child *, enum conf_kind, struct rbuf *, void *);
/*
 * These give the agent the definitions, and then clear them.  The first also
 * loads the stored registrations.
 */
void catalogd_defs_load(struct catalogd *);
void catalogd_defs_update(struct catalogd *, enum files_pass);
void catalogd_defs_clear(struct catalogd *);

/* carryover.c: the API's changes, for the next catalogd. */
void catalogd_carryover_save(struct catalogd *);
void catalogd_carryover_add(const struct override *, void *catalogd);
void catalogd_carryover_add_registrations(struct catalogd *);
/* Call it before the definitions are loaded. */
void catalogd_carryover_restore(struct catalogd *);

/* agent.c: the side effects of the local agent. */
void catalogd_log(bool warning, const char *owner, const char *text, void *arg);
extern const struct agent_ops catalogd_agent_ops;

/* members.c: members and events. */
void catalogd_on_members_begin(struct catalogd *);
void catalogd_on_member(struct catalogd *, const struct imsg *);
void catalogd_on_members_end(struct catalogd *, const struct imsg *);
void catalogd_on_event(struct catalogd *, const struct imsg *);
/* Retries the calls that failed while no server was reachable. */
void catalogd_server_up(struct catalogd *);
void catalogd_send_server_acls(struct catalogd *);
/* Uses change streams if the configuration and all servers allow it. */
void catalogd_review_streams(struct catalogd *);
void catalogd_force_leave(const char *node, void *);
bool catalogd_fire(const char *, const void *, size_t, void *);
/* Returns a node's status in gossip, for the views of degraded mode. */
enum member_status catalogd_member(const char *node, bool member,
    const char **address, void *);

/* history.c: the history log, and this node's reports. */
void catalogd_open_log(void *);
void catalogd_on_history_log(struct catalogd *, const struct imsg *);
/* Records an action of this node in the cluster's history. */
void catalogd_report(const struct history_report *, void *);
void catalogd_on_reloaded(struct catalogd *, const struct imsg *);

/* dial.c: connections that rpcd hands over. */
void catalogd_dial(uint32_t id, const char *address, void *);
void catalogd_dial_snapshot(uint32_t id, const char *address, void *);
channel_dial_fn catalogd_dial_stream;
void catalogd_on_dialed(struct catalogd *, const struct imsg *);
void catalogd_on_peer(struct catalogd *, const struct imsg *);

/* checks.c: messages to and from checkd. */
void catalogd_send_check(const struct msg_check *, void *);
void catalogd_remove_check(const char *id, void *);
void catalogd_send_checks(struct catalogd *);
void catalogd_on_result(struct catalogd *, const struct imsg *);
bool catalogd_ask_runs(const char *id, void *);
void catalogd_on_check_runs(struct catalogd *, const struct imsg *);
bool catalogd_fetch(uint32_t id, const struct msg_fetch *, void *);
void catalogd_on_fetched(struct catalogd *, const struct imsg *);

/* conditions.c: the problems that catalogd finds by looking. */
void catalogd_check_conditions(struct catalogd *);

/* externals.c: starts or ends the external checks, as configured. */
void catalogd_configure_externals(struct catalogd *);
void catalogd_shared_check(const char *id, void *catalogd);

/* shared.c: these implement the fields of struct agent_api_ops. */
void *catalogd_forward(const char *method, struct schema *, const void *body,
    uint64_t timeout_ms, call_fn *, void *fn_arg, void *catalogd);
bool catalogd_is_cut_off(void *catalogd);
bool catalogd_is_shared(const char *id, bool of_check, void *catalogd);
uint64_t catalogd_shared_ttl_ms(const char *id, void *catalogd);

#endif
