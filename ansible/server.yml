# Enrolls, upgrades and configures one server.
- name: Forget a creation that was finished by hand
  ansible.builtin.file:
    path: /var/lib/disco/ansible-creating
    state: absent
  when: "'creating' in _status.stdout_lines and inventory_hostname != _founder"
- name: Enroll the server
  ansible.builtin.import_tasks: member.yml
- name: Count the server as a member
  ansible.builtin.set_fact:
    _new_member: true
  when: inventory_hostname not in _enrolled_servers + _silent_servers and not ansible_check_mode

- name: Upgrade and configure the server
  when: (_outdated or _needs_restart) and (_enrolled or not ansible_check_mode)
  vars:
    # An agent that fails to start may need this change, and cannot cost the quorum.
    # One that an administrator has stopped fails the health check, and stays stopped.
    _needs_health: "{{ 'failing' not in _status.stdout_lines or inventory_hostname == _founder }}"
  block:
    - name: Make sure that the cluster can do without this server
      when: _needs_health
      block:
        - name: Skip the server if an earlier one was skipped
          ansible.builtin.fail:
            msg: Not all servers are healthy.
          when: groups.disco_servers | map('extract', hostvars) | selectattr('_left_out', 'defined') | list | length > 0
        - name: Wait for the other servers
          ansible.builtin.import_tasks: healthy.yml
        - name: Note that the servers were healthy
          ansible.builtin.set_fact:
            _was_healthy: true
    - name: Upgrade the server
      ansible.builtin.import_tasks: package.yml
    - name: Apply the server's configuration
      ansible.builtin.import_tasks: restart.yml
    - name: Wait for this server
      ansible.builtin.import_tasks: healthy.yml
      when: _needs_health and not ansible_check_mode
  rescue:
    - name: Stop the run if its change has failed on a healthy server
      ansible.builtin.fail:
        msg: The change has failed on {{ inventory_hostname }}, so the run stops here.
      when: _was_healthy is defined
    - name: Continue without this server
      ansible.builtin.set_fact:
        _left_out: true
