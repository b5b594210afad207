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
			    BOUND("81/tcp", "0.0.0.0", "8081"))
#define HOST		"'HostConfig':{'NetworkMode':'host'}"
#define NO_PORT		"web has the port 0; publish a port or set disco.port"
#define WEB		"'disco.service':'web'"
#define UNLIKE(text)	"(unlike with registrator, " text ")"
#define TCP		WEB ",'disco.check.tcp':'true'"
#define AT(ip, host)	"{'HostIp':'" ip "','HostPort':'" host "'}"
#define BINDINGS(list)	NETWORK("'80/tcp':[" list "]")
#define IN(network, ip)							\
	"'" network "':{'NetworkID':'" network "','IPAddress':'" ip "'}"
#define ATTACHED(networks, ports)					\
	"'NetworkSettings':{'Networks':{" networks "},'Ports':{" ports "}}"
#define ON(networks)	ATTACHED(networks, "'80/tcp':null")
#define ENGINE_NETWORKS							\
	"'Networks':[{'Id':'back','Internal':true},{'Name':'front'},"	\
	"{'Id':'lan','Driver':'macvlan'},{'Id':'cloud','Driver':'overlay'}," \
	"{'Id':'a-mesh','Driver':'overlay','Ingress':true}]"
#define NO_ADDRESS	"it has no IP address that callers can reach; "	\
			"connect it to a network, or publish the "	\
			"service's port"

/* The members Owner, Podman, Info, Node and Other in `rest` set the scene. */
struct example { const char *labels, *env, *rest, *want; };

