# Enrolls, upgrades and configures one server.
- name: Forget a creation that was finished by hand
  ansible.builtin.file:
    path: /var/lib/disco/ansible-creating
    state: absent
  when: "'creating' in status.stdout_lines and inventory_hostname != founder"
- name: Enroll the server
  ansible.builtin.import_tasks: member.yml
- name: Count the server as a member
  ansible.builtin.set_fact:
    new_member: true
  when: inventory_hostname not in enrolled_servers + silent_servers and not ansible_check_mode

- name: Upgrade and configure the server
  when: (outdated or needs_restart) and (enrolled or not ansible_check_mode)
  vars:
    # An agent that fails to start may need this change, and cannot cost the quorum.
    # One that an administrator has stopped fails the health check, and stays stopped.
    needs_health: "{{ 'failing' not in status.stdout_lines or inventory_hostname == founder }}"
  block:
    - name: Make sure that the cluster can do without this server
      when: needs_health
      block:
        - name: Skip the server if an earlier one was skipped
          ansible.builtin.fail:
            msg: Not all servers are healthy.
          when: groups.disco_servers | map('extract', hostvars) | selectattr('left_out', 'defined') | list | length > 0
        - name: Wait for the other servers
          ansible.builtin.import_tasks: healthy.yml
        - name: Note that the servers were healthy
          ansible.builtin.set_fact:
            was_healthy: true
    - name: Upgrade the server
      ansible.builtin.import_tasks: package.yml
    - name: Apply the server's configuration
      ansible.builtin.import_tasks: restart.yml
    - name: Wait for this server
      ansible.builtin.import_tasks: healthy.yml
      when: needs_health and not ansible_check_mode
  rescue:
    - name: Stop the run if its change has failed on a healthy server
      ansible.builtin.fail:
        msg: The change has failed on {{ inventory_hostname }}, so the run stops here.
      when: was_healthy is defined
    - name: Continue without this server
      ansible.builtin.set_fact:
        left_out: true
