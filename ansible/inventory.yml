# An inventory for cluster.yml, with the hosts of docs/guides/secure-cluster.md.
all:
  children:
    disco_servers:
      hosts:
        node1:
        node2:
        node3:
    disco_clients:
      hosts:
        node4:
  vars:
    # These keys of disco.conf(5) expose the metrics.  Port 8501 serves the
    # whole API, so open it only to Prometheus.
    disco_config:
      telemetry: { prometheus_retention_time: 1h }
      addresses: { https: 0.0.0.0 }
      ports: { https: 8501 }
