# `hoodctl join-command --ansible` prints hoodcloud_gateway, hoodcloud_fingerprint and hoodcloud_token, which are required.

# Join read-only: the agent refuses every change.
hoodcloud_observe: false
# The node's name. Empty: the host name.
hoodcloud_name: ""
# Labels for the host's nodes, such as { zone: eu-1 }. The token's labels take precedence.
hoodcloud_labels: {}
# Further arguments of `hoodcloud-agent enroll`, such as [--chain, cosmoshub-4] where discovery is unsure.
hoodcloud_enroll_args: []
