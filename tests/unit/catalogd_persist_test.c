/*
 * The files that this node's services and checks are kept in.
 */
#include <sys/stat.h>
#include <unistd.h>

#include "catalogd/agent/registry/agent_files.h"
#include "catalogd/agent/registry/agent_persist.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/remembered.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "tests/unit/catalogd_agent_unit.h"

static char err[1024];

/* As Consul 1.8.7 wrote them. */
static const char consul_service[] =
    "{\"Token\":\"\",\"Service\":{\"ID\":\"api1\",\"Service\":\"api\","
    "\"Tags\":null,\"Address\":\"\",\"Meta\":null,\"Port\":9,\"Weights\":"
    "{\"Passing\":1,\"Warning\":1},\"EnableTagOverride\":false,\"Proxy\":"
    "{\"MeshGateway\":{},\"Expose\":{}},\"Connect\":{},\"CreateIndex\":0,"
    "\"ModifyIndex\":0},\"Source\":\"remote\"}";
static const char consul_check[] =
    "{\"Check\":{\"Node\":\"node2\",\"CheckID\":\"nodechk\",\"Name\":"
    "\"node check\",\"Status\":\"critical\",\"Notes\":\"\",\"Output\":\"\","
    "\"ServiceID\":\"\",\"ServiceName\":\"\",\"ServiceTags\":null,\"Type\":"
    "\"ttl\",\"Definition\":{},\"CreateIndex\":0,\"ModifyIndex\":0},"
    "\"ChkType\":{\"CheckID\":\"nodechk\",\"Name\":\"node check\","
    "\"Status\":\"\",\"Notes\":\"\",\"ScriptArgs\":null,\"HTTP\":\"\","
    "\"Header\":null,\"Method\":\"\",\"Body\":\"\",\"TCP\":\"\","
    "\"Interval\":0,\"AliasNode\":\"\",\"AliasService\":\"\","
    "\"DockerContainerID\":\"\",\"Shell\":\"\",\"GRPC\":\"\","
    "\"GRPCUseTLS\":false,\"TLSSkipVerify\":false,\"Timeout\":0,\"TTL\":"
    "3600000000000,\"SuccessBeforePassing\":0,\"FailuresBeforeCritical\":0,"
    "\"ProxyHTTP\":\"\",\"ProxyGRPC\":\"\","
    "\"DeregisterCriticalServiceAfter\":0,\"OutputMaxSize\":0},"
    "\"Token\":\"\",\"Source\":\"remote\"}";
static const char consul_state[] =
    "{\"CheckID\":\"nodechk\",\"Output\":\"fine\",\"Status\":\"passing\","
    "\"Expires\":1795346424}";

START_TEST(file_names_are_those_of_consul)
{
	char	 name[PERSIST_NAME_LEN];

	persist_name("api1", name);
	ck_assert_str_eq(name, "f1f70ec40aaa556905d4a030501c0ba4");
	persist_name("service:api1", name);
	ck_assert_str_eq(name, "1dbb74aa450619213fa10ac625133328");
}
END_TEST

START_TEST(no_flipped_bit_in_a_file_is_believed)
{
	struct persisted_state p = { .check_id = xstrdup("service:web"),
	    .output = xstrdup("all is well"), .status = xstrdup("passing"),
	    .expires = 1800000000 }, q;
	const char *theirs = "{\"CheckID\":\"a\",\"Output\":\"\","
	    "\"Status\":\"passing\",\"Expires\":7}";
	char *text, *again;
	size_t len, n, i;
	int rc;

	text = persist_encode(&persisted_state_schema, &p, &len);
	for (i = 0; i < len * 8; i++) {
		text[i / 8] ^= (char)(1 << i % 8);
		rc = persist_decode_state(text, len, &q, err, sizeof(err));
		text[i / 8] ^= (char)(1 << i % 8);
		if (rc == -1)
			continue;
		/* In the name of the checksum it does no harm. */
		again = persist_encode(&persisted_state_schema, &q, &n);
		ck_assert_uint_eq(n, len);
		ck_assert_mem_eq(again, text, len);
		free(again);
		schema_clear(&persisted_state_schema, &q);
	}
	free(text);
	schema_clear(&persisted_state_schema, &p);

	/* Consul's own has none. */
	ck_assert_int_eq(persist_decode_state(theirs, strlen(theirs), &q, err,
	    sizeof(err)), 0);
	ck_assert_int_eq(q.expires, 7);
	schema_clear(&persisted_state_schema, &q);
}
END_TEST

