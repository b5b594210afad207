/*
 * Templates of addresses, on a host with a container bridge: what a table of
 * them stands for there, and what is said of those that make no sense.
 */
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/sockaddr/sockaddr.h"
#include "tests/unit/common_unit.h"

#define IFACE(name, ip, bits, flags, gateway)				\
	{ (char *)(uintptr_t)name, (char *)(uintptr_t)ip, bits, flags,	\
	    gateway }
#define UP	(IFF_UP | IFF_BROADCAST | IFF_MULTICAST)

static const struct iface host[] = {
	IFACE("lo", "127.0.0.1", 8, IFF_UP | IFF_LOOPBACK, false),
	IFACE("docker0", "172.17.0.1", 16, UP, false),
	IFACE("eth1", "192.168.7.9", 24, IFF_BROADCAST, false),
	IFACE("eth0", "10.9.0.1", 24, UP, true),
	IFACE("eth0", "10.9.0.77", 28, UP, true),
	IFACE("eth0", "8.8.4.4", 24, UP, true),
	IFACE("lo", "::1", 128, IFF_UP | IFF_LOOPBACK, false),
	IFACE("eth0", "fe80::5", 64, UP, true),
	IFACE("eth0", "2a00:1450::5", 64, UP, true),
};

static struct iface_vec
ifaces(const struct iface *list, size_t n)
{
	return (struct iface_vec){ .item = (struct iface *)(uintptr_t)list,
	    .n = n };
}

/* template, then what it is here; "!": it is refused, and why. */
static const char *const rows[][2] = {
	{ "10.0.0.1", "10.0.0.1" },
	{ "", "" },
	{ "{{ GetPrivateIP }}", "10.9.0.1" },
	{ "{{GetPrivateIP}}:{{- GetPublicIP -}}", "10.9.0.1:8.8.4.4" },
	{ "{{ GetPrivateIPs }}", "172.17.0.1 192.168.7.9 10.9.0.1 10.9.0.77" },
	{ "{{ GetPublicIPs }}", "8.8.4.4 2a00:1450::5" },
	{ "{{ GetInterfaceIP \"eth0\" }}", "10.9.0.1" },
	{ "{{ GetInterfaceIP \"eth1\" }}", "192.168.7.9" },
	{ "{{ GetInterfaceIP `lo` }}", "127.0.0.1" },
	{ "{{ GetInterfaceIP \"eth\" }}", "192.168.7.9" },
	{ "{{ GetInterfaceIP \"wlan.*\" }}", "" },
	{ "{{ GetInterfaceIPs \"^(eth1|do)\" }}", "172.17.0.1 192.168.7.9" },
	{ "{{ GetInterfaceIP \"(\" }}", "!error parsing regexp" },
	{ "{{ . | include \"address\" \"/28$\" | attr \"hex\" }}", "0a09004d" },
	{ "{{ . | include \"network\" \"10.0.0.0/8|172.16.0.0/12\" | join "
	    "\"name\" \" \" }}", "eth0 eth0 docker0" },
	{ "{{ . | include \"rfc\" \"3330\" | include \"port\" \"0\" | attr "
	    "\"flags\" }}", "up|loopback" },
	{ "{{ . | include \"name\" \"lo\" | join \"string\" \" \" }}",
	    "127.0.0.1/8 ::1" },
	{ "{{ . | sort \"size\" | offset -3 | join \"size\" \" \" }}",
	    "18446744073709551616 18446744073709551616 1" },
	{ "{{ GetPrivateInterfaces | attr \"netmask\" }}", "255.255.255.0" },
	{ "{{ GetPrivateInterfaces | attr \"first_usable\" }}", "10.9.0.1" },
	{ "{{ GetPrivateInterfaces | attr \"last_usable\" }}", "10.9.0.254" },
	{ "{{ GetPrivateInterfaces | attr \"uint32\" }}", "168361985" },
	{ "{{ GetPrivateInterfaces | attr \"octets\" }}", "10 9 0 1" },
	{ "{{ GetPrivateInterfaces | attr \"uint128\" }}", "!unknown attr" },
	{ "{{ GetPrivateInterfaces | math \"network\" \"+258\" | attr "
	    "\"address\" }}", "10.9.0.2" },
	{ "{{ GetPrivateInterfaces | include \"network\" \"10.9.0.0/24\" "
	    "| attr \"address\" }}", "10.9.0.1" },
	{ "{{ GetAllInterfaces | include \"name\" \"^eth\" | include "
	    "\"flags\" \"forwardable|up\" | attr \"address\" }}",
	    "192.168.7.9" },
	{ "{{ GetPrivateInterfaces | exclude \"name\" \"docker.*\" | join "
	    "\"address\" \" \" }}", "10.9.0.1 10.9.0.77" },
	{ "{{ GetAllInterfaces | include \"flags\" \"up|loopback\" | join "
	    "\"address\" \" \" }}", "127.0.0.1 ::1" },
	{ "{{ GetAllInterfaces | exclude \"type\" \"IPv6\" | include \"RFC\" "
	    "\"1918\" | sort \"-address\" | join \"name\" \",\" }}",
	    "eth1,docker0,eth0,eth0" },
	{ "{{ GetDefaultInterfaces | include \"size\" \"28\" | attr "
	    "\"string\" }}", "10.9.0.77/28" },
	{ "{{ GetAllInterfaces | sort \"name,-type\" | unique \"name\" | join "
	    "\"name\" \" \" }}", "docker0 eth0 eth1 lo" },
	{ "{{ GetPrivateInterfaces | offset 1 | limit 1 | attr \"address\" }}",
	    "10.9.0.77" },
	{ "{{ GetPrivateInterfaces | offset \"-1\" | attr \"name\" }}",
	    "docker0" },
	{ "{{ GetPrivateInterfaces | math \"address\" \"+256\" | attr "
	    "\"address\" }}", "10.9.1.1" },
	{ "{{ GetPrivateInterfaces | math \"network\" \"-1\" | attr "
	    "\"address\" }}", "10.9.0.255" },
	{ "{{ GetPrivateInterfaces | math \"network\" \"+2\" | attr "
	    "\"address\" }}", "10.9.0.2" },
	{ "{{ GetPrivateInterfaces | math \"mask\" \"16\" | attr \"network\" "
	    "}}", "10.9.0.0" },
	{ "{{ attr \"address\" GetPrivateInterfaces }}", "10.9.0.1" },
	{ "{{ attr \"address\" (GetPrivateInterfaces) }}", "10.9.0.1" },
	{ "{{ (GetPrivateInterfaces | limit 1) | attr \"name\" }}", "eth0" },
	{ "{{ GetAllInterfaces }}", "!the result is a list" },
	{ "{{ GetPrivateIP", "!{{ without }}" },
	{ "{{ }}", "!expected a function" },
	{ "{{ GetIP }}", "!unknown function GetIP" },
	{ "{{ GetInterfaceIP }}", "!GetInterfaceIP takes 1 arguments" },
	{ "{{ GetInterfaceIP \"eth0 }}", "!a string has no closing quote" },
	{ "{{ GetPrivateIP | attr \"address\" }}", "!attr needs a list" },
	{ "{{ sort \"name\" }}", "!sort needs a list" },
	{ "{{ GetAllInterfaces | include \"colour\" \"red\" | attr \"name\" "
	    "}}", "!cannot select by" },
	{ "{{ GetAllInterfaces | include \"name\" \"[\" | attr \"name\" }}",
	    "!error parsing regexp" },
	{ "{{ GetAllInterfaces | include \"rfc\" \"1\" | attr \"name\" }}",
	    "!unknown RFC" },
	{ "{{ GetAllInterfaces | offset 100 | attr \"name\" }}", "!offset" },
	{ "{{ GetPrivateIP }} }} ", "10.9.0.1 }} " },
};

