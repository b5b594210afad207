/*
 * The tables of auto_config, and of what a web token has to be.
 */
#include <stddef.h>

#include "common/types/auto_config.h"

SCHEMA_DEFINE(auto_config_request, AUTO_CONFIG_REQUEST)
SCHEMA_DEFINE(auto_config_tokens, AUTO_CONFIG_TOKENS)
SCHEMA_DEFINE(auto_config_acl, AUTO_CONFIG_ACL)
SCHEMA_DEFINE(auto_config_encryption, AUTO_CONFIG_ENCRYPTION)
SCHEMA_DEFINE(auto_config_gossip, AUTO_CONFIG_GOSSIP)
SCHEMA_DEFINE(auto_config_tls, AUTO_CONFIG_TLS)
SCHEMA_DEFINE(auto_config_settings, AUTO_CONFIG_SETTINGS)
SCHEMA_DEFINE(auto_config_answer, AUTO_CONFIG_ANSWER)
SCHEMA_DEFINE(jwt_config, JWT_CONFIG)
SCHEMA_DEFINE(auto_config_offer, AUTO_CONFIG_OFFER)