/* The default of the API and of configuration files does not apply here. */
START_TEST(stored_h2ping_check_stays_without_tls)
{
	static const char	 text[] = "{\"Check\":{\"CheckID\":\"c\"},"
	    "\"ChkType\":{\"H2PING\":\"a:1\",\"Interval\":1000000000}}";
	struct persisted_check	 c;

	ck_assert_int_eq(persist_decode_check(text, strlen(text), &c, err,
	    sizeof(err)), 0);
	ck_assert_str_eq(c.chk_type->h2ping, "a:1");
	ck_assert(!c.chk_type->h2ping_use_tls);
	schema_clear(&persisted_check_schema, &c);
}
END_TEST

START_TEST(nil_stays_nil_on_disk)
{
	struct persisted_service	 p, q;
	size_t				 len;
	char				*text;

	ck_assert_int_eq(persist_decode_service(consul_service,
	    sizeof(consul_service) - 1, &p, err, sizeof(err)), 0);
	ck_assert(!p.service.tags.set && !p.service.meta.set);
	text = persist_encode(&persisted_service_schema, &p, &len);
	ck_assert_ptr_nonnull(strstr(text, "\"Tags\":null"));
	ck_assert_int_eq(persist_decode_service(text, len, &q, err,
	    sizeof(err)), 0);
	ck_assert(schema_equal(&node_service_schema, &p.service,
	    &q.service));
	free(text);
	schema_clear(&persisted_service_schema, &q);
	p.service.tags.set = true;
	text = persist_encode(&persisted_service_schema, &p, &len);
	ck_assert_ptr_nonnull(strstr(text, "\"Tags\":[]"));
	free(text);
	schema_clear(&persisted_service_schema, &p);
}
END_TEST

START_TEST(broken_files_are_refused)
{
	struct persisted_service	 s;
	struct persisted_check		 c;
	struct persisted_state		 t;

	ck_assert_int_eq(persist_decode_service("{", 1, &s, err,
	    sizeof(err)), -1);
	ck_assert_int_eq(persist_decode_service("{}", 2, &s, err,
	    sizeof(err)), -1);
	ck_assert_int_eq(persist_decode_check("[]", 2, &c, err, sizeof(err)),
	    -1);
	ck_assert_int_eq(persist_decode_check("{\"ChkType\":null}", 16, &c,
	    err, sizeof(err)), -1);
	ck_assert_int_eq(persist_decode_state("\"x\"", 3, &t, err,
	    sizeof(err)), -1);
}
END_TEST

static void
put(const char *dir, const char *sub, const char *name, const char *text)
{
	char	*path;

	xasprintf(&path, "%s/%s", dir, sub);
	(void)mkdir(path, 0700);
	free(path);
	xasprintf(&path, "%s/%s/%s", dir, sub, name);
	ck_assert_int_eq(file_write_atomic(path, text, strlen(text), 0600),
	    0);
	free(path);
}

START_TEST(reads_what_consul_wrote)
{
	char			 dir[64];
	struct ev		*ev = ev_new();
	struct writer		*writer = writer_new(ev, 1u << 20);
	struct agent_files	*f;
	struct effects		 e;
	struct agent		*a;

	unit_dir_make(dir, sizeof(dir));
	put(dir, "services", "f1f70ec40aaa556905d4a030501c0ba4",
	    consul_service);
	put(dir, "checks", "273c9edf7d08380e6532815ae50688d7", consul_check);
	put(dir, "checks/state", "273c9edf7d08380e6532815ae50688d7",
	    consul_state);
	f = agent_files_open(dir, writer);
	ck_assert_ptr_nonnull(f);
	a = agent_make(&e);
	agent_files_states(f, a, 1795346000, 0);
	agent_files_services(f, a);
	agent_files_checks(f, a, 0, 5000);
	agent_remember_end(a);
	ck_assert_int_eq(agent_service_find(a, "api1")->svc.port, 9);
	status_is(a, "nodechk", "passing");
	output_is(a, "nodechk", "fine");
	ck_assert_str_eq(agent_check_find(a, "nodechk")->chk.node, "node1");
	effects_clear(&e);
	agent_free(a);

	/* Too late: the state has expired. */
	a = agent_make(&e);
	agent_files_states(f, a, 1795346425, 0);
	agent_files_services(f, a);
	agent_files_checks(f, a, 0, 5000);
	status_is(a, "nodechk", "critical");
	effects_clear(&e);
	agent_free(a);
	agent_files_free(f);
	writer_free(writer);
	ev_free(ev);
	unit_dir_remove(dir);
}
END_TEST

