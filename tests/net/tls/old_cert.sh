# A node certificate that is due for renewal.  Sourced after tests/lib.sh.

# age_cert NODE DNS-NAME SECURE-DIR SERVER-SECURE-DIR: replaces the node's certificate
# with one that is near its end, signed by the server's CA.
age_cert() {
	local d=$T/old
	rm -rf "$d" && mkdir "$d" && cp "$4"/ca*.pem "$d" && : >"$d/index" && echo 77 >"$d/serial"
	cat >"$d/conf" <<-C
		[ca]
		default_ca = here
		[here]
		database = $d/index
		serial = $d/serial
		new_certs_dir = $d
		default_md = sha256
		policy = any
		copy_extensions = copy
		[any]
		commonName = supplied
	C
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout "$d/key" -subj "/CN=$1" \
	    -addext "subjectAltName=DNS:$2,URI:spiffe://x.consul/agent/client/dc/dc1/id/$1" -addext "extendedKeyUsage=serverAuth,clientAuth" -out "$d/req" &&
	    openssl ca -batch -notext -config "$d/conf" -cert "$d/ca.pem" -keyfile "$d/ca-key.pem" -in "$d/req" -out "$d/cert" \
	    -startdate "$(date -u -d '2 years ago' +%Y%m%d%H%M%SZ)" -enddate "$(date -u -d '60 days' +%Y%m%d%H%M%SZ)" &&
	    cat "$d/cert" "$d/ca.pem" "$d/key" >"$3/node.pem"
}
