# shellcheck shell=bash
# What the tests with Nomad share.  Sourced after tests/lib.sh.

. tests/interop/peers.sh
peer nomad

# nomad_config NODE DATA-DIR [DRIVER]: prints the settings of a lone server and client.
nomad_config() {
	cat <<C
data_dir = "$2"
bind_addr = "$(ip_of "$1")"
server {
  enabled = true
  bootstrap_expect = 1
}
client {
  enabled = true
  network_interface = "eth0"
  cni_path = "/usr/lib/cni"
  # It shall not look for a cloud around it.
  options = {
    "driver.allowlist" = "${3:-raw_exec}"
    "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce"
  }
}
telemetry { disable_hostname = true }
C
}
nomad_on() { on "$1" env HOME="$T" NOMAD_ADDR="http://$(ip_of "$1"):4646" nomad "${@:2}"; }
nomad_ready() { like '.[0].Status == "ready"' nomad_on "$1" node status -json; }
