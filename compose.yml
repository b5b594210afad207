# A cluster of one server and two clients.  Build the image with "make image",
# then run:
#
#	docker compose up -d		(or podman-compose up -d)
#	docker exec node1 consul members
#
# To define a node's services and checks, mount a file at /srv/consul.json.  Each
# node keeps its state in a volume.  A client that starts before the server
# exits, and the engine restarts it.

x-host: &host
  image: localhost/disco
  restart: unless-stopped
  extra_hosts: [ "node1:10.0.0.2", "node2:10.0.0.3", "node3:10.0.0.4" ]

services:
  node1:
    <<: *host
    container_name: node1
    hostname: node1
    networks: { hosts: { ipv4_address: 10.0.0.2 } }
    volumes: [ "node1:/data" ]
    command: agent -node node1 -advertise 10.0.0.2 -data-dir /srv/data --config-file /srv/consul.json -server -bootstrap-expect=1
  node2:
    <<: *host
    container_name: node2
    hostname: node2
    networks: { hosts: { ipv4_address: 10.0.0.3 } }
    volumes: [ "node2:/data" ]
    command: agent -node node2 -advertise 10.0.0.3 -data-dir /srv/data --config-file /srv/consul.json -join node1
  node3:
    <<: *host
    container_name: node3
    hostname: node3
    networks: { hosts: { ipv4_address: 10.0.0.4 } }
    volumes: [ "node3:/data" ]
    command: agent -node node3 -advertise 10.0.0.4 -data-dir /srv/data --config-file /srv/consul.json -join node1

networks:
  hosts:
    ipam: { config: [ { subnet: 10.0.0.0/24 } ] }

volumes: { node1: {}, node2: {}, node3: {} }
