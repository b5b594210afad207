# Sets up, extends or upgrades the cluster of docs/guides/secure-cluster.md:
#
#   ansible-playbook -i inventory.yml -e disco_package=/path/disco.deb cluster.yml

- name: Prepare the hosts
  hosts: disco_servers:disco_clients
  strategy: linear  # for run_once
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  tasks:
    - name: Read the host's status
      ansible.builtin.import_tasks: status.yml
    # This asks all servers, even with --limit, so that a new or reinstalled
    # host never creates a second cluster.  One host asks for all.  With run_once,
    # Ansible would end the run at an unreachable server.
    - name: Read the status of all servers
      ansible.builtin.script:
        cmd: host.sh status
        executable: /bin/sh
      delegate_to: "{{ item }}"
      loop: "{{ groups.disco_servers if inventory_hostname == ansible_play_hosts[0] else [] }}"
      register: _survey
      ignore_unreachable: true
      failed_when: false
      changed_when: false
      check_mode: false
    - name: Share the servers' replies  # noqa: run-once[task]
      ansible.builtin.set_fact:
        _all_replies: "{{ _survey.results | selectattr('rc', 'defined') | selectattr('rc', 'eq', 0) | list }}"
      run_once: true
    - name: Find the cluster of most servers  # noqa: run-once[task]
      ansible.builtin.set_fact:
        _cluster: "{{ _majority_cluster | default('', true) }}"
      run_once: true
    - name: Stop if it is not clear which cluster is meant
      ansible.builtin.fail:
        msg: >-
          The servers belong to different clusters, and none of these has a majority:
          {% for reply in _all_replies %}{% for line in reply.stdout_lines | select('match', 'cluster ') -%}
          {{ reply.item }} is in {{ line }}. {% endfor %}{% endfor -%}
          Nothing was changed.  Give each cluster its own inventory.
      when: _server_clusters | length > 0 and not _cluster
    - name: Stop for a host of another cluster
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} belongs to another cluster.  It is in {{ _own_cluster }}, but
          {{ _issuer ~ ' is in ' ~ _cluster if _cluster else 'this run creates a new one' }}.
          Nothing was changed on it.  Remove it from the inventory.  To move it to this cluster instead, see
          "Enroll a host again" in docs/guides/operate.md.
      when: _is_foreign
    - name: Stop for a member of an open cluster
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} belongs to an open cluster.  Nothing was changed on it.  Remove it from the
          inventory, or run "discoctl secure" on a server of that cluster.  To move it to this cluster instead, see
          "Enroll a host again" in docs/guides/operate.md.
      when: "'open-cluster' in _status.stdout_lines"
    - name: Stop if there is no cluster and this run must not create one
      ansible.builtin.fail:
        msg: >-
          No server that responds belongs to a secure cluster.
          {{ 'To rule out a second cluster, these must respond too: ' ~ _silent_servers | join(', ')
          if _silent_servers else 'To create one, remove ' ~ groups.disco_servers[0] ~ ' from the inventory'
          if groups.disco_servers[0] in _open_servers
          else 'To create one, include ' ~ groups.disco_servers[0] ~ ' in the run' }}.
      when: not _enrolled and not _issuer
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ disco_package }}"
        dest: /var/cache/disco.deb
        mode: "0644"
      register: _copied
    - name: Compare it with the installed one
      ansible.builtin.import_tasks: status.yml
    - name: Report that a real run would install the package
      ansible.builtin.debug:
        msg: A real run would install {{ disco_package }}.
      changed_when: true
      when: ansible_check_mode and _outdated
    - name: Install the package on the clients and on new servers
      ansible.builtin.import_tasks: package.yml
      when: not _enrolled or 'disco_servers' not in group_names

# The leader comes last, so that an upgrade causes only one election.
- name: Set up one server at a time
  hosts: disco_servers
  serial: 1
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  tasks:
    - name: Find out whether the server is the leader now
      ansible.builtin.import_tasks: status.yml
    - name: Set up a server that is not the leader
      ansible.builtin.include_tasks: server.yml
      when: not _comes_last

- name: Set up the leader
  hosts: disco_servers
  serial: 1
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  tasks:
    - name: Set up the server that was the leader
      ansible.builtin.include_tasks: server.yml
      when: _comes_last

- name: Set up the clients and check the servers
  hosts: disco_servers:disco_clients
  strategy: linear  # for run_once
  become: true
  gather_facts: false
  vars_files: [vars.yml]
  tasks:
    - name: Enable DNS lookups on request  # noqa: run-once[task]
      ansible.builtin.command: discoctl acl enable-dns
      delegate_to: "{{ _issuer or groups.disco_servers[0] }}"
      run_once: true
      register: _lookups
      changed_when: "'Nothing changed.' not in _lookups.stdout"
      when: disco_enable_dns | default(false) | bool
    - name: Set up a client
      when: "'disco_servers' not in group_names"
      block:
        - name: Enroll the client
          ansible.builtin.import_tasks: member.yml
        - name: Apply the client's configuration
          ansible.builtin.import_tasks: restart.yml
    - name: Validate the configuration, including the files of others
      ansible.builtin.command: discoctl validate -quiet /etc/disco
      changed_when: false
      when: _left_out is not defined
    - name: Report the servers that were skipped
      ansible.builtin.fail:
        msg: "{{ inventory_hostname }} was skipped.  Run the playbook again when all servers are healthy."
      when: _left_out is defined
    - name: Check that each server has a leader
      ansible.builtin.command: discoctl operator autopilot state
      register: _reply
      until: _reply.rc == 0
      retries: "{{ disco_retries | default(60) }}"
      delay: 2
      changed_when: false
      when: "'disco_servers' in group_names and not ansible_check_mode"
