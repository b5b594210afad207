# HAProxy and nginx as the manual configures them, on node4.  Sourced by bash, after
# tests/lib.sh.
#
# A test sets the port of each service in HAPROXY and NGINX, and the token of nginx's
# watches in WATCH_TOKEN.

need nginx nginx-light

declare -A HAPROXY NGINX

# start_haproxy DNS-PORT
start_haproxy() {
	local name
	{
		printf 'defaults\n mode http\n timeout connect 1m\n timeout check 1m\n'
		sed -n "/^resolvers disco/,/^frontend www/{ /^frontend/d; s/:8600/:$1/; p; }" docs/guides/dns.md
		for name in "${!HAPROXY[@]}"; do
			sed -n "/^frontend www/,/server-template/{ s/:80\$/:${HAPROXY[$name]}/; s/www/$name-in/; s/web/$name/g; p; }" \
			    docs/guides/dns.md
		done
	} >"$T/haproxy.cfg"
	run_on node4 haproxy.log haproxy -n 100 -f "$T/haproxy.cfg"
}

# nginx_handler NAME DIR: prints the recipe's handler for a service, with DIR as /etc/nginx.
nginx_handler() {
	sed -n "/web-upstream <<'EOF'\$/,/^EOF\$/p" docs/guides/recipes.md |
	    sed "1d; \$d; s/web/$1/g; s,/etc/nginx,$2,"
}

# start_watch NAME: runs the recipe's handler.  Like its unit, it starts a watch that has failed again.
start_watch() {
	local options
	nginx_handler "$1" "$T/nginx" | install /dev/stdin "$T/bin/$1-upstream"
	read -ra options < <(sed -n "s/.*WATCH_OPTS=\"\(.*web-upstream\)\".*/\1/p" docs/guides/recipes.md | sed "s/web/$1/g")
	mkdir "$T/nginx/$1"
	run_on node4 watch.log env -C "$T/nginx/$1" PATH="$T/bin:$PATH" CONSUL_HTTP_TOKEN="${WATCH_TOKEN:-}" \
	    sh -c 'while :; do "$@"; sleep 1; done' sh "$BIN/discoctl" watch "${options[@]}"
}

# The handler's commands nginx and systemctl act on this nginx.  The reload reports no errors.
start_nginx() {
	local name
	mkdir -p "$T/bin" "$T/nginx/conf.d"
	printf '#!/bin/sh\nexec %s -e %s -c %s "$@"\n' "$(command -v nginx)" "$T/node4/nginx.log" "$T/nginx/conf" |
	    install /dev/stdin "$T/bin/nginx"
	printf '#!/bin/sh\nkill -HUP "$(cat %s)"\n' "$T/nginx/pid" | install /dev/stdin "$T/bin/systemctl"
	{
		echo "pid $T/nginx/pid; events {} http { access_log off; include $T/nginx/conf.d/*.conf;"
		printf "%s_temp_path $T/nginx/tmp; " client_body proxy fastcgi uwsgi scgi
		echo "}"
	} >"$T/nginx/conf"
	on node4 "$T/bin/nginx" && awaited test -s "$T/nginx/pid" || return
	for name in "${!NGINX[@]}"; do
		start_watch "$name"
		awaited test -s "$T/nginx/$name/loaded" || return
		echo "server { listen ${NGINX[$name]}; location / { proxy_pass http://$name; } }" >"$T/nginx/conf.d/$name.conf"
	done
	"$T/bin/systemctl"
}
