# Applies the configuration that member.yml has staged.
- name: Restart the agent with the new configuration
  ansible.builtin.script:
    cmd: host.sh restart
    executable: /bin/sh
  when: _needs_restart
