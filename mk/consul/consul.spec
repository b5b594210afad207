# The RPM named consul.  mk/packages defines the version, and prepares the files in "tree".

# The program is finished and may be for another processor, so rpmbuild must not touch it.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio
# The package records neither the machine nor the time of its build.
%global _buildhost disco
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: consul
# Consul's packages have no epoch, so "dnf upgrade" never prefers one of them.
Epoch: 1
Version: %{consul_version}
Release: %{consul_revision}
Summary: disco service discovery, in place of Consul
License: ISC, and the licenses of the libraries in /usr/share/doc/consul/copyright
AutoReqProv: no
Recommends: ca-certificates shadow-utils
OrderWithRequires: /bin/sh coreutils grep shadow-utils systemd

%description
disco is a service discovery system that is compatible with Consul. This
package has the command, the service, the user and the directories that
Consul's package has. It does not contain Consul.

%install
cp -a %{tree}/. %{buildroot}
mkdir -p %{buildroot}/etc/consul.d %{buildroot}/opt/consul
touch %{buildroot}/etc/consul.d/consul.hcl %{buildroot}/etc/consul.d/consul.env

# Lua scriptlets add no dependency.  arg[2] counts the versions that are installed afterwards.
%post -p <lua>
consul_step = tonumber(arg[2]) > 1 and "upgrade" or "install"
assert(os.execute("/usr/lib/consul/setup " .. consul_step))

%posttrans -p <lua>
-- The old package's scripts have run by now.  All scriptlets share the global variables.
if consul_step ~= "install" then
	os.execute("/usr/lib/consul/setup restart")
end

%preun -p <lua>
if tonumber(arg[2]) == 0 then
	os.execute("/usr/lib/consul/setup remove")
else
	os.execute("grep -qF 'disco stands in for' /usr/bin/consul || /usr/lib/consul/setup yield")
end

%files
/usr/bin/*
/usr/lib/cni/consul-cni
/usr/lib/consul
/usr/lib/systemd/system/consul.service
/usr/lib/systemd/system/disco-wait.service
/usr/lib/systemd/system/disco-watch@.service
/usr/share/disco
%license /usr/share/doc/consul
%doc /usr/share/man/man*/*
# Consul's package owns these.  rpm would remove them with it unless this one claims them.
%ghost %dir /etc/consul.d
%ghost %dir /opt/consul
%ghost %config(noreplace) /etc/consul.d/consul.hcl
%ghost %config(noreplace) /etc/consul.d/consul.env
