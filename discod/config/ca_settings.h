/*
 * The first configuration of the mesh's CA, from connect.ca_provider and
 * connect.ca_config.
 */
#ifndef DISCOD_CONFIG_CA_SETTINGS_H
#define DISCOD_CONFIG_CA_SETTINGS_H

#include "discod/config/config_int.h"

/* Keeps the value if it is one of Vault's settings, which have no keys. */
void ca_settings_collect(struct values *, const char *path,
    const struct json *);
/* Returns true if disco has the configured provider. */
bool ca_settings_supported(const struct values *);
/* Fills in catalog.ca.  A fault in Vault's settings is only a warning. */
void ca_settings_build(const struct values *, const struct config_env *,
    struct config *);
/* Reads Vault's files again.  One that cannot be read keeps its contents. */
void ca_settings_reread(struct config *);
/* Warns if the path spells a key of ca_config as the API does. */
void ca_settings_check_name(const char *path, const char *where,
    struct strs *warnings);

#endif
