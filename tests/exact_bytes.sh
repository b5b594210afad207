# shellcheck shell=bash
# The host that exact_bytes.py runs on.  Sourced after tests/lib.sh and tests/mesh.sh.
#
# The service db has a sidecar.  The TLS peer is the native service "peer", which
# is both a caller and an upstream of db.

leaf_saved() {
	http node1 /v1/agent/connect/ca/leaf/peer | jq -er '.CertPEM, .PrivateKeyPEM' >"$T/peer.pem"
}

exact_bytes_up() {
	local pem=$T/node1/https.pem key=$T/node1/https.key port
	net_up 1
	# Small buffers make writes block early.
	on node1 ip link set lo mtu 4000
	on node1 sysctl -qw net.ipv4.tcp_{r,w}mem='4096 32768 32768' || finish
	check "a certificate for HTTPS" openssl req -x509 -days 2 -nodes -subj /CN=node1 \
	    -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout "$key" -out "$pem"
	echo "{ \"connect\": { \"enabled\": true, \"proxyd\": true }, \"ports\": { \"https\": 8501 },
	    \"cert_file\": \"$pem\", \"key_file\": \"$key\" }" >"$T/node1/consul.json"
	server node1 || finish
	eventually "the peer is registered" register node1 \
	    '{ "Name": "peer", "Address": "127.0.0.1", "Port": 7000, "Connect": { "Native": true } }'
	eventually "the catalog has it" like 'length == 1' http node1 /v1/health/connect/peer
	eventually "it has a certificate" leaf_saved
	check "db's sidecar is registered" register node1 "$(proxy_json db 21000 5432 \
	    "$(upstream peer 9191 "$PATIENT"), $(upstream nothing 9192)")"
	for port in 21000 9191 9192; do
		eventually "it listens on port $port" listens node1 $port || finish
	done
}

# Gives the service web a transparent sidecar, and exports the peer's virtual address.
exact_bytes_transparent() {
	check "web's sidecar is registered" register node1 '{ "Name": "web-proxy", "Kind": "connect-proxy",
	    "Port": 21001, "Proxy": { "DestinationServiceName": "web", "Mode": "transparent",
	    "Config": { "external": true, "handshake_timeout_ms": 180000 },
	    "Upstreams": [ '"$(upstream peer 9193 "$PATIENT")"' ] } }'
	transparent_sidecar node1 web-proxy.log -proxy-id web-proxy
	eventually "it listens" listens node1 15001 || finish
	check "the traffic is redirected" redirect_traffic node1
	VIRTUAL=$(awaited virtual_address node1 peer)
	export VIRTUAL
}

# Starts an ingress gateway whose listener reaches the peer.
exact_bytes_gateway() {
	check "the gateway has an entry" is true api node1 PUT /v1/config '{ "Kind": "ingress-gateway",
	    "Name": "gate", "Listeners": [ { "Port": 9194, "Services": [ { "Name": "peer" } ] } ] }'
	check "it waits for a busy peer" is true api node1 PUT /v1/config \
	    '{ "Kind": "service-resolver", "Name": "peer", "ConnectTimeout": "180s" }'
	run_on node1 gate.log "$BIN/discoctl" connect envoy -gateway=ingress -register -service gate -address :8888
	eventually "it listens" listens node1 9194 || finish
}

exact_bytes() { # mesh|gateway|transparent|https|outages PEER...
	check "the comparison ends" compare_bytes "$@"
	said "$T/said"
}
compare_bytes() {
	on node1 env PROXYD="$(child_pid node1 proxyd)" \
	    python3 -BS tests/exact_bytes.py "$1" "$T/peer.pem" "${@:2}" >"$T/said"
}
