# The values that cluster.yml derives from the inventory and from the registered
# output of "host.sh status".  Your own settings belong in the inventory.
#
# The playbook's own variables begin with an underscore, because they take
# precedence over those of the inventory, which disco_config can use.

# ---- this host, when its status was last read ----

_enrolled: "{{ 'enrolled' in _status.stdout_lines }}"
# With --check, the host still has the package file of the previous run.
_outdated: "{{ 'outdated' in _status.stdout_lines or (ansible_check_mode and _copied.changed) }}"
_needs_restart: "{{ _compared.changed or not _enrolled or 'restarting' in _status.stdout_lines }}"
_comes_last: "{{ 'leader' in _status.stdout_lines and inventory_hostname != _founder }}"
_own_cluster: "{{ _status.stdout_lines | select('match', 'cluster ') | join }}"
_is_foreign: >-
  {{ true if _own_cluster and _own_cluster != _cluster and (_cluster or (_founder and not _enrolled_servers)) else false }}

# ---- the servers, at the start of the run ----

# A cluster is named by its line of the status, "cluster ID".
_server_clusters: "{{ _all_replies | map(attribute='stdout_lines') | flatten | select('match', 'cluster ') | list }}"
_majority_cluster: >-
  {%- for line in _server_clusters | unique
  if 2 * (_server_clusters | select('eq', line) | list | length) > _server_clusters | length -%}
    {{ line }}
  {%- endfor -%}
# A server of another cluster must neither issue tickets nor count as a member.
_replies: "{{ _all_replies | rejectattr('stdout', 'search', '(?m)^(?!' ~ _cluster ~ ')cluster ') | list }}"

_silent_servers: "{{ groups.disco_servers | reject('in', _all_replies | map(attribute='item') | list) | list }}"
_enrolled_servers: "{{ _replies | selectattr('stdout_lines', 'contains', 'enrolled') | map(attribute='item') | list }}"
_working_servers: "{{ _replies | selectattr('stdout_lines', 'contains', 'has-leader') | map(attribute='item') | list }}"
_open_servers: "{{ _replies | selectattr('stdout_lines', 'contains', 'open-cluster') | map(attribute='item') | list }}"

# The server that creates the cluster or finishes an interrupted creation, if any.
# A cluster that has a second server is finished.
_founder: >-
  {%- if _enrolled_servers | length == 1 -%}
    {{ _replies | selectattr('stdout_lines', 'contains', 'creating') | map(attribute='item') | join }}
  {%- elif not _enrolled_servers and not _silent_servers
  and groups.disco_servers[0] in ansible_play_hosts_all | difference(_open_servers) -%}
    {{ groups.disco_servers[0] }}
  {%- endif -%}
# The server that issues the tickets, if any.
_issuer: "{{ (_working_servers + _enrolled_servers + [_founder]) | first }}"

# ---- the configuration ----

# JSON turns dates into strings.  With a date, Ansible would make the whole value a string.
_full_config: >-
  {{ ({'snapshot_interval': '1h'} if 'disco_servers' in group_names else {}) | combine(disco_config | default({}))
  | to_json | from_json }}

# A host enrolls with only the keys for its identity and address.  Other keys
# can need the CA, or would open the API before it has ACLs.
_identity_keys: (?i)(node_name|node_id|datacenter|domain|bind_addr|advertise_addr.*|advertise_ports|serf_[lw]an)$
_identity_ports: (?i)(server|serf_[lw]an)$
_identity_config: >-
  {{ _full_config | dict2items | selectattr('key', 'match', _identity_keys) | items2dict | combine({'ports':
  _full_config.ports | default({}, true) | dict2items | selectattr('key', 'match', _identity_ports) | items2dict}) }}
