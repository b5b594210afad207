/*
 * dockd: from the engine's descriptions and streams to services and output.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "dockd/declare.h"
#include "dockd/frames.h"
#include "dockd/inspect.h"
#include "tests/unit/common_unit.h"

/* The JSON in this file has single quotes. */
#define BRIDGE	"'Networks':{'a':{'IPAddress':'172.17.0.2'},"		\
		"'b':{'GlobalIPv6Address':'fd00::2'}}"
#define BOUND(port, ip, host)						\
	"'" port "':[{'HostIp':'" ip "','HostPort':'" host "'}]"
#define NETWORK(ports)	"'NetworkSettings':{" BRIDGE ",'Ports':{" ports "}}"
#define EXPOSED		NETWORK("'80/tcp':null")
#define PUBLISHED	NETWORK(BOUND("80/tcp", "0.0.0.0", "8080")	\
			    ",'443/tcp':null")
#define TWO		NETWORK(BOUND("80/tcp", "", "8080") ","		\
			    BOUND("81/tcp", "::", "8081"))
#define HOST		"'HostConfig':{'NetworkMode':'host'}"
#define NO_PORT		"web has the port 0; publish a port or set disco.port"
#define WEB		"'disco.service':'web'"

struct example { const char *labels, *env, *rest, *want; };

static void
describe(struct wbuf *w, const struct container_service *s)
{
	const struct service_def	*d = &s->def;
	const struct check_def		*c;

	wb_printf(w, "[%s %s %s:%d", d->id, d->name, str_or(d->address, "node"),
	    (int)d->port);
	for (size_t i = 0; i < d->tags.n; i++)
		wb_printf(w, " #%s", d->tags.item[i]);
	for (size_t i = 0; i < d->meta.n; i++)
		wb_printf(w, " %s=%s", d->meta.item[i].key,
		    d->meta.item[i].val);
	for (size_t i = 0; i < d->checks.n; i++) {
		c = &d->checks.item[i];
		wb_printf(w, " %s", str_or(c->http, str_or(c->tcp,
		    str_or(c->grpc, "ttl"))));
	}
	if (s->health != NULL)
		wb_printf(w, " %s(%s)", s->health, s->output);
	wb_str(w, "]");
}

static struct json *
parse(char *text)
{
	struct json	*j;
	char		 why[128];

	for (char *p = text; (p = strchr(p, '\'')) != NULL;)
		*p = '"';
	j = json_parse(text, strlen(text), why, sizeof(why));
	ck_assert_msg(j != NULL, "%s: %s", text, why);
	free(text);
	return j;
}

static void
verify(const struct example *e, size_t n)
{
	struct container_list	 list;
	struct json		*j;
	struct wbuf		 w;
	char			*text, *fault, *warning;

	for (; n > 0; n--, e++) {
		xasprintf(&text, "{'Name':'/c','Config':{'Labels':{%s},"
		    "'Env':[%s]},%s}", e->labels, e->env, e->rest);
		j = parse(text);
		fault = declare_services(j, "10.0.0.2", &list, &warning);
		wb_init(&w, 0);
		wb_str(&w, str_or(fault, ""));
		for (size_t i = 0; i < list.services.n; i++)
			describe(&w, &list.services.item[i]);
		wb_str(&w, str_or(warning, ""));
		text = wb_detach_str(&w);
		ck_assert_str_eq(text, e->want);
		schema_clear(&container_list_schema, &list);
		json_free(j);
		free(fault);
		free(warning);
		free(text);
	}
}

START_TEST(the_address_follows_from_the_network)
{
	static const struct example examples[] = {
		{ "'other':'x'", "'PATH=/bin'", PUBLISHED, "" },
		{ WEB ",'disco.check.http':'/h'", "", PUBLISHED,
		    "[container:c web node:8080 http://10.0.0.2:8080/h]" },
		{ WEB ",'disco.check.tcp':'true'", "",
		    NETWORK(BOUND("80/tcp", "10.0.0.9", "81")),
		    "[container:c web 10.0.0.9:81 10.0.0.9:81]" },
		{ WEB, "", EXPOSED, "[container:c web 172.17.0.2:80]" },
		{ WEB ",'disco.port':'443'", "", PUBLISHED,
		    "[container:c web 172.17.0.2:443]" },
		{ WEB ",'disco.network':'b','disco.check.https':'/'", "",
		    PUBLISHED,
		    "[container:c web fd00::2:80 https://[fd00::2]:80/]" },
		{ WEB ",'disco.port':'90'", "", HOST,
		    "[container:c web node:90]" },
		{ WEB, "", HOST, "[container:c web node:0]" NO_PORT },
		{ WEB, "", NETWORK(BOUND("53/udp", "", "1") ","
		    BOUND("53/tcp", "", "2")), "[container:c web node:2]" },
		{ WEB ",'disco.tags':'a, b,','disco.meta.k':'v',"
		    "'disco.81.service':'stats','disco.81.meta.k':'w',"
		    "'disco.81.check.ttl':'5s'", "", TWO,
		    "[container:c:81 stats node:8081 #a #b k=w ttl]"
		    "[container:c web node:8080 #a #b k=v]" },
		{ WEB, "", HOST ",'State':{'Health':{'Status':'starting'}}",
		    "[container:c web node:0 critical(starting)]" NO_PORT },
		{ WEB, "", HOST ",'State':{'Health':{'Status':'healthy','Log':"
		    "[{'Output':'a'},{'Output':'b'}]}}",
		    "[container:c web node:0 passing(b)]" NO_PORT }
	};

	verify(examples, NELEM(examples));
}
END_TEST

