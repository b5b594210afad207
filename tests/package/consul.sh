# What the tests of the packages named consul share.  Sourced by bash, after
# tests/lib.sh and tests/machines.sh.  node1 is the host, and node2 the web server.
# shellcheck shell=bash

ARCH=$(dpkg --print-architecture)
URL=http://node2
RELEASED=$T/released
need zip
need unzip
need rpmbuild rpm
need createrepo_c createrepo-c

# release VERSION: adds that version to the archives and the repository.
release() {
	make -s BUILD="$RELEASED" STATIC_FILES="$BUILD/static" ARCH="$ARCH" AS="$1" repo
}

# publish: serves the versions 1.20.5 and 1.20.6 below $URL/dist and $URL/repo.
publish() {
	check "the static file is built" make -s BUILD="$BUILD" static ARCH="$ARCH"
	check "make repo AS=1.20.5" release 1.20.5
	check "make repo AS=1.20.6" release 1.20.6
	[ "$FAILED" -eq 0 ] || finish
	run_on node2 www.log python3 -m http.server --directory "$RELEASED" 80
	eventually "they are published" listens node2 80
}

new_host() {
	discard node1
	boot node1
	booted node1 || finish
}
host() { in_machine node1 sh -ec "$*"; }
unit() { host "systemctl show --value -p $1 consul"; } # PROPERTY
agent_is() { like ".Config.Version == \"$1\"" http node1 /v1/agent/self; } # VERSION

# add_apt_source OPTIONS: adds a line of the form that sites have for Consul.
add_apt_source() {
	host ". /etc/os-release
	    echo \"deb [$1] $URL/repo \$VERSION_CODENAME main\" >/etc/apt/sources.list
	    apt-get -q update"
}

# life INSTALL UPGRADE REMOVE: these commands install 1.20.5, upgrade it, and remove it.
life() {
	local pid
	check "$1" host "$1"
	[ "$FAILED" -eq 0 ] || finish
	check "  consul has that version" is "Consul v1.20.5" host "consul version | head -n 1"
	check "  the directories belong to consul" is "consul consul" \
	    host "stat -c %U /etc/consul.d /opt/consul | xargs"
	check "  the service is not started" is inactive unit ActiveState
	check "  nor enabled" is disabled unit UnitFileState
	check "  name lookups wait for the agent" host "systemctl cat disco-wait.service"
	check "  there is a unit for watches" host "systemctl cat disco-watch@.service"
	host "echo 'server = true, bootstrap_expect = 1' >>/etc/consul.d/consul.hcl"
	check "  it starts" host "systemctl enable --now consul"
	eventually "  and stores a key" put node1 key value
	check "  as the user consul, in a sandbox" \
	    host "discoctl status | grep '^catalogd .* consul .*seccomp'"
	host "echo 'node_meta { rack = \"a\" }' >/etc/consul.d/meta.hcl; systemctl reload consul"
	eventually "  it reloads" like '.Meta.rack == "a"' http node1 /v1/agent/self

	pid=$(unit MainPID)
	check "$2" host "$2"
	check "  the agent has restarted" differ "$pid" "$(unit MainPID)"
	check "  with the new version" agent_is 1.20.6
	eventually "  and has its data" is value host "consul kv get key"

	check "$3" host "$3"
	check "  the agent has stopped" is inactive unit ActiveState
	check "  the program is gone" no_file "$(machine node1)/usr/bin/consul"
	check "  the data remains" host "test -d /opt/consul/catalog"
	check "  and so does the configuration" host "grep bootstrap_expect /etc/consul.d/consul.hcl*"
}

deb_life() {
	life "apt-get -qy install 'consul=1.20.5*'" "apt-get -qy upgrade" "apt-get -qy remove consul"
	check "apt-get -qy purge consul" host "apt-get -qy purge consul"
	check "  the data still remains" host "test -d /opt/consul/catalog"
}

# replaces INSTALL-OLD INSTALL-NEW: the first command installs a stand-in for HashiCorp's
# package of 1.20.6, which owns the directories and the configuration files.
replaces() {
	check "a package like Consul's is installed" host "$1"
	host "useradd --system consul; chown consul /opt/consul
	    echo 'node_name = \"kept\"' >>/etc/consul.d/consul.hcl
	    echo DISCO_TEST=kept >/etc/consul.d/consul.env"
	check "$2 replaces it" host "$2"
	check "  the service starts" host "systemctl start consul"
	check "  with the site's configuration" \
	    like '.Config.NodeName == "kept"' http node1 /v1/agent/self
	check "  and its environment" host "grep -qz DISCO_TEST=kept /proc/$(unit MainPID)/environ"
}

starts() { host "wc -l </run/starts; : >/run/starts"; }
program() { host "grep -qF 'disco stands in' /proc/$(unit MainPID)/exe && echo disco || echo other"; }

# switches TO-CONSUL TO-DISCO: the commands replace the packages with each other, while
# disco's service runs.
switches() {
	host "mkdir -p /etc/systemd/system/consul.service.d; : >/run/starts
	    printf '[Service]\nExecStartPre=+/bin/sh -c \"echo >>/run/starts\"\n' \
	    >/etc/systemd/system/consul.service.d/count.conf; systemctl daemon-reload"
	check "$1 goes back" host "$1"
	check "  and restarts the service once" is 1 starts
	check "  with Consul" is other program
	check "$2 replaces a running Consul" host "$2"
	check "  and restarts the service once" is 1 starts
	check "  with disco" is disco program
	host ": >/opt/consul/mdb"
	check "with a fence, going back prints what to do" \
	    says "Consul cannot start on /opt/consul" host "$1 2>&1"
	check "  and does not restart the service" is 0 starts
	check "  so disco still runs" is disco program
	host "rm /opt/consul/mdb"
	check "disco's package can be installed again" host "$2"
	check "  and its program runs" host "[ /proc/$(unit MainPID)/exe -ef /usr/bin/consul ]"
}

# Consul's package restarts the service when another package replaces it.
# shellcheck disable=SC2034 # The tests use it.
STAND_IN_RESTART='systemctl daemon-reload; systemctl try-restart consul'
stand_in_files() { # DIRECTORY
	mkdir -p "$1/etc/consul.d" "$1/opt/consul" "$1/usr/lib/systemd/system"
	install -D /bin/sleep "$1/usr/bin/consul"
	printf '[Service]\nExecStart=/usr/bin/consul infinity\n' \
	    >"$1/usr/lib/systemd/system/consul.service"
	printf '# A comment.\ndata_dir = "/opt/consul"\n' >"$1/etc/consul.d/consul.hcl"
	: >"$1/etc/consul.d/consul.env"
}
