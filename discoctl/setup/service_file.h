/*
 * The configuration file of an installed service, which services install and
 * services uninstall change.  A function prints an error if it returns false.
 */
#ifndef DISCOCTL_SETUP_SERVICE_FILE_H
#define DISCOCTL_SETUP_SERVICE_FILE_H

#include "discoctl/lib/local_agent.h"

#define CONFIG_DIR	"/etc/disco"
#define CONFIG_FILE_MAX	(16 << 20)	/* the agent's limit */
#define NAME_RULE	"must consist of letters, digits, '-', '_' and '.'"

#define CONFIG_DIR_OPTION(variable)					\
	{ "config-dir", OPT_STR, variable, "<directory>",		\
	  "The agent's configuration directory. Default: that of the "	\
	  "running \"consul agent\", or " CONFIG_DIR ".", NULL }

/* It starts zeroed. */
struct service_file {
	struct local_agent	*agent;
	char			*path;
	char			*previous;	/* the file's text, or NULL */
	struct json		*tree;		/* that text parsed, or NULL */
	char			*mesh_path;	/* file with connect.proxyd */
	char			*node;	/* the node's name */
	bool			 mesh_created;
};

/* Returns the directory of the files.  dir is the user's choice, or NULL. */
const char *service_file_dir(const struct local_agent *, const char *dir);

/* Returns true if a name or an ID follows NAME_RULE.  It prints nothing. */
bool service_file_is_name(const char *);

/* Reads the file of an ID, which need not exist.  dir may be NULL. */
bool service_file_open(struct service_file *, struct local_agent *,
    const char *dir, const char *id);

/*
 * Writes the file, or deletes it if text is NULL.  If mesh is true, or if the
 * file has turned on proxyd until now, a separate file turns it on.
 */
bool service_file_replace(struct service_file *, const char *text, bool mesh);

bool service_file_reload(const struct service_file *);

/* Puts the files back, and reloads the agent. */
void service_file_roll_back(struct service_file *);

/* Reads this node from the leader's catalog.  It prints no error. */
bool service_file_read_catalog(const struct service_file *, struct answer *);

void service_file_close(struct service_file *);

#endif