START_TEST(an_unusable_address_or_check_gets_a_warning)
{
	static const struct example examples[] = {
		{ WEB, "", NETWORK(BOUND("80/tcp", "127.0.0.1", "8088")),
		    "[container:c web 127.0.0.1:8088]web has the address "
		    "127.0.0.1, which other hosts cannot reach; publish port "
		    "80 on another address" },
		{ WEB, "", NETWORK(BOUND("80/tcp", "::1", "8088")),
		    "[container:c web ::1:8088]web has the address ::1, which "
		    "other hosts cannot reach; publish port 80 on another "
		    "address" },
		{ WEB, "", NETWORK(""),
		    "[container:c web 172.17.0.2:0]" NO_PORT },
		{ WEB ",'disco.port':'8080'", "", PUBLISHED,
		    "[container:c web 172.17.0.2:8080]web has the container's "
		    "address with the host's port 8080; use the container's "
		    "port 80 in the label" },
		{ WEB ",'disco.port':'80'", "", NETWORK(BOUND("81/tcp", "",
		    "80") "," BOUND("80/tcp", "", "81")),
		    "[container:c web node:81]" },
		{ WEB ",'disco.check.tcp':'true','disco.check.http':'/',"
		    "'disco.check.ttl':'5s'", "",
		    NETWORK(BOUND("53/udp", "", "22") ",'53/tcp':null"),
		    "[container:c web node:22 ttl]web has no network check, "
		    "because port 53 is not published for TCP; use a "
		    "HEALTHCHECK" },
		{ WEB, "", NETWORK(BOUND("53/udp", "", "22")),
		    "[container:c web node:22]" },
		{ WEB ",'disco.check.tcp':'true'", "", NETWORK(BOUND("53/tcp",
		    "", "2") "," BOUND("53/udp", "", "1")),
		    "[container:c web node:2 10.0.0.2:2]" }
	};

	verify(examples, NELEM(examples));
}
END_TEST

START_TEST(the_settings_of_registrator_work)
{
	static const struct example examples[] = {
		{ "", "'SERVICE_NAME=db','SERVICE_TAGS=a','SERVICE_ID=consul',"
		    "'SERVICE_PASSWORD=x','SERVICE_80_CHECK_HTTP=/h'",
		    PUBLISHED,
		    "[container:c db node:8080 #a http://10.0.0.2:8080/h]" },
		{ "'SERVICE_NAME':'db'", "'SERVICE_NAME=env'", TWO,
		    "[container:c:80 db-80 node:8080]"
		    "[container:c:81 db-81 node:8081]" },
		{ "", "'SERVICE_NAME=db','SERVICE_81_IGNORE=1'", TWO,
		    "[container:c db node:8080]" },
		{ "", "'SERVICE_81_NAME=db'", TWO,
		    "[container:c:81 db node:8081]" },
		{ "", "'SERVICE_NAME=db','SERVICE_90_CHECK_TCP=1'", HOST,
		    "[container:c db node:90 10.0.0.2:90]" },
		{ WEB, "'SERVICE_NAME=db'", HOST,
		    "[container:c web node:0]" NO_PORT },
		{ "'disco.service':''", "'SERVICE_NAME=db'", HOST, "" },
		{ "'disco.ignore':'true'", "'SERVICE_80_NAME=db'", TWO, "" }
	};

	verify(examples, NELEM(examples));
}
END_TEST

START_TEST(a_bad_label_leaves_the_whole_container_out)
{
	static const struct example examples[] = {
		{ "'disco.servce':'web'", "", HOST,
		    "unknown label disco.servce; see dockd(8)" },
		{ WEB ",'disco.check.args':'sh'", "", HOST,
		    "unknown label disco.check.args; see dockd(8)" },
		{ WEB, "'SERVICE_CHECK_CMD=sh'", HOST, "SERVICE_CHECK_CMD: a "
		    "container cannot ask for a command to be run; give it a "
		    "HEALTHCHECK instead" },
		{ WEB ",'disco.check.http':'@example.com/'", "", EXPOSED,
		    "disco.check.http=@example.com/: use a path such as "
		    "/health" },
		{ WEB ",'disco.check.http':'/','disco.check.method':'PUT'", "",
		    EXPOSED, "disco.check.method=PUT: use GET or HEAD" },
		{ "'disco.80.service':'web','disco.81.service':'Consul'", "",
		    TWO, "disco.81.service=Consul: this name is reserved for "
		    "the servers" },
		{ WEB, "", TWO, "it has 2 ports; choose one with disco.port" },
		{ WEB ",'disco.port':'65536'", "", TWO,
		    "disco.port=65536: use a number from 1 to 65535" },
		{ WEB ",'disco.check.tcp':'true'", "", HOST,
		    "its tcp check needs a port; set disco.port" },
		{ WEB ",'disco.check.ttl':'5'", "", HOST,
		    "disco.check.ttl=5: use a duration such as 10s" },
		{ WEB ",'disco.port':'22'", "", "'NetworkSettings':{}",
		    "it has no IP address; publish the service's port" },
		{ WEB ",'disco.meta.a.b':'v'", "", HOST, "Couldn't load "
		    "metadata pair ('a.b', 'v'): Key contains invalid "
		    "characters" }
	};

	verify(examples, NELEM(examples));
}
END_TEST

