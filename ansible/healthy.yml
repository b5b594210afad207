# Waits until all servers are healthy.  Autopilot soon removes a dead server and
# then calls the rest healthy, so this also counts them.
- name: Wait until the servers are healthy
  ansible.builtin.command: discoctl operator autopilot state -format=json
  register: autopilot
  vars:
    # Ansible evaluates this even if the command has failed.
    state: "{{ autopilot.stdout | from_json if autopilot.rc == 0 else {} }}"
    joined: "{{ groups.disco_servers | map('extract', hostvars) | selectattr('new_member', 'defined') | list | length }}"
  until: >-
    autopilot.rc == 0 and state.Healthy and
    (state.FailureTolerance > 0 or state.Voters | length < 3) and
    (state.Voters + state.ReadReplicas | default([], true)) | length >=
    (enrolled_servers + silent_servers) | length + joined | int
  retries: "{{ disco_retries | default(60) }}"
  delay: 2
  changed_when: false
  check_mode: false
