# Waits until all servers are healthy.  Autopilot soon removes a dead server and
# then calls the rest healthy, so this also counts those of the host's datacenter.
- name: Wait until the servers are healthy
  ansible.builtin.command: discoctl operator autopilot state -format=json
  register: _autopilot
  vars:
    # Ansible evaluates this even if the command has failed.
    _state: "{{ _autopilot.stdout | from_json if _autopilot.rc == 0 else {} }}"
    _joined: "{{ groups.disco_servers | map('extract', hostvars) | selectattr('_new_member', 'defined') | list | length }}"
    # A new server has joined the datacenter of its ticket's issuer.
    _member: "{{ inventory_hostname if inventory_hostname in _enrolled_servers else _issuer }}"
    _site: >-
      {{ _replies | selectattr('item', 'eq', _member) | map(attribute='stdout_lines') | flatten
      | select('match', 'datacenter ') | join }}
  until: >-
    _autopilot.rc == 0 and _state.Healthy and
    (_state.FailureTolerance > 0 or _state.Voters | length < 3) and
    (_state.Voters + _state.ReadReplicas | default([], true)) | length >=
    _replies | selectattr('stdout_lines', 'contains', _site) | list | length + _silent_servers | length + _joined | int
  retries: "{{ disco_retries | default(60) }}"
  delay: 2
  changed_when: false
  check_mode: false
