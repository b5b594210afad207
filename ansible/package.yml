# Installs or upgrades the package, which restarts the agent.
- name: Install the package
  ansible.builtin.apt:
    deb: /var/cache/disco.deb
  register: _installed
  when: _outdated and not ansible_check_mode
# The module apt compares only the versions.
- name: Finish an interrupted installation
  ansible.builtin.command: dpkg --force-confdef --force-confold -i /var/cache/disco.deb
  changed_when: true
  when: "'half-installed' in _status.stdout_lines and not _installed.changed"