START_TEST(a_template_is_what_consul_makes_of_it)
{
	struct iface_vec	 ifs = ifaces(host, NELEM(host));
	char			*got, *why;
	size_t			 i;

	for (i = 0; i < NELEM(rows); i++) {
		got = template_expand(rows[i][0], &ifs, &why);
		if (rows[i][1][0] == '!') {
			ck_assert_msg(got == NULL, "%s: %s", rows[i][0], got);
			ck_assert_msg(strncmp(why, rows[i][1] + 1,
			    strlen(rows[i][1] + 1)) == 0, "%s: %s", rows[i][0],
			    why);
		} else
			ck_assert_msg(got != NULL && strcmp(got, rows[i][1]) ==
			    0, "%s: %s, not %s", rows[i][0], str_or(got, why),
			    rows[i][1]);
		free(got);
		free(why);
	}
}
END_TEST

static const char *
own(const struct iface *list, size_t n, bool v6)
{
	static char	 candidates[128];
	struct iface_vec ifs = ifaces(list, n);
	const char	*ip;
	char		*several;

	ip = template_own_ip(&ifs, v6, &several);
	if (several == NULL)
		return str_or(ip, "none");
	(void)snprintf(candidates, sizeof(candidates), "%s", several);
	free(several);
	return candidates;
}

START_TEST(a_host_is_where_its_default_route_is)
{
	ck_assert_str_eq(own(host, NELEM(host), false), "10.9.0.1");
	ck_assert_str_eq(own(host, NELEM(host), true), "2a00:1450::5");
	/* eth1 is down. */
	ck_assert_str_eq(own(host, 3, false), "172.17.0.1");
	ck_assert_str_eq(own(host, 1, false), "127.0.0.1");
	ck_assert_str_eq(own(host, 0, false), "none");
	ck_assert_str_eq(own(host + 5, 1, false), "none");
}
END_TEST

START_TEST(without_one_it_has_to_be_said)
{
	static const struct iface	two[] = {
		IFACE("eth0", "10.0.0.2", 24, UP, false),
		IFACE("eth1", "192.168.1.2", 24, UP, false),
	};

	ck_assert_str_eq(own(two, 2, false), "10.0.0.2, 192.168.1.2");
	ck_assert_str_eq(own(two, 1, false), "10.0.0.2");
}
END_TEST

START_TEST(a_unique_local_address_counts_without_a_public_one)
{
	static const struct iface	six[] = {
		IFACE("lo", "127.0.0.1", 8, IFF_UP | IFF_LOOPBACK, false),
		IFACE("eth0", "fe80::5", 64, UP, false),
		IFACE("eth0", "fd00::5", 64, UP, false),
		IFACE("eth0", "2a00:1450::5", 64, UP, false),
		IFACE("eth0", "8.8.4.4", 24, UP, false),
	};
	struct iface_vec		ifs = ifaces(six, 4);

	ck_assert_str_eq(own(six, 3, true), "fd00::5");
	ck_assert_str_eq(own(six, 4, true), "2a00:1450::5");
	for (ifs.n = 2; ifs.n <= 5; ifs.n++)
		ck_assert(template_is_unique_local_only(&ifs) == (ifs.n == 3));
}
END_TEST

UNIT_MAIN("discod_template", a_template_is_what_consul_makes_of_it,
    a_unique_local_address_counts_without_a_public_one,
    a_host_is_where_its_default_route_is, without_one_it_has_to_be_said)
