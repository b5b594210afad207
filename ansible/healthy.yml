# Waits until all servers are healthy.  Autopilot soon removes a dead server and
# then calls the rest healthy, so this also counts those of the host's datacenter.
- name: Wait until the servers are healthy
  ansible.builtin.command: discoctl operator autopilot state -format=json
  register: autopilot
  vars:
    # Ansible evaluates this even if the command has failed.
    state: "{{ autopilot.stdout | from_json if autopilot.rc == 0 else {} }}"
    joined: "{{ groups.disco_servers | map('extract', hostvars) | selectattr('new_member', 'defined') | list | length }}"
    # A new server has joined the datacenter of its ticket's issuer.
    member: "{{ inventory_hostname if inventory_hostname in enrolled_servers else issuer }}"
    site: >-
      {{ replies | selectattr('item', 'eq', member) | map(attribute='stdout_lines') | flatten
      | select('match', 'datacenter ') | join }}
  until: >-
    autopilot.rc == 0 and state.Healthy and
    (state.FailureTolerance > 0 or state.Voters | length < 3) and
    (state.Voters + state.ReadReplicas | default([], true)) | length >=
    replies | selectattr('stdout_lines', 'contains', site) | list | length + silent_servers | length + joined | int
  retries: "{{ disco_retries | default(60) }}"
  delay: 2
  changed_when: false
  check_mode: false
