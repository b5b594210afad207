/*
 * Where discod logs, and the beginnings of the messages from which "discoctl
 * doctor" learns why an agent is not running.
 */
#ifndef COMMON_PRIVSEP_AGENT_LOG_H
#define COMMON_PRIVSEP_AGENT_LOG_H

#define DEFAULT_LOG_DIR		"/var/log/disco"

#define LOG_STARTING		"disco "	/* "starting" or "is up" follows */
#define LOG_START_FAILED	"cannot start: "
#define LOG_STOPPING		"stopping"
#define LOG_STOPPED		"stopped, exit status "

/* The beginning of the names of Consul's modules. */
#define LOG_CONSUL_MODULE	"agent"

/*
 * Logs a short line of Consul's that scripts wait for, as that module.  discod
 * drops such lines unless it runs under the name consul.
 */
void agent_log_as_consul(const char *module, const char *text);

#endif