static void
describe(struct wbuf *w, const struct container_service *s)
{
	const struct service_def	*d = &s->def;
	const struct check_def		*c;

	wb_printf(w, "[%s %s %s:%d", d->id, d->name, str_or(d->address, "node"),
	    (int)d->port);
	for (size_t i = 0; i < d->tagged_addresses.n; i++)
		if (*d->tagged_addresses.item[i].key == 'l')
			wb_printf(w, " %s=%s", d->tagged_addresses.item[i].key,
			    d->tagged_addresses.item[i].val.address);
	for (size_t i = 0; i < d->ports.n; i++)
		wb_printf(w, " %s:%d", d->ports.item[i].name,
		    (int)d->ports.item[i].port);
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
declare(const struct json *j, struct declared *out)
{
	const struct json	*owner = inspect_get(j, "Owner");
	struct inspection	 in = {
		.container = j, .owner = owner != NULL ? owner : j,
		.networks = inspect_get(j, "Networks"),
		.podman = inspect_flag(j, "Podman"),
		.local_bridges = inspect_local_bridges(inspect_get(j, "Info"))
	};
	struct address_node	 node = {
		str_or(inspect_text(j, "Node"), "10.0.0.2"),
		str_or(inspect_text(j, "Other"), NULL)
	};

	declare_services(&in, &node, out);
}

static void
verify(const struct example *e, size_t n)
{
	struct declared	 out;
	struct json	*j;
	struct wbuf	 w;
	char		*text;

	for (; n > 0; n--, e++) {
		xasprintf(&text, "{'Name':'/c','Config':{'Labels':{%s},"
		    "'Env':[%s]}," ENGINE_NETWORKS ",%s}", e->labels, e->env,
		    e->rest);
		j = parse(text);
		declare(j, &out);
		wb_init(&w, 0);
		wb_str(&w, str_or(out.fault, ""));
		for (size_t i = 0; i < out.list.services.n; i++)
			describe(&w, &out.list.services.item[i]);
		wb_str(&w, str_or(out.warning, ""));
		for (size_t i = 0; i < out.notes.n; i++)
			wb_printf(&w, "(%s)", out.notes.item[i]);
		text = wb_detach_str(&w);
		ck_assert_str_eq(text, e->want);
		declare_clear(&out);
		json_free(j);
		free(text);
	}
}

START_TEST(the_address_follows_from_the_network)
{
	static const struct example examples[] = {
		{ "'other':'x'", "'PATH=/bin'", PUBLISHED, "(port 80 is not "
		    "registered, because no label names its service)" },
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

START_TEST(named_ports_are_those_at_the_address)
{
	static const struct example examples[] = {
		{ TCP ",'disco.ports':'b:81, a:80'", "", TWO,
		    "[container:c web node:8081 b:8081 a:8080 10.0.0.2:8081]" },
		{ WEB ",'disco.ports':'a:80,b:9'", "", EXPOSED,
		    "[container:c web 172.17.0.2:80 a:80 b:9]" },
		{ WEB ",'disco.ports':'a:80,b:443'", "", PUBLISHED,
		    "port 443 in disco.ports has another address than the "
		    "default port; publish all of them on the same address, "
		    "or none" },
		{ WEB ",'disco.ports':'a:80,'", "", TWO, "disco.ports=a:80,: "
		    "use a list such as http:80,metrics:9100" },
		{ WEB ",'disco.ports':'a:80,A:81'", "", TWO, "disco.ports="
		    "a:80,A:81: two of the ports have the same name" },
		{ WEB ",'disco.ports':'a:80','disco.port':'80'", "", TWO,
		    "it has both disco.port and disco.ports; remove "
		    "disco.port, and put that port first in disco.ports" }
	};

	verify(examples, NELEM(examples));
}
END_TEST

START_TEST(the_best_binding_is_registered)
{
	static const struct example examples[] = {
		{ WEB, "", BINDINGS(AT("127.0.0.1", "1") ","
		    AT("10.0.0.9", "2")),
		    "[container:c web 10.0.0.9:2]" },
		{ WEB, "", BINDINGS(AT("10.0.0.9", "1") "," AT("0.0.0.0", "2")),
		    "[container:c web node:2]" },
		{ WEB, "", BINDINGS(AT("::", "1")) ",'Other':'fd00::1'",
		    "[container:c web fd00::1:1]" },
		{ WEB, "", BINDINGS(AT("::", "1")),
		    "[container:c web 172.17.0.2:80]web has the container's "
		    "address, because port 80 is not published for the IP "
		    "version of the node" },
		{ WEB, "", BINDINGS(AT("::", "1") "," AT("0.0.0.0", "1"))
		    ",'Other':'fd00::1'", "[container:c web node:1]" },
		{ WEB, "", BINDINGS(AT("::", "2") "," AT("0.0.0.0", "1"))
		    ",'Other':'fd00::1'", "[container:c web 10.0.0.2:1]" },
		{ WEB, "", BINDINGS(AT("fd00::9", "1") "," AT("10.0.0.9", "1")),
		    "[container:c web 10.0.0.9:1 lan_ipv6=fd00::9]" },
		{ WEB, "", BINDINGS(AT("0.0.0.0", "1"))
		    ",'Node':'fd00::1','Podman':true",
		    "[container:c web node:1]" }
	};

	verify(examples, NELEM(examples));
}
END_TEST

START_TEST(the_best_network_is_registered)
{
	static const struct example examples[] = {
		{ WEB, "", ON(IN("back", "10.1.0.1") "," IN("cloud", "10.2.0.1")
		    "," IN("front", "10.3.0.1") "," IN("lan", "10.4.0.1")),
		    "[container:c web 10.4.0.1:80]" },
		{ WEB, "", ON(IN("cloud", "10.2.0.1") ","
		    IN("front", "10.3.0.1")),
		    "[container:c web 10.3.0.1:80]" },
		{ WEB, "", ON(IN("a-mesh", "10.5.0.1") ","
		    IN("back", "10.1.0.1") "," IN("cloud", "10.2.0.1")),
		    "[container:c web 10.2.0.1:80]" },
		{ WEB, "", ATTACHED(IN("back", "10.1.0.1"),
		    BOUND("80/tcp", "", "1")),
		    "[container:c web 10.1.0.1:80]web "
		    "has the address 10.1.0.1 in an internal network, which "
		    "other hosts cannot reach; set disco.network if that is "
		    "intended" },
		{ WEB ",'disco.network':'back'", "", ON(IN("back", "10.1.0.1")),
		    "[container:c web 10.1.0.1:80]" },
		{ WEB, "", ON(IN("a-mesh", "10.5.0.1")), "no caller can reach "
		    "its address in Swarm's ingress network; publish the port "
		    "with mode=host" },
		{ WEB, "", ATTACHED(IN("a-mesh", "10.5.0.1"),
		    BOUND("80/tcp", "", "1")), "[container:c web node:1]" },
		{ WEB, "", ATTACHED("", BOUND("80/tcp", "", "1")), NO_ADDRESS },
		{ WEB, "", ATTACHED("", BOUND("80/tcp", "", "1"))
		    ",'Podman':true", "[container:c web node:1]" },
		{ WEB, "", ATTACHED(IN("lan", "10.4.0.1"),
		    BOUND("80/tcp", "", "1")) ",'Podman':true",
		    "[container:c web 10.4.0.1:80]" },
		{ WEB, "", ON("'a':{'IPAddress':'10.6.0.1',"
		    "'GlobalIPv6Address':'fd00::6'}"),
		    "[container:c web 10.6.0.1:80 lan_ipv6=fd00::6]" },
		{ WEB, "", "'Owner':{" PUBLISHED "}",
		    "[container:c web node:8080]" },
		{ WEB ",'disco.port':'90'", "", "'Owner':{" HOST "}",
		    "[container:c web node:90]" }
	};

	verify(examples, NELEM(examples));
}
END_TEST

START_TEST(a_tcp_check_avoids_the_proxy_of_a_local_engine)
{
	static const struct example examples[] = {
		{ TCP, "", BINDINGS(AT("::", "1"))
		    ",'Node':'fd00::1','Info':{}",
		    "[container:c web node:1 172.17.0.2:80]" },
		{ TCP, "", BINDINGS(AT("", "1"))
		    ",'Node':'127.0.0.1','Info':{}",
		    "[container:c web node:1 172.17.0.2:80]" },
		{ TCP, "", BINDINGS(AT("", "1")) ",'Info':{}",
		    "[container:c web node:1 10.0.0.2:1]" },
		{ TCP, "", BINDINGS(AT("", "1")) ",'Node':'127.0.0.1',"
		    "'Info':{'SecurityOptions':['name=rootless']}",
		    "[container:c web node:1 127.0.0.1:1]" }
	};

	verify(examples, NELEM(examples));
}
END_TEST

START_TEST(a_one_off_container_counts_only_with_published_ports)
{
	static const struct example examples[] = {
		{ WEB ",'com.docker.compose.oneoff':'True'", "", EXPOSED,
		    "(it is a one-off container of Compose, so only its "
		    "published ports are registered)" },
		{ WEB ",'com.docker.compose.oneoff':'True'", "", PUBLISHED,
		    "[container:c web node:8080]" },
		{ WEB ",'com.docker.compose.oneoff':'False'", "", EXPOSED,
		    "[container:c web 172.17.0.2:80]" }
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
		    "[container:c db node:8080 #a check_http=/h "
		    "http://10.0.0.2:8080/h]" UNLIKE("SERVICE_ID has no effect")
		    UNLIKE("the variable SERVICE_PASSWORD is not metadata; use "
		    "a label") UNLIKE("SERVICE_80_CHECK_HTTP follows no "
		    "redirect") },
		{ "'SERVICE_Zone':'a','SERVICE_80_ZONE':'b','SERVICE_a.b':'c'",
		    "'SERVICE_name=db','SERVICE_TAGS=a\\\\,b,,c'", PUBLISHED,
		    "[container:c db node:8080 #a,b #c zone=b]"
		    "(SERVICE_a.b is not valid as metadata)" },
		{ "", "'SERVICE_NAME=db','SERVICE_TAGS=a','SERVICE_81_TAGS='",
		    TWO, "[container:c:80 db-80 node:8080 #a]"
		    "[container:c:81 db-81 node:8081]" },
		{ "", "'SERVICE_NAME=db','SERVICE_CHECK_TCP=1',"
		    "'SERVICE_CHECK_TTL=5s'", PUBLISHED,
		    "[container:c db node:8080 check_tcp=1 check_ttl=5s "
		    "10.0.0.2:8080 ttl]" },
		{ "", "'SERVICE_NAME=db','SERVICE_IGNORE=false'", PUBLISHED,
		    "[container:c db node:8080 ignore=false]"
		    UNLIKE("SERVICE_IGNORE=false means false") },
		{ "", "'SERVICE_NAME=dns','SERVICE_CHECK_TCP=1'",
		    NETWORK(BOUND("53/tcp", "", "1") ","
		    BOUND("53/udp", "", "2")),
		    "[container:c dns node:1 check_tcp=1 10.0.0.2:1]"
		    "[container:c:53 dns-53 node:1 check_tcp=1 10.0.0.2:1]"
		    "[container:c:53:udp dns-53 node:2 #udp check_tcp=1 "
		    "10.0.0.2:1]" },
		{ "", "'SERVICE_NAME=log'", NETWORK(BOUND("514/udp", "", "1")),
		    "[container:c log node:1 #udp]" },
		{ "'SERVICE_NAME':'db'", "'SERVICE_NAME=env'", TWO,
		    "[container:c:80 db-80 node:8080]"
		    "[container:c:81 db-81 node:8081]" },
		{ "", "'SERVICE_NAME=db','SERVICE_81_IGNORE=1'", TWO,
		    "[container:c db node:8080]"
		    "[container:c:80 db-80 node:8080]" },
		{ "", "'SERVICE_81_NAME=db'", TWO,
		    "[container:c:81 db node:8081](port 80 is not registered, "
		    "because no label names its service)" },
		{ "", "'SERVICE_NAME=db','SERVICE_90_CHECK_TCP=1'", HOST,
		    "[container:c db node:90 check_tcp=1 10.0.0.2:90]" },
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
		{ "'disco.port':'80'", "", TWO, "it has the label disco.port, "
		    "but no service name; set disco.service" },
		{ "'disco.port':'80','disco.service':''", "", HOST, "" },
		{ "'disco.port':'80','disco.ignore':'true'", "", HOST, "" },
		{ "'disco.port':'80','disco.81.service':'db'", "", HOST,
		    "[container:c:81 db node:81]on port 80 has no name; set "
		    "disco.service" },
		{ "'disco.port':''", "'SERVICE_TAGS=a'", HOST, "" },
		{ WEB, "", TWO, "it has 2 ports; choose one with disco.port" },
		{ WEB ",'disco.port':'65536'", "", TWO,
		    "disco.port=65536: use a number from 1 to 65535" },
		{ WEB ",'disco.check.tcp':'true'", "", HOST,
		    "its tcp check needs a port; set disco.port" },
		{ WEB ",'disco.check.ttl':'5'", "", HOST,
		    "disco.check.ttl=5: use a duration such as 10s" },
		{ WEB ",'disco.port':'22'", "", "'NetworkSettings':{}",
		    NO_ADDRESS },
		{ WEB ",'disco.meta.a.b':'v'", "", HOST, "Couldn't load "
		    "metadata pair ('a.b', 'v'): Key contains invalid "
		    "characters" }
	};

	verify(examples, NELEM(examples));
}
END_TEST

/* Declares 41 services with two checks each.  Returns the fault. */
static char *
declare_many(int meta_items)
{
	struct declared	 out;
	struct json	*j;
	struct wbuf	 w;
	char		*fault;

	wb_init(&w, 0);
	wb_str(&w, "{'Name':'/c'," HOST ",'Config':{'Labels':{");
	for (int port = 1; port <= 41; port++)
		wb_printf(&w, "'disco.%d.service':'web',", port);
	for (int i = 0; i < meta_items; i++)
		wb_printf(&w, "'disco.meta.k%d':'%0500d',", i, 0);
	wb_str(&w, "'disco.check.http':'/','disco.check.tcp':'true'}}}");
	j = parse(wb_detach_str(&w));
	declare(j, &out);
	fault = xstrdup(out.fault);
	ck_assert_ptr_null(out.warning);
	ck_assert_uint_eq(out.list.services.n, fault == NULL ? 41 : 0);
	declare_clear(&out);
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

START_TEST(the_stop_signal_can_be_a_name_or_a_number)
{
	static const struct { const char *text; unsigned want; } signals[] = {
		{ "", 15 }, { "SIGQUIT", 3 }, { "int", 2 }, { "37", 37 },
		{ "SIGRTMIN+3", 37 }, { "64", 0 }, { "SIG", 0 }
	};
	struct json	*j;
	char		*text;

	for (size_t i = 0; i < NELEM(signals); i++) {
		xasprintf(&text, "{'Config':{'StopSignal':'%s'}}",
		    signals[i].text);
		j = parse(text);
		ck_assert_uint_eq(inspect_stop_signal(j), signals[i].want);
		json_free(j);
	}
}
END_TEST

START_TEST(the_stop_timeout_has_a_default_and_can_be_endless)
{
	static const struct { const char *text; int32_t want; } timeouts[] = {
		{ "null", 600 }, { "0", 0 }, { "90", 90 }, { "-1", INT32_MAX },
		{ "99999999999999999999", INT32_MAX }
	};
	struct json	*j;
	char		*text;

	for (size_t i = 0; i < NELEM(timeouts); i++) {
		xasprintf(&text, "{'Config':{'StopTimeout':%s}}",
		    timeouts[i].text);
		j = parse(text);
		ck_assert_int_eq(inspect_stop_timeout(j), timeouts[i].want);
		json_free(j);
	}
}
END_TEST

START_TEST(a_version_is_two_numbers)
{
	static const char *const bad[] = {
		"", "1", "1.", ".4", "1.4/..", "1.4 ", "1.4444444"
	};

	ck_assert(inspect_version_valid("1.41"));
	for (size_t i = 0; i < NELEM(bad); i++)
		ck_assert(!inspect_version_valid(bad[i]));
}
END_TEST

static void
on_event(const struct inspect_event *event, void *arg)
{
	if (event == NULL)
		wb_str(arg, "?;");
	else
		wb_printf(arg, "%s%s%.0u;", event->id,
		    event->died ? " died" : "", event->signal);
}

START_TEST(streams_are_decoded_from_single_bytes)
{
	static const uint8_t	 events[] =
	    "{\"Action\":\"health_status: healthy\",\"Actor\":{\"ID\":\"a\"}}\n"
	    "{\"Action\":\"die\",\"Actor\":{\"ID\":\"c\"}}\n"
	    "{\"Action\":\"kill\",\"Actor\":{\"ID\":\"k\","
	    "\"Attributes\":{\"signal\":\"15\"}}}\n"
	    "{\"Type\":\"network\",\"Action\":\"connect\",\"Actor\":"
	    "{\"ID\":\"n\",\"Attributes\":{\"container\":\"m\"}}}\n"
	    "{\"Type\":\"network\",\"Action\":\"destroy\",\"Actor\":"
	    "{\"ID\":\"n\"}}\n"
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
	ck_assert_str_eq((char *)seen.p, "a;c died;k15;m;?;");
	ck_assert_uint_eq(out.total, 6);
	ck_assert_mem_eq(tail_bytes(&out, &len), "outerr", 6);
	tail_clear(&out);
	wb_free(&seen);
	wb_free(&line);
}
END_TEST

UNIT_MAIN("dockd_declare", the_address_follows_from_the_network,
    an_unusable_address_or_check_gets_a_warning,
    named_ports_are_those_at_the_address,
    the_best_binding_is_registered, the_best_network_is_registered,
    a_tcp_check_avoids_the_proxy_of_a_local_engine,
    a_one_off_container_counts_only_with_published_ports,
    the_stop_signal_can_be_a_name_or_a_number, a_version_is_two_numbers,
    the_stop_timeout_has_a_default_and_can_be_endless,
    the_settings_of_registrator_work,
    a_bad_label_leaves_the_whole_container_out, an_id_is_one_segment_of_a_path,
    the_services_of_a_container_are_limited_in_size,
    a_paused_or_restarting_container_is_not_running,
    streams_are_decoded_from_single_bytes)
