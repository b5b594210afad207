# Reads the facts about a host from which vars.yml derives what it needs.
- name: Read the host's status
  ansible.builtin.script:
    cmd: host.sh status
    executable: /bin/sh
  register: _status
  changed_when: false
  check_mode: false
