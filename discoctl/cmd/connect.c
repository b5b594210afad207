/*
 * connect ca get-config, set-config: the configuration of Connect's CA.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/codec/json.h"
#include "common/base/charset.h"
#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"

#define CONFIG_PATH	"/v1/connect/ca/configuration"
#define FILE_MAX	(1u << 20)

/* With a tab for each step, as the command of Consul prints it. */
static void
print_tabs(const char *text)
{
	size_t	 n;

	for (; *text != '\0'; text += n) {
		for (; strncmp(text, "    ", 4) == 0; text += 4)
			putchar('\t');
		n = strcspn(text, "\n");
		n += text[n] == '\n';
		fwrite(text, 1, n, stdout);
	}
	putchar('\n');
}

static void
print_config(const struct json *config)
{
	static const char *const	 keys[] = {
		"Provider", "Config", "State", "CreateIndex", "ModifyIndex"
	};
	struct jw			*jw = jw_new(true);
	const struct json		*v;
	size_t				 i, len;

	jw_obj(jw);
	for (i = 0; i < NELEM(keys); i++) {
		jw_key(jw, keys[i]);
		if ((v = json_get(config, keys[i])) != NULL)
			jw_tree(jw, v);
		else
			jw_null(jw);
	}
	jw_end_obj(jw);
	print_tabs(jw_text(jw, &len));
	jw_free(jw);
}

int
cmd_ca_get(struct ctl *c, int argc, char **argv)
{
	struct answer	 ans;
	int		 rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request_target(c, "GET", CONFIG_PATH, NULL,
	    "querying CA configuration", &ans) == -1)
		return 1;
	if (ans.json != NULL)
		print_config(ans.json);
	answer_free(&ans);
	return 0;
}

/* Returns the object's text with ForceWithoutCrossSigning set. */
static char *
forced(const struct json *config)
{
	static const char	 key[] = "ForceWithoutCrossSigning";
	struct jw		*jw = jw_new(false);
	char			*text;

	jw_obj(jw);
	for (const struct json *j = config->child; j != NULL; j = j->next)
		if (strcasecmp(j->key, key) != 0) {
			jw_key(jw, j->key);
			jw_tree(jw, j);
		}
	jw_key(jw, key);
	jw_bool(jw, true);
	jw_end_obj(jw);
	text = xstrdup(jw_text(jw, NULL));
	jw_free(jw);
	return text;
}

/* The text of a file that holds JSON; NULL: said why not. */
static char *
read_config(const char *file, bool force)
{
	struct json	*tree;
	char		*text, err[512];
	unsigned	 odd;
	size_t		 len;

	if ((text = text_read(file, FILE_MAX, &len, &odd)) == NULL) {
		fprintf(stderr, "Error reading config file: %s: %s\n", file,
		    text_strerror(errno));
		return NULL;
	}
	if ((tree = json_parse(text, len, err, sizeof(err))) != NULL) {
		if (force && tree->type == JSON_OBJECT) {
			explicit_bzero(text, len);
			free(text);
			text = forced(tree);
		}
		json_free(tree);
		return text;
	}
	fprintf(stderr, "Error parsing config file: %s\n", err);
	free(text);
	return NULL;
}

int
cmd_ca_set(struct ctl *c, int argc, char **argv)
{
	const char	*file = NULL;
	bool		 force = false;
	const struct opt opts[] = {
		{ "config-file", OPT_STR, &file, "<value>",
		  "JSON file with the new configuration. Required.", NULL },
		{ "force-without-cross-signing", OPT_FLAG, &force, NULL,
		  "Change the root even if the old one cannot sign the new "
		  "one. Connections can fail until certificates are renewed.",
		  NULL },
		{ NULL, OPT_FLAG, NULL, NULL, NULL, NULL }
	};
	struct answer	 ans;
	char		*text;
	int		 rc;

	if (!options_only(c, opts, argc, argv, &rc))
		return rc;
	if (str_empty(file)) {
		fprintf(stderr, "The -config-file flag is required\n");
		return 1;
	}
	if ((text = read_config(file, force)) == NULL)
		return 1;
	rc = request_target(c, "PUT", CONFIG_PATH, text,
	    "setting CA configuration", &ans);
	explicit_bzero(text, strlen(text));	/* it may have a key */
	free(text);
	if (rc == -1)
		return 1;
	if (ans.warning != NULL)
		fprintf(stderr, "Warning: %s\n", ans.warning);
	printf("Configuration updated!\n");
	answer_free(&ans);
	return 0;
}
