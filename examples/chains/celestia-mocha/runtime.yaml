# The timeouts come from the preset.
runtime:
  type: systemd
dry_start:
  args: [version]
