# shellcheck shell=bash disable=SC2034 # The tests use the variables.
# What the tests of the Vault CA provider share.  Source it after tests/lib.sh and
# tests/mesh.sh.  Vault runs with TLS on the host $VAULT_NODE.
. tests/interop/peers.sh
peer vault

VAULT_TOKEN=

vault_api() { # METHOD PATH [JSON]
	on "$VAULT_NODE" curl -sS --fail-with-body -m "$HANGS_S" --cacert "$T/vault.pem" -X "$1" \
	    -H "X-Vault-Token: $VAULT_TOKEN" ${3:+-d "$3"} "$VAULT_URL/v1/$2"
}
vault_start() {
	HOME=$T run_on "$VAULT_NODE" vault.log vault server -config "$T/vault.hcl"
	VAULT_PID=$!
	eventually "Vault responds" vault_api GET sys/seal-status
}
vault_unseal() {
	like '.sealed | not' vault_api PUT sys/unseal "$(jq '{ key: .keys[0] }' "$T/vault.init")" &&
	    awaited vault_api GET sys/mounts >/dev/null
}
vault_up() { # NODE
	VAULT_NODE=$1 VAULT_URL=https://$(ip_of "$1"):8200
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=vault \
	    -addext "subjectAltName = IP:$(ip_of "$1")" -keyout "$T/vault.key" -out "$T/vault.pem" 2>/dev/null
	cat >"$T/vault.hcl" <<-C
	storage "file" { path = "$T/vault.data" }
	listener "tcp" { address = "$(ip_of "$1"):8200" tls_cert_file = "$T/vault.pem" tls_key_file = "$T/vault.key" }
	disable_mlock = true
	C
	vault_start
	vault_api PUT sys/init '{ "secret_shares": 1, "secret_threshold": 1 }' >"$T/vault.init"
	VAULT_TOKEN=$(jq -r .root_token "$T/vault.init")
	check "Vault is unsealed" vault_unseal
}

vault_mount() { vault_api POST "sys/mounts/$1" '{ "type": "pki", "config": { "max_lease_ttl": "87600h" } }'; }
vault_root() { # PATH
	vault_mount "$1" &&
	    vault_api POST "$1/root/generate/internal" "{ \"common_name\": \"$1\", \"key_type\": \"ec\", \"ttl\": \"87600h\" }"
}
# vault_subordinate PATH ISSUER-PATH: a root that is itself an intermediate.
vault_subordinate() {
	local request signed
	vault_mount "$1" &&
	    request=$(vault_api POST "$1/intermediate/generate/internal" '{ "key_type": "ec" }' |
	        jq "{ csr: .data.csr, common_name: \"$1\", ttl: \"43800h\" }") &&
	    signed=$(vault_api POST "$2/root/sign-intermediate" "$request" |
	        jq '{ certificate: (.data.certificate + "\n" + .data.issuing_ca) }') &&
	    vault_api POST "$1/intermediate/set-signed" "$signed"
}
# vault_policy ROOT-PATH...: creates the policy "mesh" from the guide, for these roots.
vault_policy() {
	local root
	for root; do
		grep '^path "' docs/guides/service-mesh.md | sed "s/connect-root/$root/"
	done | sort -u | jq -Rs '{ policy: . }' >"$T/policy.json"
	vault_api PUT sys/policies/acl/mesh "@$T/policy.json"
}
# vault_approle TTL MAX-TTL: sets ROLE_ID and SECRET_ID.
vault_approle() {
	vault_api POST sys/auth/approle '{ "type": "approle" }'
	vault_api POST auth/approle/role/mesh "{ \"token_policies\": \"mesh\", \"token_no_default_policy\": true,
	    \"token_ttl\": \"$1\", \"token_max_ttl\": \"$2\" }" >/dev/null
	ROLE_ID=$(vault_api GET auth/approle/role/mesh/role-id | jq -r .data.role_id)
	SECRET_ID=$(vault_api POST auth/approle/role/mesh/secret-id '{}' | jq -r .data.secret_id)
}

# ca_edit NODE JQ-EXPRESSION: changes the configuration that the API shows, and writes it back.
ca_edit() {
	http "$1" /v1/connect/ca/configuration | jq "$2" >"$T/ca.json" &&
	    ctl "$1" connect ca set-config -config-file "$T/ca.json"
}
active_root() { http "$1" /v1/connect/ca/roots | jq -er '.Roots[] | select(.Active) | .RootCert'; }
active_signer() { http "$1" /v1/connect/ca/roots | jq -er '.Roots[] | select(.Active) | .IntermediateCerts[-1]'; }
# leaf_under NODE SERVICE ROOT: does the service's certificate lead to that root?
leaf_under() {
	echo "$3" >"$T/root.pem"
	http "$1" "/v1/agent/connect/ca/leaf/$2" | tee "$T/leaf.json" | jq -er .CertPEM >"$T/leaf.pem" ||
	    { cat "$T/leaf.json"; return 1; }
	openssl verify -partial_chain -trusted "$T/root.pem" -untrusted "$T/leaf.pem" "$T/leaf.pem"
}
under_vault() { leaf_under "$1" "$2" "$(vault_api GET "$3/ca/pem")"; } # NODE SERVICE PATH

# start_calls NODE: calls db through the port 9191 until stop_calls.
start_calls() {
	while [ ! -e "$T/stop" ]; do
		is db app "$1" call 9191 && echo ok
		sleep 0.5
	done >"$T/calls" 2>&1 &
	CALLS=$!
}
calls_beyond() { [ "$(wc -l <"$T/calls")" -gt "$1" ]; }
calls_go_on() { eventually "the calls go on" calls_beyond $(($(wc -l <"$T/calls") + 1)); }
stop_calls() {
	calls_go_on
	touch "$T/stop"
	wait "$CALLS"
	check "no connection has failed" no_match -v '^ok$' "$T/calls"
}
