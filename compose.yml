# Three hosts, each with an agent and a web server.  node1 is the server.  Build
# the image with "make image", then run:
#
#	docker compose up -d
#	docker exec node1 consul members
#	dig @10.0.0.2 -p 8600 web.service.consul
#	docker compose stop web2		(10.0.0.3 leaves the answer)
#
# Each agent keeps its state in a volume.  A client that starts before the server
# exits, and the engine restarts it.

# A host only holds an address, so that its agent and its web server can stop
# and start on their own.
x-host: &host
  image: docker.io/library/busybox
  command: sleep infinity
  stop_signal: SIGKILL
  restart: unless-stopped
  extra_hosts: [ "node1:10.0.0.2", "node2:10.0.0.3", "node3:10.0.0.4" ]

x-web: &web
  image: docker.io/library/busybox
  command: sh -c 'echo hello >/tmp/index.html && exec httpd -f -p 8080 -h /tmp'
  stop_signal: SIGKILL
  restart: unless-stopped

x-agent: &agent
  image: localhost/disco
  restart: unless-stopped
  environment:
    CONSUL_LOCAL_CONFIG: |
      {
        "addresses": { "dns": "0.0.0.0" },
        "service": {
          "name": "web",
          "port": 8080,
          "check": { "http": "http://localhost:8080/", "interval": "5s" }
        }
      }

services:
  host1: { <<: *host, networks: { hosts: { ipv4_address: 10.0.0.2 } } }
  host2: { <<: *host, networks: { hosts: { ipv4_address: 10.0.0.3 } } }
  host3: { <<: *host, networks: { hosts: { ipv4_address: 10.0.0.4 } } }

  web1: { <<: *web, network_mode: "service:host1" }
  web2: { <<: *web, network_mode: "service:host2" }
  web3: { <<: *web, network_mode: "service:host3" }

  node1:
    <<: *agent
    container_name: node1
    network_mode: service:host1
    volumes: [ "node1:/data" ]
    command: agent -node node1 -advertise 10.0.0.2 -data-dir /srv/data --config-file /srv/consul.json -server -bootstrap-expect=1
  node2:
    <<: *agent
    container_name: node2
    network_mode: service:host2
    volumes: [ "node2:/data" ]
    command: agent -node node2 -advertise 10.0.0.3 -data-dir /srv/data --config-file /srv/consul.json -join node1
  node3:
    <<: *agent
    container_name: node3
    network_mode: service:host3
    volumes: [ "node3:/data" ]
    command: agent -node node3 -advertise 10.0.0.4 -data-dir /srv/data --config-file /srv/consul.json -join node1

networks:
  hosts:
    ipam: { config: [ { subnet: 10.0.0.0/24 } ] }

volumes: { node1: {}, node2: {}, node3: {} }
