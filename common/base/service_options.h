/*
 * The options that the host's service manager gives to discod.  systemd and the
 * init script both take them from DISCO_OPTS in /etc/default/disco.
 */
#ifndef COMMON_BASE_SERVICE_OPTIONS_H
#define COMMON_BASE_SERVICE_OPTIONS_H

#include <stdbool.h>

#define SERVICE_CONFIG_FILE	"/etc/disco.json"
#define SERVICE_CONFIG_DIR	"/etc/disco"
#define SERVICE_OPTIONS_FILE	"/etc/default/disco"
#define SERVICE_OPTIONS_NAME	"DISCO_OPTS"
#define SERVICE_OPTIONS_DEFAULT	"-data-dir /var/lib/disco"

/* Returns true if systemd runs this host.  Otherwise a shell reads the file. */
bool service_has_systemd(void);

/*
 * Returns the last value that the text of the file assigns, which the caller
 * frees.  Returns NULL if there is none, or if only a shell can evaluate it.
 */
char *service_options_parse(const char *text, bool systemd);
/* The same for this host's file. */
char *service_options_read(void);

/*
 * Removes the first word from *rest, as the service manager splits the value,
 * and returns it.  The caller frees it.  Returns NULL at the end.
 */
char *service_options_word(const char **rest, bool systemd);

#endif
