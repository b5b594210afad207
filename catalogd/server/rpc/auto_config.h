/*
 * Authorization of the clients that request their configuration by auto_config.
 */
#ifndef CATALOGD_SERVER_RPC_AUTO_CONFIG_H
#define CATALOGD_SERVER_RPC_AUTO_CONFIG_H

struct conf_catalog;

/*
 * Validates auto_config.authorization.  Returns NULL if it is valid or absent,
 * and otherwise a message that the caller frees.
 */
char *server_auto_config_fault(const struct conf_catalog *);
/* Sets the polled condition if it accepts the JWTs of other applications. */
void server_auto_config_report(const struct conf_catalog *);

#endif
