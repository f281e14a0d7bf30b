# Enrolls every host of an inventory:
#   hoodctl join-command --reusable --ansible >hoodcloud.yml
#   ansible-playbook -i INVENTORY -e @hoodcloud.yml enroll.yml
- name: Enroll hosts with hoodcloud
  hosts: all
  gather_facts: false
  become: true
  roles:
    - hoodcloud_agent
