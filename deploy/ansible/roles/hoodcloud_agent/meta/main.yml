galaxy_info:
  author: hoodcloud
  description: Installs the hoodcloud agent and enrolls the host's nodes.
  license: Apache-2.0
  min_ansible_version: "2.14"
dependencies: []
