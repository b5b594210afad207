# Enrolls a host unless it has credentials, and applies its configuration.
- name: Look for the host's credentials
  ansible.builtin.stat:
    path: /var/lib/disco/secure/state.json
  register: credentials
- name: Enroll the host
  when: not credentials.stat.exists
  block:
    - name: Issue a ticket
      ansible.builtin.command: discoctl ticket {{ ticket_options }}
      delegate_to: "{{ issuer }}"
      register: ticket
      no_log: true
    - name: Join the cluster
      ansible.builtin.command:
        cmd: discoctl cluster join
        stdin: "{{ ticket.stdout }}"
      register: joined
      failed_when: false
      no_log: true
    - name: Report a failed join without its ticket
      ansible.builtin.fail:
        msg: "{{ joined.stderr }}"
      when: joined.rc != 0
- name: Write the configuration
  ansible.builtin.copy:
    content: "{{ role_config | combine(disco_config | default({})) | to_nice_json }}\n"
    dest: /etc/disco/ansible.json
    mode: "0600"
  register: config
- name: Validate the configuration
  ansible.builtin.command: discoctl validate /etc/disco
  changed_when: false
- name: Restart the agent
  ansible.builtin.systemd:
    name: disco
    state: restarted
  when: config.changed
