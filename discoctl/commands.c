/*
 * The table of commands, with their help texts, in the order in which the help
 * lists them.  A row without a function stands in the main list for all
 * commands whose names begin with its name.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/acl/cmd.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/commands.h"
#include "discoctl/complete.h"
#include "discoctl/doctor/cmd.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/proxy/cmd.h"
#include "discoctl/setup/cmd.h"
#include "discoctl/why/cmd.h"

const struct command commands[] = {
	/* Monitor and diagnose */
	{ "doctor", TASK_DIAGNOSE, CMD_HTTP | CMD_TABLE | CMD_OWN,
	  "[options]",
	  "Check this node and the servers for problems",
	  "Prints what needs attention, worst first. Each finding has the "
	  "evidence and a fix. The exit status is 0 if nothing is wrong, 1 for "
	  "a warning, 2 for a critical problem, and 3 if the check itself "
	  "failed.",
	  "discoctl doctor\ndiscoctl doctor -format=json\n",
	  cmd_doctor },
	{ "status", TASK_DIAGNOSE, CMD_HTTP | CMD_TABLE | CMD_OWN,
	  "[options]",
	  "Show the state of this node's daemons",
	  "Lists the daemons of this node with their process ID, user, state, "
	  "restart count, uptime, memory use, event loop lag, sync latency "
	  "and sandbox. The last lines report whether queries are answered "
	  "by the servers or in degraded mode, and the problems that \"doctor\" "
	  "finds.",
	  "discoctl status\n",
	  cmd_status },
	{ "why", TASK_DIAGNOSE, CMD_HTTP | CMD_DC | CMD_TABLE | CMD_OWN,
	  "[options] NAME | SOURCE DESTINATION",
	  "Explain why a name does or does not resolve",
	  "Reports whether a service, node or DNS name resolves, and which "
	  "check, setting or failure decides it. For a key, it reports who "
	  "holds the lock. With two services, it reports whether the first "
	  "can connect to the second through the service mesh.\n\n"
	  "The exit status is 0 if the name resolves, the key exists or the "
	  "connection is possible, 1 if not, and 2 if the state is unknown.",
	  "discoctl why web\n"
	  "discoctl why web db\n"
	  "discoctl why v1.web.service.dc2.consul -watch\n",
	  cmd_why },
	{ "history", TASK_DIAGNOSE, CMD_HTTP | CMD_DC | CMD_TABLE | CMD_OWN,
	  "[options]",
	  "Show recent changes in the datacenter",
	  "Lists changes to members, services, checks, maintenance and the "
	  "leader, oldest first. Each line has the time and, where known, the "
	  "reason and the author.",
	  "discoctl history -service=web -since=2h\n",
	  cmd_history },
	{ "checks", TASK_DIAGNOSE, CMD_HTTP | CMD_TABLE | CMD_OWN,
	  "[options] [CHECK]",
	  "Show this agent's health checks",
	  "Lists this agent's checks with their status, the duration and age "
	  "of the last run, and the time until the next run. Given a check "
	  "ID, it shows that check's full output and recent status changes.",
	  "discoctl checks\n"
	  "discoctl checks -format=json service:web\n",
	  cmd_checks },
	{ "top", TASK_DIAGNOSE, CMD_HTTP | CMD_OWN,
	  "[options]",
	  "Show a live view of members, services and daemons",
	  "Shows the leader, the members, the services, and the CPU and "
	  "memory use of this node's daemons. Problems are listed first. "
	  "Press q to quit. If the output is not a terminal, the view is "
	  "printed once.",
	  "discoctl top -interval=5s\n",
	  cmd_top },
	{ "dns log", TASK_DIAGNOSE, CMD_HTTP | CMD_OWN,
	  "[options] on|off",
	  "Turn DNS query logging on or off",
	  "Makes dnsd log the client, name and result of each query. Each "
	  "dnsd process logs at most 100 queries per second and counts the "
	  "rest. Logging is off again after the agent restarts.",
	  "discoctl dns log -every=10 on\n",
	  cmd_dns_log },
	{ "monitor", TASK_DIAGNOSE, CMD_HTTP,
	  "[options]",
	  "Follow the agent's log",
	  "Prints the agent's log messages as they occur, until you interrupt "
	  "it. You can select a more detailed level than the agent writes to "
	  "its own log.",
	  "discoctl monitor -log-level=debug\n",
	  cmd_monitor },
	{ "info", TASK_DIAGNOSE, CMD_HTTP | CMD_TABLE,
	  "[options]",
	  "Show the agent's internal counters",
	  "Prints counters and state for the agent, gossip and Raft, by "
	  "section.",
	  "discoctl info\n",
	  cmd_info },
	{ "rtt", TASK_DIAGNOSE, CMD_HTTP,
	  "[options] NODE1 [NODE2]",
	  "Estimate the round-trip time between two nodes",
	  "Computes the estimate from the network coordinates that agents "
	  "measure. NODE2 defaults to the agent's own node.",
	  "discoctl rtt node1 node2\n",
	  cmd_rtt },

	/* Secure a cluster */
	{ "cluster create", TASK_SECURE, 0,
	  "[options]",
	  "Make this host the first server of a secure cluster",
	  "Creates the cluster with its gossip key and its CA, restarts the "
	  "agent as a server, and prints the commands that add other hosts. "
	  "Run it as root. You can repeat it safely.",
	  "discoctl cluster create -enable-dns\n"
	  "discoctl cluster create -restore=backup.snap\n",
	  cmd_cluster_create },
	{ "cluster join", TASK_SECURE, 0,
	  "[options] [FILE]",
	  "Add this host to a secure cluster",
	  "Reads a ticket from FILE or standard input, and enrolls the host "
	  "as a server or as a client, as the ticket says. \"discoctl "
	  "ticket\" on a server prints one. Run it as root. You can repeat it "
	  "safely.",
	  "discoctl cluster join /root/ticket\n",
	  cmd_cluster_join },
	{ "cluster rename", TASK_SECURE, 0,
	  "[options] NAME [FILE]",
	  "Give this member of a secure cluster another name",
	  "Restarts the agent under the new name, and removes the old name "
	  "from the catalog. The node keeps its services. A client needs a "
	  "ticket, from FILE or standard input. Run it as root.",
	  "discoctl cluster rename db1\n",
	  cmd_cluster_rename },
	{ "secure", TASK_SECURE, CMD_HTTP | CMD_TABLE | CMD_OWN,
	  "[options]",
	  "Turn on encryption and access control",
	  "Secures a running cluster in five phases, without downtime: keys, "
	  "encrypt, demand, tokens and closed. Run it on a server. Without "
	  "-to, it shows the security phase of each node.\n\n"
	  "Nodes follow automatically. If the next phase would lock out a "
	  "node, the command stops and names that node.",
	  "discoctl secure\n"
	  "discoctl secure -to=demand\n",
	  cmd_secure },
	{ "ticket", TASK_SECURE, CMD_HTTP | CMD_TABLE | CMD_OWN,
	  "[options]",
	  "Create, list or revoke join tokens",
	  "Prints a ticket, which is a join token for a secure cluster. A new "
	  "host passes it to \"discoctl cluster join\" and receives a "
	  "certificate, the gossip key and an ACL token.\n\n"
	  "On a server, root needs no token. Other users need the permissions "
	  "acl:write and operator:write.",
	  "discoctl ticket -uses=10 -for=24h -network=10.0.0.0/8\n"
	  "discoctl ticket -list\n",
	  cmd_ticket },
	{ "tls list", TASK_SECURE, CMD_HTTP | CMD_TABLE | CMD_OWN,
	  "[options]",
	  "List the root certificates of the cluster's CA",
	  "Shows for each root whether it is the active one, when it expires, "
	  "and how many nodes have a certificate from it. Nodes that do not "
	  "use the active root yet are listed after the table.",
	  "discoctl tls list\n",
	  cmd_tls_list },
	{ "tls rotate", TASK_SECURE, CMD_HTTP | CMD_OWN,
	  "[options]",
	  "Replace the root certificate of the cluster's CA",
	  "Creates a new root and signs it with the old one, so that no node "
	  "is rejected. Nodes of a secure cluster renew their certificates "
	  "automatically, and the old root is removed after six days. "
	  "Requires operator:write.",
	  "discoctl tls rotate\n",
	  cmd_tls_rotate },
	{ "tls join-primary", TASK_SECURE, CMD_HTTP | CMD_OWN,
	  "[options]",
	  "Use the CA of the primary datacenter",
	  "Replaces the root of a secondary datacenter with an intermediate "
	  "certificate from the primary, so that sidecars can connect between "
	  "them. Existing certificates stay valid. Requires operator:write.",
	  "discoctl tls join-primary\n",
	  cmd_tls_join },
	{ "tls ca create", TASK_SECURE, 0,
	  "[options]",
	  "Create a CA for manually managed certificates",
	  "Writes a CA certificate and its private key to DOMAIN-agent-ca.pem "
	  "and DOMAIN-agent-ca-key.pem in the current directory. It needs no "
	  "agent and never overwrites a file.",
	  "discoctl tls ca create -days=3650\n",
	  cmd_tls_ca_create },
	{ "tls cert create", TASK_SECURE, 0,
	  "[options]",
	  "Create a certificate with a manually managed CA",
	  "Writes a certificate and its private key to numbered files in the "
	  "current directory, such as dc1-server-consul-0.pem and "
	  "dc1-server-consul-0-key.pem. Specify one of -server, -client and "
	  "-cli.",
	  "discoctl tls cert create -server -dc=dc1\n",
	  cmd_tls_cert_create },
	{ "keygen", TASK_SECURE, 0,
	  "[options]",
	  "Generate a gossip encryption key",
	  "Prints a random 32-byte key in Base64, for the \"encrypt\" setting "
	  "in disco.conf(5).",
	  "discoctl keygen\n",
	  cmd_keygen },
	{ "keyring", TASK_SECURE, CMD_HTTP | CMD_TABLE,
	  "[options]",
	  "List or change the gossip encryption keys",
	  "Manages the gossip keys of all members of the LAN and WAN pools. "
	  "Run it on a server. The exit status is 1 if a member reports an "
	  "error or does not respond.",
	  "discoctl keyring -list\n"
	  "discoctl keyring -rotate\n",
	  cmd_keyring },

	/* Run the service mesh */
	{ "connect ca get-config", TASK_MESH, CMD_HTTP | CMD_DC,
	  "[options]",
	  "Show the configuration of the cluster's CA",
	  "Prints the configuration of the CA that signs certificates for "
	  "agents and services, as JSON. The private key is hidden.",
	  "discoctl connect ca get-config\n",
	  cmd_ca_get },
	{ "connect ca set-config", TASK_MESH, CMD_HTTP | CMD_DC,
	  "[options]",
	  "Change the configuration of the cluster's CA",
	  "Replaces the CA's configuration. A different PrivateKey creates a "
	  "new root, which the old root signs. If you send back the hidden "
	  "value from get-config, the current key is kept.",
	  "discoctl connect ca set-config -config-file=ca.json\n",
	  cmd_ca_set },
	{ "connect envoy", TASK_MESH, CMD_HTTP | CMD_NS,
	  "[options] [-- ENVOY-OPTIONS]",
	  "Run disco's proxy in place of Envoy",
	  "Runs the proxy of \"connect proxy\" for a registered sidecar, "
	  "because disco cannot configure Envoy. With -bootstrap, it prints "
	  "the file that \"connect sidecar\" reads instead, as Nomad expects. "
	  "That file contains the token. Gateways and settings that need Envoy "
	  "itself are refused.",
	  "discoctl connect envoy -sidecar-for=web\n"
	  "discoctl connect envoy -proxy-id=web-sidecar-proxy -bootstrap\n",
	  cmd_connect_envoy },
	{ "connect proxy", TASK_MESH, CMD_HTTP | CMD_DC,
	  "[options]",
	  "Run the mesh proxy of one service in the foreground",
	  "Runs the proxy that proxyd runs for a whole node, but for one "
	  "service, such as one in a container. It reads its settings from a "
	  "registered sidecar, or from the options if you use -service. Its "
	  "token needs service:write on the service, and read access to the "
	  "upstreams and their nodes.",
	  "discoctl connect proxy -sidecar-for=web\n"
	  "discoctl connect proxy -service=web -upstream=db:9191\n",
	  cmd_connect_proxy },
	{ "connect redirect-traffic", TASK_MESH, CMD_HTTP | CMD_NS,
	  "[options]",
	  "Send a network namespace's traffic through its sidecar",
	  "Installs iptables rules that redirect the inbound and outbound TCP "
	  "connections of a network namespace to a transparent sidecar. It "
	  "replaces its earlier rules, and changes nothing if it fails. Run it "
	  "as root, and never in the host's own namespace.",
	  "discoctl connect redirect-traffic -netns=/ns "
	  "-proxy-uid=101 -proxy-id=proxy\n",
	  cmd_connect_redirect },
	{ "connect sidecar", TASK_MESH, 0,
	  "-c FILE [options]",
	  "Run the mesh proxy from a bootstrap file",
	  "Runs the proxy that a file from \"connect envoy -bootstrap\" "
	  "describes. It takes Envoy's options, and you can omit the command's "
	  "name before them. That lets Nomad start disco's image as it would "
	  "start Envoy's.",
	  "discoctl connect sidecar -c bootstrap.json -l debug\n",
	  cmd_connect_sidecar },
	{ "intention create", TASK_MESH, CMD_HTTP | CMD_DC,
	  "[options] SOURCE DESTINATION",
	  "Allow or deny connections between two services",
	  "Creates an intention. Either name can be '*', which matches every "
	  "service. An intention with exact names takes precedence.",
	  "discoctl intention create web db\n"
	  "discoctl intention create -deny '*' '*'\n",
	  cmd_intention_create },
	{ "intention check", TASK_MESH, CMD_HTTP | CMD_DC,
	  "[options] SOURCE DESTINATION",
	  "Test whether one service may connect to another",
	  "Applies the intentions and the default policy. The exit status is "
	  "0 if the connection is allowed, 1 if it is denied, and 2 on an "
	  "error.",
	  "discoctl intention check web db\n",
	  cmd_intention_check },
	{ "intention get", TASK_MESH, CMD_HTTP | CMD_DC,
	  "[options] ID | SOURCE DESTINATION",
	  "Show one intention",
	  "Shows the intention with this ID, or with exactly these names.",
	  "discoctl intention get web db\n",
	  cmd_intention_get },
	{ "intention list", TASK_MESH, CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options]",
	  "List all intentions",
	  "Lists the intentions that the token may read, in order of "
	  "precedence.",
	  "discoctl intention list\n",
	  cmd_intention_list },
	{ "intention match", TASK_MESH, CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options] SERVICE",
	  "List the intentions that apply to a service",
	  "Lists the intentions for connections to the service, or from it, "
	  "in order of precedence.",
	  "discoctl intention match db\n"
	  "discoctl intention match -source web\n",
	  cmd_intention_match },
	{ "intention delete", TASK_MESH, CMD_HTTP | CMD_DC,
	  "[options] ID | SOURCE DESTINATION",
	  "Delete an intention",
	  "Deletes the intention with this ID, or with exactly these names.",
	  "discoctl intention delete web db\n",
	  cmd_intention_delete },
	{ "config write", TASK_MESH, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] FILE",
	  "Create or replace a configuration entry",
	  "Stores the entry in a JSON or HCL file, or on standard input if "
	  "FILE is -. It warns if the mesh proxy does not act on the entry.",
	  "discoctl config write web-defaults.hcl\n",
	  cmd_config_write },
	{ "config read", TASK_MESH, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options]",
	  "Show a configuration entry",
	  "Prints one entry as JSON.",
	  "discoctl config read -kind=service-intentions -name=db\n",
	  cmd_config_read },
	{ "config list", TASK_MESH, CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options]",
	  "List the configuration entries of a kind",
	  "Prints the name of each entry that the token may read.",
	  "discoctl config list -kind=service-defaults\n",
	  cmd_config_list },
	{ "config delete", TASK_MESH, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options]",
	  "Delete a configuration entry",
	  "Deletes one entry. It is not an error if the entry does not exist.",
	  "discoctl config delete -kind=service-defaults -name=web\n",
	  cmd_config_delete },

	/* Migrate */
	{ "adopt", TASK_MIGRATE, CMD_HTTP,
	  "[options]",
	  "Migrate a datacenter from Consul to disco, or back",
	  "Shows which agent each host runs, which stored entries disco would "
	  "ignore, and the migration steps in order.\n\n"
	  "With -run, it carries out the steps for the servers, one at a "
	  "time. The shell command receives NODE, ADDRESS and STEP in its "
	  "environment. If a step fails, the migration is rolled back. If a "
	  "new server may already have acknowledged writes, it stops instead "
	  "and prints the commands that finish it.",
	  "discoctl adopt\n"
	  "discoctl adopt -run='ssh root@$ADDRESS disco-move $STEP'\n",
	  cmd_adopt },
	{ "snapshot consul", TASK_MIGRATE, 0,
	  "[options] FILE DIR",
	  "Seed a Consul data directory from a snapshot",
	  "Prepares the data directory DIR so that a Consul server starts "
	  "with the state in FILE, as the only voter. Other servers can then "
	  "join it. DIR must contain the server's node-id file. An existing "
	  "raft directory is renamed, not deleted.",
	  "discoctl snapshot consul -address=10.0.0.2:8300 backup.snap "
	  "/var/lib/consul\n",
	  cmd_snapshot_consul },

	/* Register and find services */
	{ "services register", TASK_SERVICES, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] [FILE...]",
	  "Add services to this agent",
	  "Registers the services that the files define, or one service "
	  "described by options. The file format is described in "
	  "disco.conf(5).",
	  "discoctl services register -name=web -port=8080 -tag=v1\n"
	  "discoctl services register web.json\n",
	  cmd_services_register },
	{ "services install", TASK_SERVICES, CMD_ONCE,
	  "[options] SERVICE",
	  "Add a service to this host's configuration",
	  "Reads the service's token from standard input, writes both to a "
	  "file that only the agent can read, and waits until the catalog has "
	  "the service. On a server, it gets the token itself. For other "
	  "hosts, \"discoctl acl service-token\" on a server prints the token. "
	  "Run it as root. Repeat it to change the service.",
	  "discoctl services install -port=8080 -token-file=web.token web\n"
	  "discoctl services install -port=8080 -upstream=api:9191 web\n",
	  cmd_services_install },
	{ "services uninstall", TASK_SERVICES, CMD_ONCE,
	  "[options] SERVICE",
	  "Remove a service from this host's configuration",
	  "Deletes the file that \"discoctl services install\" wrote, reloads "
	  "the agent, and waits until the service has left the catalog. Run it "
	  "as root.",
	  "discoctl services uninstall web\n",
	  cmd_services_uninstall },
	{ "services list", TASK_SERVICES, CMD_HTTP | CMD_TABLE | CMD_OWN,
	  "[options]",
	  "Show this agent's services and where they are defined",
	  "Lists each service of this agent with the file that defines it, or "
	  "notes that it came through the API or from a container.",
	  "discoctl services list\n",
	  cmd_services_list },
	{ "services deregister", TASK_SERVICES, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] [FILE...]",
	  "Remove services from this agent",
	  "Removes the services that the files define, or the instance given "
	  "by -id.",
	  "discoctl services deregister -id=web\n",
	  cmd_services_deregister },
	{ "maint", TASK_SERVICES, CMD_HTTP | CMD_TABLE,
	  "[options]",
	  "Start, end or show maintenance",
	  "Excludes all services of this node, or one of them, from DNS "
	  "answers and from queries for healthy instances. Without options, "
	  "it shows what is in maintenance.",
	  "discoctl maint -enable -service=web -for=30m -reason='new disk'\n"
	  "discoctl maint -disable -service=web\n",
	  cmd_maint },
	{ "catalog services", TASK_SERVICES,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options]",
	  "List the services in the catalog",
	  "Prints the name of every service in the datacenter, whatever its "
	  "health.",
	  "discoctl catalog services -tags\n",
	  cmd_catalog_services },
	{ "catalog nodes", TASK_SERVICES, CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options]",
	  "List the nodes in the catalog",
	  "Prints the name, ID, address and datacenter of each node in the "
	  "catalog.",
	  "discoctl catalog nodes -service=web\n",
	  cmd_catalog_nodes },
	{ "catalog datacenters", TASK_SERVICES, CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options]",
	  "List the datacenters",
	  "Prints the agent's own datacenter, followed by the others in order "
	  "of round-trip time.",
	  "discoctl catalog datacenters\n",
	  cmd_catalog_datacenters },

	/* Use keys, locks and events */
	{ "kv get", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] [KEY_OR_PREFIX]",
	  "Read a key, or all keys with a prefix",
	  "Prints the value of a key. With -recurse or -keys, it lists the "
	  "keys that start with a prefix.",
	  "discoctl kv get app/port\n"
	  "discoctl kv get -recurse app/\n",
	  cmd_kv_get },
	{ "kv put", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] KEY [DATA]",
	  "Write a key",
	  "Creates a key or replaces its value. DATA is literal text, @FILE, "
	  "or - for standard input. Without DATA, the value is empty. A "
	  "single word after KEY is always DATA, even if it starts with a "
	  "dash.",
	  "discoctl kv put app/port 8080\n"
	  "discoctl kv put -ttl=30s app/busy yes\n"
	  "discoctl kv put -cas -modify-index=42 app/config @config.json\n",
	  cmd_kv_put },
	{ "kv delete", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] KEY_OR_PREFIX",
	  "Delete a key, or all keys with a prefix",
	  "Deletes one key. With -recurse, it deletes every key that starts "
	  "with the prefix.",
	  "discoctl kv delete -recurse app/\n",
	  cmd_kv_delete },
	{ "kv export", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] [PREFIX]",
	  "Print keys and values as JSON",
	  "Prints the name, flags and Base64 value of every key with the "
	  "prefix, in the format that \"kv import\" reads.",
	  "discoctl kv export app/ >app.json\n",
	  cmd_kv_export },
	{ "kv import", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] DATA",
	  "Write keys from JSON",
	  "Writes the keys from the output of \"kv export\". DATA is literal "
	  "JSON, @FILE, or - for standard input. If any entry is invalid, "
	  "nothing is written.",
	  "discoctl kv import @app.json\n",
	  cmd_kv_import },
	{ "kv history", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_TABLE | CMD_OWN,
	  "[options] KEY_OR_PREFIX",
	  "Show the previous values of a key",
	  "Lists the versions of a key with their time and author, newest "
	  "first. History must be enabled with \"kv retention set\".",
	  "discoctl kv history app/port\n"
	  "discoctl kv history -index=42 app/config\n"
	  "discoctl kv history -recurse app/\n",
	  cmd_kv_history },
	{ "kv rollback", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_OWN,
	  "[options] KEY_OR_PREFIX",
	  "Restore a previous value of a key",
	  "Writes the value and flags of a previous version to the key, also "
	  "if the key was deleted. The rollback is a new version. With "
	  "-recurse, it restores all keys with a prefix at once, and deletes "
	  "none.",
	  "discoctl kv rollback app/port\n"
	  "discoctl kv rollback -index=42 app/config\n"
	  "discoctl kv rollback -recurse app/\n",
	  cmd_kv_rollback },
	{ "kv purge-history", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_OWN,
	  "[options] KEY_OR_PREFIX",
	  "Remove the previous values of a key",
	  "Removes all previous versions of a key, or of all keys with a "
	  "prefix. The current values do not change.",
	  "discoctl kv purge-history app/password\n",
	  cmd_kv_purge_history },
	{ "kv retention set", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_OWN,
	  "[options] PREFIX",
	  "Enable history for the keys with a prefix",
	  "Creates or replaces the retention rule for a prefix. The prefix / "
	  "stands for all keys. The rule with the longest prefix applies.",
	  "discoctl kv retention set -versions=20 app/\n",
	  cmd_kv_retention_set },
	{ "kv retention list", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_TABLE | CMD_OWN,
	  "[options]",
	  "List the prefixes that have history",
	  "Lists the retention rules, with their limits and the bytes in use.",
	  "discoctl kv retention list\n",
	  cmd_kv_retention_list },
	{ "kv retention delete", TASK_KEYS, CMD_HTTP | CMD_DC | CMD_OWN,
	  "[options] PREFIX",
	  "Disable history for the keys with a prefix",
	  "Deletes a retention rule, and the history of the keys that no "
	  "other rule covers.",
	  "discoctl kv retention delete app/\n",
	  cmd_kv_retention_delete },
	{ "lock", TASK_KEYS, CMD_HTTP | CMD_DC,
	  "[options] PREFIX COMMAND...",
	  "Run a command while holding a lock",
	  "Acquires the lock at the key prefix PREFIX, runs the command, and "
	  "releases the lock when the command exits. If the lock is lost or "
	  "cannot be confirmed for 9 seconds, or longer with -monitor-retry, "
	  "the command and its descendants "
	  "receive SIGTERM, and SIGKILL 5 seconds later. DISCO_FENCING_TOKEN "
	  "holds a number that grows with every holder.",
	  "discoctl lock -timeout=1m locks/backup ./backup.sh\n",
	  cmd_lock },
	{ "watch", TASK_KEYS, CMD_HTTP | CMD_DC,
	  "[options] [COMMAND...]",
	  "Run a command when data changes",
	  "Watches keys, services, nodes, checks or events. The command runs "
	  "once at the start and after each change, with the current data as "
	  "JSON on standard input and the index in CONSUL_INDEX. Without a "
	  "command, the data is printed once.",
	  "discoctl watch -type=service -service=web ./update-proxy.sh\n",
	  cmd_watch },
	{ "event", TASK_KEYS, CMD_HTTP,
	  "[options] [PAYLOAD]",
	  "Send an event to the nodes",
	  "Sends a user event by gossip to all nodes in the datacenter, or to "
	  "those that match the filters. The payload can be about 400 bytes "
	  "long.",
	  "discoctl event -name=deploy -service=web v1.4\n",
	  cmd_event },
	{ "exec", TASK_KEYS, CMD_HTTP | CMD_DC,
	  "[options] [-|COMMAND...]",
	  "Run a command on the remaining Consul agents",
	  "Runs a command on the Consul agents in the cluster that have "
	  "disable_remote_exec set to false. disco agents never run such "
	  "commands. With -, the script is read from standard input.",
	  "discoctl exec -node='^web' uptime\n",
	  cmd_exec },

	/* Run an agent and manage membership */
	{ "agent", TASK_AGENT, CMD_EXEC,
	  "[options]",
	  "Run an agent in the foreground",
	  "Runs discod in the foreground. The options are those of discod(8).",
	  "discoctl agent -server -bootstrap-expect=1 "
	  "-data-dir=/var/lib/disco\n",
	  cmd_agent },
	{ "validate", TASK_AGENT, 0,
	  "[options] FILE_OR_DIRECTORY...",
	  "Check configuration files for errors",
	  "Applies the same checks as a starting agent. For /etc/disco, that "
	  "includes the options of the system service. It does not need a "
	  "running agent.",
	  "discoctl validate /etc/disco\n",
	  cmd_validate },
	{ "reload", TASK_AGENT, CMD_HTTP,
	  "[options]",
	  "Make the agent reread its configuration",
	  "Has the same effect as sending SIGHUP to discod. disco.conf(5) "
	  "lists the settings that a reload can change. The command warns "
	  "about changed settings that need a restart.",
	  "discoctl reload\n",
	  cmd_reload },
	{ "members", TASK_AGENT, CMD_HTTP | CMD_TABLE,
	  "[options]",
	  "List the cluster's members",
	  "Lists the members and their status as this agent sees them through "
	  "gossip. The exit status is 2 if no member matches.",
	  "discoctl members -status=failed\n",
	  cmd_members },
	{ "join", TASK_AGENT, CMD_HTTP,
	  "[options] ADDRESS...",
	  "Join this agent to a cluster",
	  "Contacts existing members at the given addresses. One reachable "
	  "member is enough. Options must come before the addresses.",
	  "discoctl join 10.0.0.2 10.0.0.3\n",
	  cmd_join },
	{ "leave", TASK_AGENT, CMD_HTTP,
	  "[options]",
	  "Leave the cluster and stop the agent",
	  "Announces that this node is leaving, then stops the agent. The "
	  "other members show the node as left instead of failed.",
	  "discoctl leave\n",
	  cmd_leave },
	{ "force-leave", TASK_AGENT, CMD_HTTP,
	  "[options] NODE",
	  "Mark a failed member as having left",
	  "Use this for a node that will not come back. A node that is still "
	  "running rejoins the cluster.",
	  "discoctl force-leave -prune node3\n",
	  cmd_force_leave },

	/* Back up and manage the servers */
	{ "snapshot save", TASK_SERVERS, CMD_HTTP | CMD_DC,
	  "[options] FILE",
	  "Back up the servers' state to a file",
	  "Saves a consistent copy of the servers' state and verifies it. The "
	  "file contains secrets, so only its owner can read it. FILE can also "
	  "be a pipe, a device, or - for standard output.",
	  "discoctl snapshot save backup.snap\n",
	  cmd_snapshot_save },
	{ "snapshot restore", TASK_SERVERS, CMD_HTTP | CMD_DC,
	  "[options] FILE",
	  "Replace the servers' state with a backup",
	  "Replaces the whole state of the servers, including the catalog, "
	  "keys, sessions and prepared queries. Running agents then register "
	  "their services and checks again.",
	  "discoctl snapshot restore backup.snap\n",
	  cmd_snapshot_restore },
	{ "snapshot inspect", TASK_SERVERS, CMD_TABLE,
	  "[options] FILE",
	  "Verify a backup and show its metadata",
	  "Verifies the file's checksums and prints its ID, size, Raft index, "
	  "term and format version. It does not need an agent.",
	  "discoctl snapshot inspect backup.snap\n",
	  cmd_snapshot_inspect },
	{ "operator raft leader", TASK_SERVERS, CMD_HTTP,
	  "[options]",
	  "Print the address of the leader",
	  "Prints the Raft address of the leader, and fails if there is none. "
	  "This command needs no token.",
	  "discoctl operator raft leader\n",
	  cmd_raft_leader },
	{ "operator raft list-peers", TASK_SERVERS,
	  CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options]",
	  "List the servers and show the leader",
	  "Lists the servers that replicate the catalog, and shows which ones "
	  "are voters. Use -stale if the cluster has no leader.",
	  "discoctl operator raft list-peers -stale\n",
	  cmd_list_peers },
	{ "operator raft remove-peer", TASK_SERVERS, CMD_HTTP | CMD_DC,
	  "[options]",
	  "Remove a server from the Raft peers",
	  "Removes the server given by -address or -id. A server that is "
	  "still running is added again automatically.",
	  "discoctl operator raft remove-peer -address=10.0.0.4:8300\n",
	  cmd_remove_peer },
	{ "operator raft transfer-leader", TASK_SERVERS, CMD_HTTP | CMD_DC,
	  "[options]",
	  "Make another server the leader",
	  "Hands leadership to another voter without an election timeout. "
	  "Requires operator:write.",
	  "discoctl operator raft transfer-leader\n",
	  cmd_transfer_leader },
	{ "operator raft recover", TASK_SERVERS, CMD_HTTP | CMD_OWN,
	  "[options]",
	  "Continue with one server after losing quorum",
	  "Run this on a surviving server when the quorum is permanently "
	  "lost. It shows the plan; with -yes, this server becomes the only "
	  "voter. The command refuses if there is a leader, a quorum, or a "
	  "running server with a longer log.\n\n"
	  "Other servers can rejoin after you move their catalog/raft "
	  "directory away.",
	  "discoctl operator raft recover\n"
	  "discoctl operator raft recover -yes\n",
	  cmd_recover },
	{ "operator downgrade", TASK_SERVERS, CMD_HTTP | CMD_DC | CMD_OWN,
	  "[options]",
	  "Prepare the servers for an older version of disco",
	  "Lists what prevents a downgrade of this datacenter, and exits with "
	  "status 0 only if nothing does. With -apply, it turns the newer "
	  "features off and waits until the older version can read every "
	  "server's data. Other writes continue meanwhile.\n\n"
	  "The features stay off until you upgrade again or use -cancel. "
	  "Requires operator:read, and operator:write for a change.",
	  "discoctl operator downgrade -to=0.5\n"
	  "discoctl operator downgrade -to=0.5 -apply\n"
	  "discoctl operator downgrade -cancel\n",
	  cmd_downgrade },
	{ "operator autopilot get-config", TASK_SERVERS, CMD_HTTP | CMD_DC,
	  "[options]",
	  "Show the autopilot settings",
	  "Autopilot decides when a server is healthy, when a new server "
	  "becomes a voter, and when a failed server is removed. This command "
	  "prints its settings.",
	  "discoctl operator autopilot get-config\n",
	  cmd_autopilot_get },
	{ "operator autopilot set-config", TASK_SERVERS, CMD_HTTP | CMD_DC,
	  "[options]",
	  "Change the autopilot settings",
	  "Changes the settings that you specify and keeps the others.",
	  "discoctl operator autopilot set-config -min-quorum=3\n",
	  cmd_autopilot_set },
	{ "operator autopilot state", TASK_SERVERS,
	  CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options]",
	  "Show the health of the servers",
	  "Prints how many servers can fail without losing the quorum, and "
	  "the role, health and last log entry of each server.",
	  "discoctl operator autopilot state -format=json\n",
	  cmd_autopilot_state },
	{ "operator usage instances", TASK_SERVERS,
	  CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options]",
	  "Count the nodes, services and instances",
	  "Prints the size of the datacenter's catalog. \"Billable\" is "
	  "Consul's term for instances that are not proxies or gateways.",
	  "discoctl operator usage instances\n",
	  cmd_usage_instances },

	/* Control access */
	{ "acl", TASK_ACCESS, 0,
	  "",
	  "Manage tokens, policies, roles and auth methods",
	  "",
	  "",
	  NULL },
	{ "acl bootstrap", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options] [FILE]",
	  "Create the first management token",
	  "Creates and prints a token that has every permission. This works "
	  "only once. The secret is random, unless you give a UUID in FILE, "
	  "or on standard input with -.",
	  "discoctl acl bootstrap\n",
	  cmd_acl_bootstrap },
	{ "acl enable-dns", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_OWN,
	  "[options]",
	  "Allow DNS queries for all nodes and services",
	  "DNS queries carry no token. This command creates the policy "
	  "dns-lookup, which may read all nodes and services, and adds it to "
	  "the anonymous token. Requests to the HTTP API without a token get "
	  "the same permissions. Running it again changes nothing.",
	  "discoctl acl enable-dns\n",
	  cmd_acl_enable_dns },
	{ "acl service-token", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_OWN,
	  "[options] SERVICE",
	  "Print the token that registers a service",
	  "Prints the secret of a token that may register the service and "
	  "look up other services. The token is created the first time, and "
	  "the same secret is printed after that. Pass it to \"discoctl "
	  "services install\", or put it in the \"token\" field of the "
	  "service's definition.",
	  "discoctl acl service-token web\n",
	  cmd_acl_service_token },
	{ "acl explain", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_OWN,
	  "[options] TOKEN METHOD|PERMISSION [NAME]",
	  "Explain whether a token has a permission",
	  "Prints yes or no, and the policy and rule that decide. TOKEN is a "
	  "secret, an accessor ID or a prefix of an accessor ID. The second "
	  "argument is an RPC method or a permission, and NAME is the key, "
	  "service or other resource.\n\n"
	  "Your own token needs acl:read. The exit status is 2 for no.",
	  "discoctl acl explain 6a1f service:write web\n"
	  "discoctl acl explain 6a1f KVS.Apply app/config\n",
	  cmd_acl_explain },
	{ "acl set-agent-token", TASK_ACCESS, CMD_HTTP | CMD_DC,
	  "[options] TYPE TOKEN",
	  "Set one of the running agent's tokens",
	  "TOKEN is the secret, @FILE, or - for standard input. TYPE is one "
	  "of:\n\n"
	  "    default      for requests without a token\n"
	  "    dns          for DNS queries; falls back to default\n"
	  "    agent        for the agent's own requests; falls back to "
	  "default\n"
	  "    recovery     for the agent's own API when no server is "
	  "reachable\n"
	  "    master       the same as recovery\n"
	  "    replication  for copying ACLs from the primary datacenter\n"
	  "    external_checks\n"
	  "                 for checks of external services; falls back to "
	  "agent\n"
	  "    config_file_service_registration\n"
	  "                 for services and checks in configuration files",
	  "discoctl acl set-agent-token dns @dns.token\n",
	  cmd_set_agent_token },
	{ "acl token create", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options]",
	  "Create a token",
	  "Creates a token with the given policies, roles and identities, and "
	  "prints it with its secret.",
	  "discoctl acl token create -description='web servers' "
	  "-service-identity=web\n",
	  cmd_token_create },
	{ "acl token list", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options]",
	  "List the tokens",
	  "Lists all tokens, without their secrets.",
	  "discoctl acl token list -format=json\n",
	  cmd_acl_list },
	{ "acl token read", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -id ID",
	  "Show a token",
	  "Prints one token, including its secret.",
	  "discoctl acl token read -self\n",
	  cmd_acl_read },
	{ "acl token update", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -id ID",
	  "Change a token",
	  "The policies, roles and identities that you give replace the "
	  "token's current ones. Use the -append options to add to them "
	  "instead. With -id and no -append option, the kinds that you do not "
	  "give are removed, except for templated policies.",
	  "discoctl acl token update -id=6a1f -merge-policies "
	  "-policy-name=app\n",
	  cmd_token_update },
	{ "acl token clone", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -id ID",
	  "Copy a token",
	  "Creates a token with the same permissions and a new secret.",
	  "discoctl acl token clone -id=6a1f -description=staging\n",
	  cmd_token_clone },
	{ "acl token delete", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] -id ID",
	  "Delete a token",
	  "Deletes a token. Requests that still use it fail with \"ACL not "
	  "found\".",
	  "discoctl acl token delete -id=6a1f\n",
	  cmd_acl_delete },
	{ "acl policy create", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -name NAME",
	  "Create a policy",
	  "Creates a policy, which is a named set of rules that you can "
	  "attach to tokens and roles.",
	  "discoctl acl policy create -name=app -rules=@app.hcl\n",
	  cmd_policy_create },
	{ "acl policy list", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options]",
	  "List the policies",
	  "Lists all policies, without their rules.",
	  "discoctl acl policy list\n",
	  cmd_acl_list },
	{ "acl policy read", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -id ID",
	  "Show a policy",
	  "Prints one policy, including its rules.",
	  "discoctl acl policy read -name=app\n",
	  cmd_acl_read },
	{ "acl policy update", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -id ID",
	  "Change a policy",
	  "Changes the fields that you specify and keeps the others.",
	  "discoctl acl policy update -name=app -rules=@app.hcl\n",
	  cmd_policy_update },
	{ "acl policy delete", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] -id ID",
	  "Delete a policy",
	  "Deletes a policy. Tokens and roles that used it lose its rules.",
	  "discoctl acl policy delete -name=app\n",
	  cmd_acl_delete },
	{ "acl templated-policy list", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options]",
	  "List the templated policies",
	  "Lists the built-in templates, which you can attach to tokens and "
	  "roles instead of writing a policy.",
	  "discoctl acl templated-policy list\n",
	  cmd_template_list },
	{ "acl templated-policy read", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options] -name NAME",
	  "Show a templated policy",
	  "Prints the description, the variable and the rules of a template.",
	  "discoctl acl templated-policy read -name=builtin/dns\n",
	  cmd_template_read },
	{ "acl templated-policy preview", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_TABLE,
	  "[options] -name NAME",
	  "Show the rules of a template for a variable",
	  "Prints the policy that a template stands for. Nothing is stored.",
	  "discoctl acl templated-policy preview -name=builtin/node "
	  "-var=name:node1\n",
	  cmd_template_preview },
	{ "acl role create", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -name NAME",
	  "Create a role",
	  "Creates a role, which is a named set of policies and identities "
	  "that several tokens can share.",
	  "discoctl acl role create -name=deploy -policy-name=app\n",
	  cmd_role_create },
	{ "acl role list", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options]",
	  "List the roles",
	  "Lists all roles with their policies and identities.",
	  "discoctl acl role list\n",
	  cmd_acl_list },
	{ "acl role read", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -id ID",
	  "Show a role",
	  "Prints one role with its policies and identities.",
	  "discoctl acl role read -name=deploy\n",
	  cmd_acl_read },
	{ "acl role update", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -id ID",
	  "Change a role",
	  "Adds the given policies and identities to a role. With -no-merge, "
	  "they replace its current ones.",
	  "discoctl acl role update -id=9c2e -service-identity=web\n",
	  cmd_role_update },
	{ "acl role delete", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] -id ID",
	  "Delete a role",
	  "Deletes a role. Tokens that had it lose its permissions.",
	  "discoctl acl role delete -name=deploy\n",
	  cmd_acl_delete },
	{ "acl auth-method create", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -type TYPE -name NAME",
	  "Create an auth method",
	  "Creates an auth method, which lets users and programs log in with "
	  "a JWT from an issuer that you trust.",
	  "discoctl acl auth-method create -type=jwt -name=ci "
	  "-config=@ci.json\n",
	  cmd_method_create },
	{ "acl auth-method list", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options]",
	  "List the auth methods",
	  "Lists all auth methods, without their configuration.",
	  "discoctl acl auth-method list\n",
	  cmd_acl_list },
	{ "acl auth-method read", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -name NAME",
	  "Show an auth method",
	  "Prints one auth method, including its configuration.",
	  "discoctl acl auth-method read -name=ci\n",
	  cmd_acl_read },
	{ "acl auth-method update", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -name NAME",
	  "Change an auth method",
	  "Changes the fields that you specify and keeps the others.",
	  "discoctl acl auth-method update -name=ci -max-token-ttl=1h\n",
	  cmd_method_update },
	{ "acl auth-method delete", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] -name NAME",
	  "Delete an auth method",
	  "Deletes an auth method and all tokens that were created through it.",
	  "discoctl acl auth-method delete -name=ci\n",
	  cmd_acl_delete },
	{ "acl binding-rule create", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -method NAME -bind-name NAME",
	  "Create a binding rule",
	  "Creates a binding rule, which grants a role, a policy or an "
	  "identity to logins through an auth method.",
	  "discoctl acl binding-rule create -method=ci -bind-name=web\n",
	  cmd_rule_create },
	{ "acl binding-rule list", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options]",
	  "List the binding rules",
	  "Lists the binding rules of all auth methods, or of one.",
	  "discoctl acl binding-rule list -method=ci\n",
	  cmd_acl_list },
	{ "acl binding-rule read", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -id ID",
	  "Show a binding rule",
	  "Prints one binding rule.",
	  "discoctl acl binding-rule read -id=41d7\n",
	  cmd_acl_read },
	{ "acl binding-rule update", TASK_ACCESS,
	  CMD_HTTP | CMD_DC | CMD_NS | CMD_TABLE,
	  "[options] -id ID",
	  "Change a binding rule",
	  "Changes the fields that you specify and keeps the others.",
	  "discoctl acl binding-rule update -id=41d7 -bind-name=release\n",
	  cmd_rule_update },
	{ "acl binding-rule delete", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options] -id ID",
	  "Delete a binding rule",
	  "Deletes a binding rule. Existing tokens keep what the rule granted "
	  "them.",
	  "discoctl acl binding-rule delete -id=41d7\n",
	  cmd_acl_delete },
	{ "acl translate-rules", TASK_ACCESS, CMD_HTTP | CMD_DC,
	  "[options] RULES",
	  "Convert legacy ACL rules",
	  "Prints legacy rules in the syntax that policies use. RULES is "
	  "literal text, @FILE, or - for standard input. With -token-accessor "
	  "or -token-secret, it names a legacy token instead.",
	  "discoctl acl translate-rules @legacy.hcl\n",
	  cmd_translate_rules },
	{ "login", TASK_ACCESS, CMD_HTTP | CMD_DC | CMD_NS,
	  "[options]",
	  "Exchange a JWT for an ACL token",
	  "Logs in through an auth method and writes the secret of the new "
	  "token to a file that only its owner can read.",
	  "discoctl login -method=ci -bearer-token-file=ci.jwt "
	  "-token-sink-file=token\n",
	  cmd_login },
	{ "logout", TASK_ACCESS, CMD_HTTP | CMD_DC,
	  "[options]",
	  "Delete a token that was created by login",
	  "Deletes the token that this command is run with. It works only for "
	  "tokens from \"login\".",
	  "discoctl logout -token-file=token\n",
	  cmd_logout },

	/* Other commands */
	{ "completion", TASK_OTHER, 0,
	  "[options] bash|zsh|fish",
	  "Print a shell completion script",
	  "Prints the commands that make a shell complete command names and "
	  "options. You need this only if the installed completions for bash "
	  "and zsh are not loaded, or for fish.",
	  "discoctl completion bash >>~/.bashrc\n",
	  cmd_completion },
	{ "manual", TASK_OTHER, 0,
	  "[PAGE[#SECTION]]",
	  "Print the manual, a systemd unit or the alert rules",
	  "Prints a page of the manual, or one section of it. Without an "
	  "argument, it lists the pages. The guides are in Markdown. To read "
	  "a man page, pipe it to \"man -l -\".",
	  "discoctl manual troubleshooting\n"
	  "discoctl manual alerts.yml\n",
	  cmd_manual },
	{ "version", TASK_OTHER, CMD_TABLE,
	  "[options]",
	  "Show the version",
	  "Prints the version of disco and the protocol versions that it "
	  "supports.",
	  "discoctl version\n",
	  cmd_version },
};

