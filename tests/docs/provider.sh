# An identity provider that publishes its key over HTTPS and issues JWTs.
# Sourced by bash after tests/docs/lib.sh.
# shellcheck shell=bash

PROVIDER=$T/provider

base64url() { basenc -w 0 --base64url | tr -d =; }

# provider_start NODE NAME MACHINE...: serves https://NAME on that host.  The
# machines resolve the name and trust its certificate.
provider_start() {
	local host=$1 name=$2 modulus n
	shift 2
	mkdir -p "$PROVIDER/site/.well-known"
	check "the provider has a key" openssl req -x509 -newkey rsa:2048 -nodes \
	    -subj "/CN=$name" -addext "subjectAltName=DNS:$name" \
	    -keyout "$PROVIDER/key.pem" -out "$PROVIDER/cert.pem"
	modulus=$(openssl rsa -in "$PROVIDER/key.pem" -noout -modulus |
	    cut -d = -f 2 | basenc -d --base16 | base64url)
	jq -n --arg n "$modulus" \
	    '{ keys: [{ kty: "RSA", kid: "1", e: "AQAB", n: $n }] }' \
	    >"$PROVIDER/site/keys"
	jq -n --arg url "https://$name" '{ issuer: $url, jwks_uri: ($url + "/keys"),
	    id_token_signing_alg_values_supported: ["RS256"] }' \
	    >"$PROVIDER/site/.well-known/openid-configuration"
	run_on "$host" provider.log env -C "$PROVIDER/site" openssl s_server \
	    -quiet -accept 443 -WWW -cert ../cert.pem -key ../key.pem
	for n; do
		echo "$(ip_of "$host") $name" >>"$(machine "$n")/etc/hosts"
		cat "$PROVIDER/cert.pem" \
		    >>"$(machine "$n")/etc/ssl/certs/ca-certificates.crt"
	done
	eventually "the provider listens" listens "$host" 443
}

# provider_jwt CLAIMS: prints a JWT with this JSON object, valid for an hour.
provider_jwt() {
	local text
	text=$(printf '{"alg":"RS256","kid":"1"}' | base64url)
	text+=.$(jq -cj '.iat = (now | floor) | .exp = .iat + 3600' <<<"$1" | base64url)
	echo "$text.$(printf %s "$text" |
	    openssl dgst -sha256 -sign "$PROVIDER/key.pem" | base64url)"
}
