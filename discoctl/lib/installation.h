/*
 * How the agent on this host is installed: the command's name, the unit, the
 * configuration directory and the socket.
 *
 * disco's own package has fixed names.  An agent that runs as "consul agent"
 * has whatever the site chose, so this module looks for it in /proc.  The
 * kernel says who listens on a socket, and the socket of an unknown user counts
 * only if that user also holds the default HTTP port.
 */
#ifndef DISCOCTL_LIB_INSTALLATION_H
#define DISCOCTL_LIB_INSTALLATION_H

#include <sys/types.h>

#include <stdbool.h>

#define API_SOCKET	"disco.sock"
#define INIT_SCRIPT	"/etc/init.d/disco"

/* An agent that runs as "consul agent". */
struct consul_agent {
	char	*run_dir;
	char	*address;	/* of its socket, with "unix://" */
	char	*config_dir;	/* its last -config-dir, resolved; or NULL */
	char	*unit;		/* its systemd unit, or NULL */
	uid_t	 user;
	/*
	 * It belongs to root, to the caller, to the user consul, or to a unit
	 * with "consul" in its name.  No other user can pose as such an agent.
	 */
	bool	 trusted;
};

/* Declares the name of the command: "discoctl" or "consul". */
void installation_init(const char *command);

/*
 * Returns NULL if disco's own service runs, or unless there is exactly one such
 * agent whose socket the caller may open.  The result is borrowed.
 */
const struct consul_agent *installation_agent(void);

/* Returns true if this host's agent runs, or would run, as "consul agent". */
bool installation_is_consul(void);

/* Returns the text with this host's names in it.  The caller frees it. */
char *installation_advice(const char *text);
/* Replaces an allocated text, which may be NULL, in the same way. */
void installation_translate(char **text);

/* Like printf(), for a text with advice.  Standard error needs no such call. */
void installation_printf(const char *fmt, ...)
    __attribute__((format(printf, 1, 2)));

#endif
