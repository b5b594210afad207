# Prometheus alert rules for disco.  List this file under rule_files in
# prometheus.yml, and use one scrape job per datacenter.  See
# docs/guides/secure-cluster.md for the setup and docs/reference/metrics.md for
# the metrics.  The manual is installed in /usr/share/doc/disco.
groups:
  - name: disco
    rules:
      # If all servers are down, they report nothing. The second condition
      # detects that from the clients, which then know no server.
      - alert: DiscoNoLeader
        expr: >-
          max by (job) (consul_raft_has_leader) == 0
          or max by (job) (consul_consul_known_servers) == 0 unless on (job) consul_raft_has_leader
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}: the cluster has no leader"
          description: >-
            Writes, registrations and locks fail. More than half of the servers
            must be running and connected. If they are permanently lost, see
            docs/guides/recovery.md.

      # An isolated agent sees all others as failed, so this rule and the next
      # use the median of all agents.
      - alert: DiscoServerMissing
        expr: >-
          quantile by (job) (0.5, consul_serf_lan_failed_servers) > 0
          and on (job) max by (job) (consul_raft_has_leader) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}: a server has failed"
          description: >-
            The cluster still has a leader, but tolerates fewer failures. Run
            "discoctl members" to find the server.

      - alert: DiscoServersDiffer
        expr: max by (job) (consul_condition{kind="servers-differ"}) == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}: the servers hold different data"
          description: >-
            The result of a read depends on the server. Run "discoctl doctor" to
            see the groups, and follow docs/guides/recovery.md.

      - alert: DiscoNodeFailed
        expr: quantile by (job) (0.5, consul_serf_lan_failed - consul_serf_lan_failed_servers) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} client node(s) have failed"
          description: >-
            Their agents do not respond. Run "discoctl members" to find them,
            and give "discoctl force-leave" the name of one that will not return.

      # A sidecar is down whenever its service is.
      - alert: DiscoServiceDown
        expr: >-
          max by (job, service) (consul_state_service_down) == 1
          unless on (job, service) label_replace(consul_state_service_down,
          "service", "$1-sidecar-proxy", "service", "(.*)")
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.service }} has no healthy instance"
          description: >-
            Every instance is critical, so DNS returns no address. Run "discoctl
            why {{ $labels.service }}" for the cause.

      - alert: DiscoRegistrationRefused
        expr: consul_agent_refused > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the servers reject {{ $value }} registration(s)"
          description: >-
            A token lacks a permission, so these registrations do not reach the
            catalog. Run "discoctl doctor" on that node to see the service, the
            token and the permission.

      - alert: DiscoTokenEnds
        expr: max by (job, instance) (consul_condition{kind=~"(service-)?token-(invalid|expiring)"}) == 1
          unless on (job, instance) consul_agent_refused > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: a stored token expires soon or no longer works"
          description: >-
            Run "discoctl doctor" on that node to see whose token it is.

      - alert: DiscoMaintenanceForgotten
        expr: consul_agent_endless_maintenance > 0
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: maintenance mode has been on for a day and has no end time"
          description: >-
            Run "discoctl maint" on that node to see the reason, and add
            -disable to end it. Maintenance that is started with "-enable
            -for=2h" ends automatically.

      - alert: DiscoCertificateEnds
        expr: consul_agent_tls_cert_expiry < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: a certificate expires in {{ $value | humanizeDuration }}"
          description: >-
            Renew the certificate and run "discoctl reload". The log of discod
            names the file.

      - alert: DiscoMeshCertificateEnds
        expr: consul_proxy_cert_left_percent < 35
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: the certificate of a sidecar is not being renewed"
          description: >-
            When it expires, the service can make and accept no new connections.
            The log of catalogd says why the renewal fails.

      - alert: DiscoSidecarImpaired
        expr: consul_proxy_impaired_sidecars > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} sidecars cannot listen or cannot obtain their data"
          description: >-
            Run "discoctl doctor" on that node to see the sidecars and the errors.

      # Connections to a service that is down fail too, but that has its own alert.
      - alert: DiscoMeshFailing
        expr: >-
          max by (job, instance) (consul_condition{kind="sidecar-not-running"}) == 1
          or (max by (job, instance) (consul_condition{kind=~"upstream-failing|application-unreachable"}) == 1
          unless on (job, instance) (consul_proxy_broken_paths == 0
          and on (job) consul_state_service_down{service=~".+-sidecar-proxy"}))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: connections through the service mesh fail"
          description: >-
            Run "discoctl doctor" on that node to see the service and the error.

      - alert: DiscoDiskFull
        expr: consul_disk_free_bytes < 2e9 and consul_disk_free_bytes / consul_disk_size_bytes < 0.05
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: only {{ $value | humanize1024 }}B are free for the data directory"
          description: >-
            Free some space. A leader with a full disk transfers its leadership,
            and a single server rejects writes.

      # A full disk also stops the log, but has its own alert.
      - alert: DiscoLogStuck
        expr: >-
          consul_raft_applied_index < on (job) group_left () max by (job) (consul_raft_last_log_index)
          and changes(consul_raft_applied_index[2m]) == 0
          and on (job) max by (job) (consul_raft_has_leader) == 1
          unless on (job, instance) ALERTS{alertname="DiscoDiskFull"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: the server is not applying the Raft log"
          description: >-
            It is stuck at index {{ $value }}, although the log has later
            entries. See the log of catalogd on that server.

      - alert: DiscoKeysDiffer
        expr: sum by (job) (increase(consul_serf_lan_undecrypted[5m])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: agents receive gossip that they cannot decrypt"
          description: >-
            An agent has a different gossip key or none. Run "discoctl keyring
            -list" to compare the keys. The log of gossipd names the sender.

      # Every agent sees the same pool, so there is one alert for all of them.
      - alert: DiscoPoolNearLimit
        expr: >-
          max by (job) ((consul_serf_lan_members - consul_serf_lan_failed
          - consul_serf_lan_left) / consul_serf_lan_members_limit) > 0.8
          or max by (job) (consul_serf_lan_state_bytes
          / consul_serf_lan_state_limit_bytes) > 0.8
          or max by (job) (consul_serf_lan_state_wire_bytes
          / consul_serf_lan_state_wire_limit_bytes) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: the gossip pool is close to its size limit"
          description: >-
            Its members or its state take more than 80% of what an agent
            accepts. Raise limits.gossip_max_members on every agent.

      - alert: DiscoGossipOverflow
        expr: >-
          sum by (job) (increase(consul_serf_lan_member_overflows[5m])
          + increase(consul_serf_lan_stream_overflows[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: agents reject gossip because of a limit"
          description: >-
            Agents keep ignoring new members or closing state exchanges. The
            log of gossipd names the limit.

      # A server without a leader has no stale views, because it answers from
      # its own copy of the catalog. The second condition covers that case.
      - alert: DiscoDNSOld
        expr: >-
          (consul_dns_stale_views > 0 or consul_raft_has_leader == 0)
          and on (job) max by (job) (consul_raft_has_leader) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: DNS is serving stale answers"
          description: >-
            The cluster has a leader, but this agent cannot reach it or the
            other servers. Check its connection to port 8300.

      # The finding lasts for two minutes, so a single answer fires this.
      - alert: DiscoDNSLastResort
        expr: count by (job) (consul_condition{kind="dns-last-resort"} == 1) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: DNS returns unhealthy instances as last resorts"
          description: >-
            A name has no healthy instance, and its callers may not notice. Run
            "discoctl doctor" on a node that has the metric consul_dns_last_resort.

      # A single scan of many names does not fire this.
      - alert: DiscoDNSViewsFull
        expr: increase(consul_dns_view_evictions[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: more DNS names are in use than the agent follows"
          description: >-
            Queries for evicted names wait for a server and add to its load.
            Raise dns_config.max_views on that node and run "discoctl reload".

      # Any answer resets the count, so one failing name does not fire this.
      - alert: DiscoRecursorsSilent
        expr: consul_dns_unanswered >= 10
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the DNS recursors do not respond"
          description: >-
            The agent cannot resolve names in other domains. Run "discoctl why
            www.example.com" on that node to test the recursors.

      - alert: DiscoDiskStalled
        expr: max by (job, instance) (consul_daemon_disk_stall_seconds) > 5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: a write has been waiting for the disk for {{ $value | humanizeDuration }}"
          description: >-
            The disk of the data directory or of the log files does not respond.
            Run "discoctl status" on that node to see which daemon waits.

      - alert: DiscoDiskSlow
        expr: >-
          max by (job, instance) (consul_daemon_sync_latency_seconds) > 1
          unless on (job, instance) ALERTS{alertname="DiscoDiskStalled"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: writes to the disk take up to {{ $value | humanizeDuration }}"
          description: >-
            Writes and registrations wait for the disk. Reduce its other load,
            or move the data directory to a faster disk.

      - alert: DiscoLoopLag
        expr: >-
          max by (job, instance) (consul_daemon_loop_lag_seconds) > 1
          unless on (job, instance) ALERTS{alertname="DiscoDiskStalled"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: a daemon responds up to {{ $value | humanizeDuration }} late"
          description: >-
            The host is short of processor time or memory, or the daemon is
            overloaded. Run "discoctl status" on that node to find the daemon.

      - alert: DiscoDaemonHung
        expr: increase(consul_daemon_watchdog_restarts[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.daemon }} hung and was restarted"
          description: >-
            The log of discod says how it hung. Unless it was stopped with a
            signal, this is a bug in disco.

      - alert: DiscoLogLinesDropped
        expr: >-
          sum by (job, instance) (increase(consul_daemon_log_dropped[10m])) > 0
          unless on (job, instance) ALERTS{alertname=~"DiscoDiskStalled|DiscoDiskFull"}
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: log lines are being dropped"
          description: >-
            Check the syslog daemon, the disk of the log files, and the program
            that reads the agent's standard error.

      - alert: DiscoLimitNear
        expr: >-
          consul_limit_used / consul_limit_max > 0.8
          unless increase(consul_limit_exceeded[10m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the limit {{ $labels.limit }} is in use"
          description: >-
            Raise the limit or reduce the load before requests are refused.
            See docs/reference/limits.md.

      - alert: DiscoLimitExceeded
        expr: increase(consul_limit_exceeded[10m]) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: requests exceed the limit {{ $labels.limit }}"
          description: >-
            Raise the limit or reduce the load. The log of rpcd names the
            clients that it refuses. See docs/reference/limits.md.
