/*
 * The list of commands.  checkd and catalogd name a command by its arguments;
 * what does not stand in the configuration is refused here, whoever asks.
 */

#include "execd/allow.h"

static bool
is_listed(const struct conf_exec *conf, const struct strs *args)
{
	size_t	 i;

	for (i = 0; i < conf->commands.n; i++)
		if (strs_equal(&conf->commands.item[i].args, args))
			return true;
	return false;
}

bool
exec_allowed(const struct conf_exec *conf, const struct strs *args)
{
	return args->n > 0 && *args->item[0] != '\0' &&
	    (conf->any || is_listed(conf, args));
}

bool
exec_configured(const struct conf_exec *conf, const struct msg_run *run)
{
	return run->from_file && is_listed(conf, &run->args);
}
