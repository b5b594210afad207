/*
 * Entry points of the "acl" commands, "login" and "logout".
 * See struct command for the calling convention.
 */
#ifndef DISCOCTL_ACL_CMD_H
#define DISCOCTL_ACL_CMD_H

#include "discoctl/lib/ctl.h"

int cmd_acl_bootstrap(struct ctl *, int, char **);
int cmd_acl_delete(struct ctl *, int, char **);
int cmd_acl_enable_dns(struct ctl *, int, char **);
int cmd_acl_explain(struct ctl *, int, char **);
int cmd_acl_list(struct ctl *, int, char **);
int cmd_acl_read(struct ctl *, int, char **);
int cmd_acl_service_token(struct ctl *, int, char **);
int cmd_login(struct ctl *, int, char **);
int cmd_logout(struct ctl *, int, char **);
int cmd_method_create(struct ctl *, int, char **);
int cmd_method_update(struct ctl *, int, char **);
int cmd_policy_create(struct ctl *, int, char **);
int cmd_policy_update(struct ctl *, int, char **);
int cmd_role_create(struct ctl *, int, char **);
int cmd_role_update(struct ctl *, int, char **);
int cmd_rule_create(struct ctl *, int, char **);
int cmd_rule_update(struct ctl *, int, char **);
int cmd_set_agent_token(struct ctl *, int, char **);
int cmd_template_list(struct ctl *, int, char **);
int cmd_template_preview(struct ctl *, int, char **);
int cmd_template_read(struct ctl *, int, char **);
int cmd_token_clone(struct ctl *, int, char **);
int cmd_token_create(struct ctl *, int, char **);
int cmd_token_update(struct ctl *, int, char **);
int cmd_translate_rules(struct ctl *, int, char **);

/*
 * Lets the token with this accessor ID look up, and sets *changed unless it
 * already could.  Returns an exit status.
 */
int acl_enable_dns(struct ctl *, const char *id, bool *changed);
/*
 * Returns the secret of the service's token, which it creates if necessary.  The
 * caller frees it.  Returns NULL after printing an error.
 */
char *acl_service_token(struct ctl *, const char *service);

#endif