const size_t ncommands = NELEM(commands);

/* Returns the number of words in name if argv begins with them, otherwise 0. */
static int
words_match(const char *name, int argc, char **argv)
{
	const char	*p = name;
	size_t		 n;
	int		 words = 0;

	while (*p != '\0') {
		n = strcspn(p, " ");
		if (words >= argc || strlen(argv[words]) != n ||
		    strncmp(argv[words], p, n) != 0)
			return 0;
		words++;
		p += n + (p[n] == ' ');
	}
	return words;
}

const struct command *
command_find(int argc, char **argv, int *words)
{
	size_t	i;

	for (i = 0; i < ncommands; i++)
		if (commands[i].run != NULL &&
		    (*words = words_match(commands[i].name, argc, argv)) > 0)
			return &commands[i];
	return NULL;
}

void
command_next_words(int argc, char **argv, struct strs *out)
{
	const char	*rest;
	char		*word;
	size_t		 n;
	int		 a;

	for (size_t i = 0; i < ncommands; i++) {
		rest = commands[i].name;
		for (a = 0; a < argc; a++) {
			n = strlen(argv[a]);
			if (strncmp(rest, argv[a], n) != 0 || rest[n] != ' ')
				break;
			rest += n + 1;
		}
		if (a < argc)
			continue;
		word = xstrndup(rest, strcspn(rest, " "));
		if (!strs_has(out, word))
			strs_add(out, word);
		free(word);
	}
}
