# Stages a host's configuration, and enrolls the host unless it has credentials.
- name: Compare the configuration
  ansible.builtin.copy:
    content: &content "{{ _full_config | to_nice_json }}\n"
    dest: /etc/disco/ansible.json
    mode: "0600"
  check_mode: true
  register: _compared
- name: Stage the configuration
  ansible.builtin.copy:
    content: *content
    dest: /etc/disco/.ansible-staged.json
    mode: "0600"
  diff: false
  when: _needs_restart and not ansible_check_mode
- name: Report that a real run would enroll the host
  ansible.builtin.debug:
    msg: A real run would {{ 'create the cluster here' if inventory_hostname == _founder else 'enroll this host' }}.
  changed_when: true
  when: ansible_check_mode and (not _enrolled or inventory_hostname == _founder)
# Ansible replaces the script's name in the arguments too, so it needs the "./".
- name: Create the cluster
  ansible.builtin.script:
    cmd: >-
      ./host.sh create {{ _identity_config | to_json | quote }}
      {{ '-enable-dns' if disco_enable_dns | default(true) | bool else '' }}
    executable: /bin/sh
  when: inventory_hostname == _founder
- name: Enroll the host
  when: not _enrolled and inventory_hostname != _founder and not ansible_check_mode
  block:
    - name: Issue a ticket
      ansible.builtin.command: discoctl ticket {{ '-server' if 'disco_servers' in group_names else '' }}
      delegate_to: "{{ _issuer }}"
      register: _ticket
      changed_when: true
      failed_when: false
      no_log: true
    - name: Report why there is no ticket
      ansible.builtin.fail:
        msg: "{{ _issuer }} did not issue a ticket: {{ _ticket.stderr | default('', true) or _ticket.msg }}"
      when: _ticket.rc | default(1) != 0
    - name: Copy the ticket
      ansible.builtin.copy:
        content: "{{ _ticket.stdout }}\n"
        dest: /run/disco-ansible.ticket
        mode: "0600"
      no_log: true
    - name: Join the cluster
      ansible.builtin.script:
        cmd: ./host.sh join {{ _identity_config | to_json | quote }}
        executable: /bin/sh
