/*
 * Lists of members to join: programs that print addresses, and the clouds that
 * Consul would ask.  disco asks none: whoever has an account there has a command
 * that prints the addresses, which the message says.
 */
#include <stdlib.h>
#include <string.h>

#include "common/model/join_exec.h"
#include "common/base/util.h"
#include "discod/config/config_int.h"

#define CLOUD "provider="

static const enum key keys[] = {
	KEY_START_JOIN, KEY_RETRY_JOIN, KEY_START_JOIN_WAN, KEY_RETRY_JOIN_WAN
};

/*
 * What prints the same addresses.  @key@ is that key's value in the entry, or if
 * it has none the key in capitals.
 */
static const struct { const char *provider, *command; } clouds[] = {
	{ "aws", "/usr/bin/aws ec2 describe-instances --region @region@ "
	    "--filters Name=tag:@tag_key@,Values=@tag_value@ "
	    "Name=instance-state-name,Values=running "
	    "--query Reservations[].Instances[].PrivateIpAddress "
	    "--output text" },
	{ "gce", "/usr/bin/gcloud compute instances list "
	    "--project=@project_name@ --filter=tags.items=@tag_value@ "
	    "--format=value(networkInterfaces[0].networkIP)" },
	{ "azure", "/usr/bin/az vm list-ip-addresses "
	    "--resource-group @resource_group@ --query "
	    "[].virtualMachine.network.privateIpAddresses[] --output tsv" },
	{ "k8s", "/usr/bin/kubectl get pods --namespace @namespace@ "
	    "-l '@label_selector@' -o jsonpath={.items[*].status.podIP}" }
};

bool
join_is_cloud(const char *text)
{
	return !join_is_exec(text) && strstr(text, CLOUD) != NULL;
}

/* The value of key=value in an entry; its length in *n, NULL: none. */
static const char *
value_of(const char *entry, const char *key, size_t keylen, size_t *n)
{
	const char	*p = entry, *end;

	for (; *p != '\0'; p += strcspn(p, " "), p += strspn(p, " "))
		if (strncmp(p, key, keylen) == 0 && p[keylen] == '=') {
			p += keylen + 1;
			end = *p == '"' ? strchr(++p, '"') : NULL;
			*n = end != NULL ? (size_t)(end - p) : strcspn(p, " ");
			return p;
		}
	return NULL;
}

static void
put_command(struct wbuf *w, const char *command, const char *entry)
{
	const char	*p = command, *end, *value;
	size_t		 n;

	while (*p != '\0') {
		if (*p != '@') {
			wb_u8(w, (uint8_t)*p++);
			continue;
		}
		end = strchr(++p, '@');
		value = value_of(entry, p, (size_t)(end - p), &n);
		if (value != NULL)
			wb_bytes(w, value, n);
		for (; value == NULL && p < end; p++)
			wb_u8(w, (uint8_t)(*p == '_' ? '_' : *p - 'a' + 'A'));
		p = end + 1;
	}
}

/* What to write instead of the entry, which may have secrets in it. */
static char *
advice(const char *entry)
{
	struct wbuf	 w;
	const char	*name;
	size_t		 i, n = 0;

	name = value_of(entry, "provider", strlen("provider"), &n);
	wb_init(&w, 0);
	wb_printf(&w, "provider=%.*s: disco has no cloud auto-join; use a "
	    "program that prints the addresses, \"" JOIN_EXEC, (int)n,
	    name == NULL ? "" : name);
	for (i = 0; i < NELEM(clouds); i++)
		if (n == strlen(clouds[i].provider) &&
		    strncmp(name, clouds[i].provider, n) == 0)
			break;
	if (i < NELEM(clouds))
		put_command(&w, clouds[i].command, entry);
	else
		wb_str(&w, "/path arguments");
	wb_str(&w, "\", or a DNS name");
	return wb_detach_str(&w);
}

void
joins_check(const struct build *b)
{
	const struct strs	*list;
	const char		*cloud, *where, *path;
	struct exec_command	*cmd;
	char			*text;
	size_t			 i, j, n;

	for (i = 0; i < NELEM(keys); i++) {
		list = &b->v->v[keys[i]].list;
		where = v_where(b->v, keys[i]);
		path = config_keys[keys[i]].path;
		cloud = NULL;
		for (j = n = 0; j < list->n; j++) {
			if (join_is_cloud(list->item[j])) {
				cloud = list->item[j];
				n++;
			}
			if (!join_is_exec(list->item[j]))
				continue;
			cmd = VEC_ADD(&b->c->exec.commands);
			if (join_exec_args(list->item[j], &cmd->args) == -1)
				problem(b->p, where, "%s: \"%s\" has no "
				    "program name, or an unclosed quote", path,
				    list->item[j]);
		}
		if (cloud == NULL)
			continue;
		text = advice(cloud);
		/* Where others are left to be joined, they are enough. */
		if (n == list->n)
			problem(b->p, where, "%s: %s", path, text);
		else
			warning(&b->c->warnings, where, "%s: %s; this entry is "
			    "ignored, and the other addresses are used", path,
			    text);
		free(text);
	}
}
