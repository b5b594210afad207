# Waits until the servers are healthy and, if there are three, can lose one.
- name: Wait until the servers are healthy
  ansible.builtin.command: discoctl operator autopilot state -format=json
  register: autopilot
  until: >-
    autopilot.rc == 0 and (autopilot.stdout | from_json).Healthy and
    ((autopilot.stdout | from_json).FailureTolerance > 0 or
    enrolled_servers | length < 3)
  retries: "{{ disco_retries | default(60) }}"
  delay: 2
  changed_when: false
  check_mode: false