/*
 * Returns true if a start uses a record that has so many bytes of padding.  The
 * last agent ended that many seconds after writing it.
 */
static bool
recalls_claims(size_t padding, int later_s, const char *alive_suffix)
{
	struct persisted_claims	 p = { 0 };
	char			 dir[64], alive[40], *text;
	struct ev		*ev = ev_new();
	struct writer		*writer = writer_new(ev, 1u << 20);
	struct agent_files	*f;
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	size_t			 len;
	bool			 recalled;

	unit_dir_make(dir, sizeof(dir));
	*(char **)VEC_ADD(&p.claims) =
	    memset(xcalloc(padding + 1, 1), 'x', padding);
	strs_add(&p.claims, "reserved plain upstream 127.0.0.1:9191 web");
	text = persist_encode(&persisted_claims_schema, &p, &len);
	snprintf(alive, sizeof(alive), "%lld%s\n",
	    (long long)(ev_wall_ns() / NS_PER_S) + later_s, alive_suffix);
	put(dir, ".", "alive", alive);
	put(dir, ".", "sidecar-claims", text);
	f = agent_files_open(dir, writer);
	agent_ports_enable(a, 100);
	agent_files_claims(f, a);
	recalled = str_equal(ports_first_owner(a->ports, 9191), "web");
	free(text);
	schema_clear(&persisted_claims_schema, &p);
	effects_clear(&e);
	agent_free(a);
	agent_files_free(f);
	writer_free(writer);
	ev_free(ev);
	unit_dir_remove(dir);
	return recalled;
}

START_TEST(a_record_of_claims_can_have_any_size)
{
	ck_assert(recalls_claims(65u << 20, 0, " claims"));
}
END_TEST

START_TEST(a_record_of_claims_is_ignored_after_an_older_version)
{
	ck_assert(!recalls_claims(0, 200, ""));
	ck_assert(!recalls_claims(0, 3600, ""));
	ck_assert(recalls_claims(0, 3600, " claims"));
}
END_TEST

START_TEST(admissions_are_unknown_after_an_older_version_has_run)
{
	static const char *const alive[] = { "5\n", "5 claims\n", "" };
	char			 dir[64];
	struct ev		*ev = ev_new();
	struct writer		*writer = writer_new(ev, 1u << 20);
	struct agent_files	*f;
	struct effects		 e;
	struct agent		*a;

	unit_dir_make(dir, sizeof(dir));
	for (size_t i = 0; i < NELEM(alive); i++) {
		put(dir, ".", "admitted", "");
		put(dir, ".", "alive", alive[i]);
		f = agent_files_open(dir, writer);
		a = agent_make(&e);
		agent_files_admissions(f, a);
		ck_assert(a->admissions.unknown == (i == 0));
		effects_clear(&e);
		agent_free(a);
		agent_files_free(f);
	}
	writer_free(writer);
	ev_free(ev);
	unit_dir_remove(dir);
}
END_TEST

UNIT_MAIN("catalogd_persist",
    admissions_are_unknown_after_an_older_version_has_run,
    a_record_of_claims_can_have_any_size,
    a_record_of_claims_is_ignored_after_an_older_version,
    file_names_are_those_of_consul,
    no_flipped_bit_in_a_file_is_believed,
    stored_h2ping_check_stays_without_tls,
    nil_stays_nil_on_disk,
    broken_files_are_refused,
    reads_what_consul_wrote)
