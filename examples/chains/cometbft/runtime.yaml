runtime:
  type: systemd
# Timeouts. When one expires, the step fails and is reported; the process is never killed.
budgets:
  acquire_seconds: 300
  stop_seconds: 120
  start_seconds: 60
