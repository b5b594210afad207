/*
 * The entries of join lists that need a program: "exec=" and cloud queries.
 *
 * A query can hold secrets, so only execd gets it.  gossipd gets a name such as
 * "provider=aws (retry_join entry 1)", and asks execd to run that.  In execd's
 * list of commands, the name is followed by the input of discocloud(8): the
 * query, and the variables of our environment that the provider uses.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/join/cloud_query.h"
#include "common/join/join_exec.h"
#include "discod/config/config_int.h"

static const enum key keys[] = {
	KEY_START_JOIN, KEY_RETRY_JOIN, KEY_START_JOIN_WAN, KEY_RETRY_JOIN_WAN
};

bool
join_is_list(enum key key)
{
	size_t	i;

	for (i = 0; i < NELEM(keys); i++)
		if (keys[i] == key)
			return true;
	return false;
}

static char *
query_name(const struct cloud_query *q, enum key key, size_t index)
{
	char	*name;

	xasprintf(&name, "provider=%s (%s entry %zu)",
	    strmap_get(&q->values, "provider"), config_keys[key].path,
	    index + 1);
	return name;
}

void
join_add_query(const struct build *b, enum key key, size_t index,
    struct strs *out)
{
	struct cloud_query	 q;
	char			*error, *name;

	error = cloud_query_parse(b->v->v[key].list.item[index], &q);
	if (error == NULL) {
		name = query_name(&q, key, index);
		strs_add(out, name);
		free(name);
	}
	free(error);
	cloud_query_clear(&q);
}

/* Gives execd a query.  Returns NULL, or an error that the caller frees. */
static char *
allow_query(const struct build *b, enum key key, size_t index)
{
	const char		*entry = b->v->v[key].list.item[index];
	struct exec_command	*cmd;
	struct cloud_query	 q;
	char *const		*var;
	char			*error, *name;
	size_t			 i;

	error = cloud_query_parse(entry, &q);
	for (i = 0; i < q.warnings.n; i++)
		warning(&b->c->warnings, v_where(b->v, key), "%s: %s",
		    config_keys[key].path, q.warnings.item[i]);
	if (error == NULL) {
		cmd = VEC_ADD(&b->c->exec.commands);
		name = query_name(&q, key, index);
		strs_add(&cmd->args, name);
		free(name);
		strs_add(&cmd->args, entry);
		for (var = b->env->variables; var != NULL && *var != NULL; var++)
			if (cloud_uses_variable(q.provider, *var))
				strs_add(&cmd->args, *var);
	}
	cloud_query_clear(&q);
	return error;
}

static void
check_list(const struct build *b, enum key key)
{
	const struct strs	*list = &b->v->v[key].list;
	const char		*where = v_where(b->v, key);
	const char		*path = config_keys[key].path;
	struct exec_command	*cmd;
	struct strs		 errors = { 0 };
	char			*error;
	size_t			 i, fatal = 0;

	for (i = 0; i < list->n; i++) {
		if (cloud_is_query(list->item[i]) &&
		    (error = allow_query(b, key, i)) != NULL) {
			/* Only an entry with provider= can stop the start. */
			fatal += strstr(list->item[i], CLOUD_QUERY_KEY) != NULL;
			strs_add(&errors, error);
			free(error);
		}
		if (!join_is_exec(list->item[i]))
			continue;
		cmd = VEC_ADD(&b->c->exec.commands);
		if (join_exec_args(list->item[i], &cmd->args) == -1)
			problem(b->p, where, "%s: \"%s\" has no program name, "
			    "or an unclosed quote", path, list->item[i]);
	}
	if (list->n == 0 && b->v->v[key].skipped > 0)
		warning(&b->c->warnings, where, "%s has only empty addresses, "
		    "and is ignored", path);
	for (i = 0; i < errors.n; i++)
		if (fatal == list->n + b->v->v[key].skipped)
			problem(b->p, where, "%s: %s", path, errors.item[i]);
		else
			warning(&b->c->warnings, where, "%s: %s; this entry is "
			    "ignored", path, errors.item[i]);
	strs_clear(&errors);
}

void
joins_check(const struct build *b)
{
	size_t	i;

	for (i = 0; i < NELEM(keys); i++)
		check_list(b, keys[i]);
}
