# The agent's configuration: what runs on this host. `hoodcloud-agent --help` explains every field.
control_plane:
  address: gateway.example.org:9090
  tls: {}
state_dir: /var/lib/hoodcloud
components:
  # the node of this host, for example:
  # - binary_name: cometbft
  #   install_path: /usr/local/bin/cometbft
  #   data_dir: /var/lib/cometbft
  #   config_roots: [/var/lib/cometbft/config]
  #   metrics_url: http://127.0.0.1:26660/metrics
  #   runtime: { type: systemd, unit: cometbft.service }
# nodes of further chains on this host, each joined with `hoodcloud-agent join --node NAME --token TOKEN`:
# nodes:
#   - name: osmosis
#     components: [...]
