runtime:
  type: docker
# Timeouts. The image is pulled before the stop, so a slow registry adds no downtime. A beacon node flushes its database
# before it exits.
budgets:
  acquire_seconds: 900
  stop_seconds: 180
  start_seconds: 60
