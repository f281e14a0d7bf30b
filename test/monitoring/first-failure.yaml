# For `promtool test rules`. In the values, `_` is a scrape without the series, and `stale` is the first such scrape.
rule_files: [../../deploy/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: series that begin with their failures
    interval: 1m
    input_series:
      - { series: 'hoodcloud_rollout_total{chain="a",status="failed"}', values: "_x5 1x80" }
      - { series: 'hoodcloud_rollout_node_upgrades_total{chain="a",status="failed"}', values: "_x5 1x80" }
      - { series: 'hoodcloud_notifications_total{channel="ops",result="dead"}', values: "_x5 1x80" }
      - { series: 'hoodcloud_reconciler_runs_total{reconciler="a",result="error"}', values: "_x5 6x80" }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="RolloutFailed"}', value: 1 }
          - { labels: '{alertname="RolloutNodesFail"}', value: 1 }
          - { labels: '{alertname="NotificationsAreGivenUp"}', value: 1 }
          - { labels: '{alertname="ReconcilerFails"}', value: 1 }
      - { expr: ALERTS, eval_time: 70m, exp_samples: [] }
  - name: a restart that ends with the same count as before
    interval: 1m
    input_series:
      - { series: 'hoodcloud_rollout_total{instance="r",chain="a",status="failed"}', values: "1x30 stale _x3 1x20" }
      - { series: 'up{instance="r"}', values: "1x30 0 1x25" }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 29m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS)
        eval_time: 40m
        exp_samples: [{ labels: '{alertname="RolloutFailed"}', value: 1 }]
  - name: failed scrapes do not bring back an old failure
    interval: 1m
    input_series:
      - { series: 'hoodcloud_rollout_total{instance="r",chain="a",status="failed"}', values: "1x30 stale _ 1x30" }
      - { series: 'up{instance="r"}', values: "1x30 0 0 1x30" }
    promql_expr_test:
      - { expr: "count_over_time(ALERTS[30m])", eval_time: 55m, exp_samples: [] }
  - name: one failed node among many is no alert
    interval: 1m
    input_series:
      - { series: 'hoodcloud_rollout_node_upgrades_total{chain="a",status="failed"}', values: "_x5 1x10" }
      - { series: 'hoodcloud_rollout_node_upgrades_total{chain="a",status="succeeded"}', values: "_x5 9x10" }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 8m, exp_samples: [] }
