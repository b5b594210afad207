# The values that cluster.yml derives from the inventory and from the registered
# output of "host.sh status".  Your own settings belong in the inventory.

# ---- this host, when its status was last read ----

enrolled: "{{ 'enrolled' in status.stdout_lines }}"
# With --check, the host still has the package file of the previous run.
outdated: "{{ 'outdated' in status.stdout_lines or (ansible_check_mode and copied.changed) }}"
needs_restart: "{{ compared.changed or not enrolled or 'restarting' in status.stdout_lines }}"
comes_last: "{{ 'leader' in status.stdout_lines and inventory_hostname != founder }}"

# ---- the servers, at the start of the run ----

silent_servers: "{{ groups.disco_servers | reject('in', replies | map(attribute='item') | list) | list }}"
enrolled_servers: "{{ replies | selectattr('stdout_lines', 'contains', 'enrolled') | map(attribute='item') | list }}"
working_servers: "{{ replies | selectattr('stdout_lines', 'contains', 'has-leader') | map(attribute='item') | list }}"

# The server that creates the cluster or finishes an interrupted creation, if any.
# A cluster that has a second server is finished.
founder: >-
  {%- if enrolled_servers | length == 1 -%}
    {{ replies | selectattr('stdout_lines', 'contains', 'creating') | map(attribute='item') | join }}
  {%- elif not enrolled_servers and not silent_servers and groups.disco_servers[0] in ansible_play_hosts_all -%}
    {{ groups.disco_servers[0] }}
  {%- endif -%}
# The server that issues the tickets, if any.
issuer: "{{ (working_servers + enrolled_servers + [founder]) | first }}"

# ---- the configuration ----

# JSON turns dates into strings.  With a date, Ansible would make the whole value a string.
full_config: >-
  {{ ({'snapshot_interval': '1h'} if 'disco_servers' in group_names else {}) | combine(disco_config | default({}))
  | to_json | from_json }}

# A host enrolls with only the keys for its identity and address.  Other keys
# can need the CA, or would open the API before it has ACLs.
identity_keys: (?i)(node_name|node_id|datacenter|domain|bind_addr|advertise_addr.*|advertise_ports|serf_[lw]an)$
identity_ports: (?i)(server|serf_[lw]an)$
identity_config: >-
  {{ full_config | dict2items | selectattr('key', 'match', identity_keys) | items2dict | combine({'ports':
  full_config.ports | default({}, true) | dict2items | selectattr('key', 'match', identity_ports) | items2dict}) }}
