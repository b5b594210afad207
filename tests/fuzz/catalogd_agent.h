/*
 * An agent without surroundings, as fuzzers of what reaches it have it.
 */
#ifndef TESTS_FUZZ_CATALOGD_AGENT_H
#define TESTS_FUZZ_CATALOGD_AGENT_H

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent.h"
#include "catalogd/agent/registry/lifecycle.h"

static void no_check(const struct msg_check *m, void *a) { (void)m; (void)a; }
static void no_id(const char *id, void *a) { (void)id; (void)a; }
static void nothing(void *a) { (void)a; }

static void
no_state(const char *id, const char *status, const char *output, int64_t ttl,
    void *a)
{
	(void)id;
	(void)status;
	(void)output;
	(void)ttl;
	(void)a;
}

static void
no_log(bool warning, const char *owner, const char *text, void *a)
{
	(void)warning;
	(void)owner;
	(void)text;
	(void)a;
}

static inline struct agent *
agent_make(void)
{
	static const struct agent_ops	 ops = {
		.check_set = no_check, .check_remove = no_id,
		.drop_service = no_id, .drop_check = no_id,
		.save_state = no_state, .drop_state = no_id,
		.changed = nothing, .log = no_log
	};
	struct conf_catalog		 cat = { .script_checks_http = true };
	struct conf_agent		 conf = { .node_name = NULL };
	struct agent			*a = agent_new(&ops, NULL, 1);

	str_set(&conf.node_name, "node1");
	agent_configure(a, &conf, &cat);
	schema_clear(&conf_agent_schema, &conf);
	return a;
}

#endif