/* Declares 32 services with two checks each.  Returns the fault. */
static char *
declare_many(int meta_items)
{
	struct container_list	 list;
	struct json		*j;
	struct wbuf		 w;
	char			*fault, *warning;

	wb_init(&w, 0);
	wb_str(&w, "{'Name':'/c'," HOST ",'Config':{'Labels':{");
	for (int port = 1; port <= 32; port++)
		wb_printf(&w, "'disco.%d.service':'web',", port);
	for (int i = 0; i < meta_items; i++)
		wb_printf(&w, "'disco.meta.k%d':'%0500d',", i, 0);
	wb_str(&w, "'disco.check.http':'/','disco.check.tcp':'true'}}}");
	j = parse(wb_detach_str(&w));
	fault = declare_services(j, "10.0.0.2", &list, &warning);
	ck_assert_ptr_null(warning);
	ck_assert_uint_eq(list.services.n, fault == NULL ? 32 : 0);
	schema_clear(&container_list_schema, &list);
	json_free(j);
	return fault;
}

START_TEST(the_services_of_a_container_are_limited_in_size)
{
	char	*fault = declare_many(64);

	ck_assert_pstr_eq(fault,
	    "its services are larger than 128 KiB in total");
	free(fault);
	ck_assert_pstr_eq(declare_many(2), NULL);
}
END_TEST

START_TEST(an_id_is_one_segment_of_a_path)
{
	static const char *const bad[] = {
		NULL, "", "..", "a/b", "a?b", "a b", "a%2f", "a\r\n", "a#"
	};

	ck_assert(inspect_id_valid("Web_1.a-b"));
	for (size_t i = 0; i < NELEM(bad); i++)
		ck_assert(!inspect_id_valid(bad[i]));
}
END_TEST

START_TEST(a_paused_or_restarting_container_is_not_running)
{
	static const char *const states[] = { "Other", "Paused", "Restarting" };
	struct json	*j;
	char		*text;

	for (size_t i = 0; i < NELEM(states); i++) {
		xasprintf(&text, "{'State':{'Running':true,'%s':true}}",
		    states[i]);
		j = parse(text);
		ck_assert(inspect_running(j) == (i == 0));
		json_free(j);
	}
}
END_TEST

static void
on_event(const char *id, bool died, void *arg)
{
	wb_printf(arg, "%s%s;", str_or(id, "?"), died ? " died" : "");
}

START_TEST(streams_are_decoded_from_single_bytes)
{
	static const uint8_t	 events[] =
	    "{\"Action\":\"health_status: healthy\",\"Actor\":{\"ID\":\"a\"}}\n"
	    "{\"Action\":\"die\",\"Actor\":{\"ID\":\"c\"}}\n"
	    "{\"Action\":\"exec_die\",\"Actor\":{\"ID\":\"b\"}}\n\n{\n";
	static const uint8_t	 output[] =
	    "\1\0\0\0\0\0\0\3out\1\0\0\0\0\0\0\0\2\0\0\0\0\0\0\3err";
	struct frames_output	 frames = { 0 };
	struct wbuf		 line, seen;
	struct tail		 out;
	size_t			 len;

	wb_init(&line, EVENT_LINE_MAX);
	wb_init(&seen, 0);
	tail_init(&out, 100);
	for (size_t i = 0; i < sizeof(events) - 1; i++)
		frames_events(&line, events + i, 1, on_event, &seen);
	for (size_t i = 0; i < sizeof(output) - 1; i++)
		frames_output(&frames, output + i, 1, &out);
	wb_u8(&seen, 0);
	ck_assert_str_eq((char *)seen.p, "a;c died;?;");
	ck_assert_uint_eq(out.total, 6);
	ck_assert_mem_eq(tail_bytes(&out, &len), "outerr", 6);
	tail_clear(&out);
	wb_free(&seen);
	wb_free(&line);
}
END_TEST

UNIT_MAIN("dockd_declare", the_address_follows_from_the_network,
    an_unusable_address_or_check_gets_a_warning,
    the_settings_of_registrator_work,
    a_bad_label_leaves_the_whole_container_out, an_id_is_one_segment_of_a_path,
    the_services_of_a_container_are_limited_in_size,
    a_paused_or_restarting_container_is_not_running,
    streams_are_decoded_from_single_bytes)
