# Each component's timeouts come from its preset.
runtime:
  type: systemd
