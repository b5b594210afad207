# Stages a host's configuration, and enrolls the host unless it has credentials.
- name: Compare the configuration
  ansible.builtin.copy:
    content: &content "{{ full_config | to_nice_json }}\n"
    dest: /etc/disco/ansible.json
    mode: "0600"
  check_mode: true
  register: compared
- name: Stage the configuration
  ansible.builtin.copy:
    content: *content
    dest: /etc/disco/.ansible-staged.json
    mode: "0600"
  diff: false
  when: needs_restart and not ansible_check_mode
- name: Report that a real run would enroll the host
  ansible.builtin.debug:
    msg: A real run would {{ 'create the cluster here' if inventory_hostname == founder else 'enroll this host' }}.
  changed_when: true
  when: ansible_check_mode and (not enrolled or inventory_hostname == founder)
# Ansible replaces the script's name in the arguments too, so it needs the "./".
- name: Create the cluster
  ansible.builtin.script:
    cmd: >-
      ./host.sh create {{ identity_config | to_json | quote }}
      {{ '-enable-dns' if disco_enable_dns | default(true) | bool else '' }}
    executable: /bin/sh
  when: inventory_hostname == founder
- name: Enroll the host
  when: not enrolled and inventory_hostname != founder and not ansible_check_mode
  block:
    - name: Issue a ticket
      ansible.builtin.command: discoctl ticket {{ '-server' if 'disco_servers' in group_names else '' }}
      delegate_to: "{{ issuer }}"
      register: ticket
      changed_when: true
      failed_when: false
      no_log: true
    - name: Report why there is no ticket
      ansible.builtin.fail:
        msg: "{{ issuer }} did not issue a ticket: {{ ticket.stderr | default('', true) or ticket.msg }}"
      when: ticket.rc | default(1) != 0
    - name: Copy the ticket
      ansible.builtin.copy:
        content: "{{ ticket.stdout }}\n"
        dest: /run/disco-ansible.ticket
        mode: "0600"
      no_log: true
    - name: Join the cluster
      ansible.builtin.script:
        cmd: ./host.sh join {{ identity_config | to_json | quote }}
        executable: /bin/sh
