/*
 * Hashes of tokens, policies and roles: those that a Consul 1.8.7 answered for
 * the same content.  BLAKE2b itself: around the ends of its blocks.
 */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/blake2b.h"
#include "catalogd/server/store/store_acl_hash.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define S(text) ((char *)(uintptr_t)(text))
#define KV_READ S("28b5fffe-cb05-4cb7-ad60-3540d513d4fc")

START_TEST(digests_are_those_of_the_rfc)
{
	static const struct { size_t len; const char *hex; } t[] = {
		{ 0, "0e5751c026e543b2e8ab2eb06099daa1"
		    "d1e5df47778f7787faab45cdf12fe3a8" },
		{ 3, "b316f3683ac87007461037a8ff6547de"
		    "35618800044bb3a4e98b3560c92c3794" },
		{ 127, "4ff62e7c4c43fe101a078479c48836be"
		    "4907d9d498dcc577ca89d694b2c11f9b" },
		{ 128, "14696d2a98d9f8a280da8b132b1045b3"
		    "45e1033759c6b02fcc4ee885c8ae7c37" },
		{ 129, "3934215260b1039be9d9d2b073b059bc"
		    "d50120c327a22af93eb4d98cf821c14c" },
		{ 256, "3d0cb2693dfbac42af5a6cc960953fea"
		    "8714aa39c4bcd054ef61d6b5e98ade4a" },
		{ 1000, "6ac4bea923678eb024090384d6e767b5"
		    "870f849057dc19b172d8d9f2df30bf8e" },
	};
	uint8_t	 in[1000], out[BLAKE2B_LEN];
	char	 hex[2 * BLAKE2B_LEN + 1];

	for (size_t i = 0; i < sizeof(in); i++)
		in[i] = (uint8_t)(i * 7);
	for (size_t i = 0; i < NELEM(t); i++) {
		blake2b(in, t[i].len, out);
		hex_encode(out, sizeof(out), hex);
		ck_assert_str_eq(hex, t[i].hex);
	}
}
END_TEST

static void
ck_hash(struct bytes *hash, const char *want)
{
	char	*text = base64_text(hash->p, hash->n);

	ck_assert_str_eq(text, want);
	free(text);
	free(hash->p);
	memset(hash, 0, sizeof(*hash));
}

START_TEST(tokens_have_consuls_hashes)
{
	struct acl_link			 link = { .id = KV_READ,
					    .name = S("counts for nothing") };
	struct acl_service_identity	 web = { .service = S("web") };
	struct acl_node_identity	 node = { S("node1"), S("dc1") };
	struct acl_token		 t;

	memset(&t, 0, sizeof(t));
	acl_token_hash(&t);
	ck_hash(&t.hash, "NLOoV2WBU8ieJIrYXXx8NRb5C2xU61pVVWRDLEIMxlU=");
	t.description = S("kv reader");
	t.policies.item = &link;
	t.policies.n = 1;
	acl_token_hash(&t);
	ck_hash(&t.hash, "zexgQvIZmwqWAYHcYDkG2vGPGhzw9t+zlPicnHl+20s=");
	t.description = S("Bootstrap Token (Global Management)");
	t.type = S("management");
	link.id = S("00000000-0000-0000-0000-000000000001");
	acl_token_hash(&t);
	ck_hash(&t.hash, "oyrov6+GFLjo/KZAfqgxF/X4J/3LX0435DOBy9V22I0=");
	memset(&t, 0, sizeof(t));
	link.id = S("8fc6388c-94d9-adfd-5471-ecb251bfe5c7");
	t.roles.item = &link;
	t.roles.n = 1;
	acl_token_hash(&t);
	ck_hash(&t.hash, "gfA0recvKnAWATM+F8rKzvDD4ub0Pc48JH2lxf8iOeg=");
	memset(&t, 0, sizeof(t));
	t.service_identities.item = &web;
	t.node_identities.item = &node;
	t.service_identities.n = t.node_identities.n = 1;
	acl_token_hash(&t);
	ck_hash(&t.hash, "g8rwDTv4dikldFT1gNa4JbDDhxx+MZgz4FKJdgJb9pY=");
}
END_TEST

START_TEST(policies_have_consuls_hashes)
{
	struct acl_policy	 p;
	char			*dc = S("dc1");

	memset(&p, 0, sizeof(p));
	p.name = S("kv-read");
	p.description = S("read kv");
	p.rules = S("key_prefix \"\" { policy = \"read\" }");
	acl_policy_hash(&p);
	ck_hash(&p.hash, "frEJ71Eim2LWvJozrczbnGgciGJp5K4HU4Sv3+vP0wk=");
	memset(&p, 0, sizeof(p));
	p.name = S("dcpol");
	p.datacenters.item = &dc;
	p.datacenters.n = 1;
	acl_policy_hash(&p);
	ck_hash(&p.hash, "bDCQNu0SIDB6gksvmNuiYSeo/SJ7kByXJUv9eEkczVU=");
}
END_TEST

START_TEST(roles_have_consuls_hashes)
{
	struct acl_link			 link = { .id = KV_READ };
	char				*dc = S("dc1");
	struct acl_service_identity	 web = { S("web"), { &dc, 1, true } };
	struct acl_role			 r;

	memset(&r, 0, sizeof(r));
	r.name = S("role2");
	acl_role_hash(&r);
	ck_hash(&r.hash, "Jz/lmGhI5gWyBAZZLcD3XOtEOPfpeUCEGZy7HCrsbqs=");
	r.name = S("role1");
	r.description = S("d");
	r.policies.item = &link;
	r.service_identities.item = &web;
	r.policies.n = r.service_identities.n = 1;
	acl_role_hash(&r);
	ck_hash(&r.hash, "zI3mGe4QM0KWpL9rS2xuABJfaJVlLksWkrc10YsnEew=");
}
END_TEST

UNIT_MAIN("catalogd_acl_hash", digests_are_those_of_the_rfc,
    tokens_have_consuls_hashes, policies_have_consuls_hashes,
    roles_have_consuls_hashes)
