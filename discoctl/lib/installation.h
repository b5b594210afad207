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

/* Declares the command's name, "discoctl" or "consul", and borrows its argv. */
void installation_init(const char *command, char *const *argv);

/*
 * Returns NULL if disco's own service runs, or unless there is exactly one such
 * agent whose socket the caller may open.  The result is borrowed.
 */
const struct consul_agent *installation_agent(void);
/* Invalidates that result.  An agent's run directory changes at each start. */
void installation_expire(void);

/*
 * Returns the path of the only agent's socket, if that still listens but root
 * finds no such file.  Otherwise it returns NULL.  The caller frees the path.
 */
char *installation_lost_socket(void);

/* Returns true if this host's agent runs, or would run, as "consul agent". */
bool installation_is_consul(void);

/*
 * Returns one of our own texts with this host's names in it.  The caller frees
 * it.  Translate a text before you put anything of the user's into it.
 */
char *installation_advice(const char *text);
/* The same for a format.  The result is valid until the next call. */
const char *installation_format(const char *fmt)
    __attribute__((format_arg(1), returns_nonnull));

/*
 * Translates a finished message, such as an agent's error, which may have the
 * user's names in it.  The result is valid until the next call.
 */
const char *installation_message(const char *text);
/* Replaces an allocated message, which may be NULL, in the same way. */
void installation_translate(char **text);

#endif
