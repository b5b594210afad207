# Sets up, extends or upgrades the cluster of docs/guides/secure-cluster.md:
#
#   ansible-playbook -i inventory.yml -e disco_package=/path/disco.deb cluster.yml

- name: Prepare the hosts
  hosts: disco_servers:disco_clients
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    # This asks all servers, even with --limit, so that a new or reinstalled
    # host never creates a second cluster.
    - name: Look for the servers' credentials
      ansible.builtin.stat:
        path: /var/lib/disco/secure/state.json
      delegate_to: "{{ item }}"
      loop: "{{ groups.disco_servers }}"
      run_once: true
      register: servers
    - name: List the servers that have enrolled
      ansible.builtin.set_fact:
        enrolled_servers: "{{ servers.results | selectattr('stat.exists') | map(attribute='item') | list }}"
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ disco_package }}"
        dest: /var/cache/disco.deb
        mode: "0644"
    - name: Install the package on the clients and on new servers
      ansible.builtin.apt:
        deb: /var/cache/disco.deb
      when: inventory_hostname not in enrolled_servers

- name: Set up one server at a time
  hosts: disco_servers
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    issuer: &issuer "{{ (enrolled_servers + groups.disco_servers) | first }}"
    ticket_options: -server
    role_config: { snapshot_interval: 1h }
  tasks:
    - name: Upgrade the server
      when: inventory_hostname in enrolled_servers
      block:
        - ansible.builtin.import_tasks: healthy.yml
        - name: Install the package
          ansible.builtin.apt:
            deb: /var/cache/disco.deb
    - name: Create the cluster
      ansible.builtin.command: discoctl cluster create -enable-dns
      when: inventory_hostname == issuer
      register: created
      changed_when: "'Nothing changed.' not in created.stdout"
    - ansible.builtin.import_tasks: member.yml
    - ansible.builtin.import_tasks: healthy.yml

- name: Set up the clients
  hosts: disco_clients
  become: true
  gather_facts: false
  vars:
    issuer: *issuer
    ticket_options: ""
    role_config: {}
  tasks:
    - ansible.builtin.import_tasks: member.yml
