# When each alert rings, and when not yet: promtool test rules. tests/alerts/test_alerts.py runs it.
rule_files: [../../docs/alerts/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: ShardgateFileLate
    interval: 1m
    input_series:
      - {series: 'shardgate_led_late{instance="n1"}', values: '0x4 1x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateFileLate",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateFileLate",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateFileOnHold
    interval: 1m
    input_series:
      - {series: 'shardgate_led_holds{instance="n1"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateFileOnHold",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateFileOnHold",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateRejected
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="rejected"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateRejected",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateRejected",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgatePartlyRejected
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="partly_rejected"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgatePartlyRejected",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgatePartlyRejected",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgatePended
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="pended"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgatePended",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgatePended",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateContradicted
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="contradicted"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateContradicted",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateContradicted",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateNeverUploaded
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="never_uploaded"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateNeverUploaded",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateNeverUploaded",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateTaken
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="taken"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateTaken",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateTaken",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateNotWithdrawn
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="not_withdrawn"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateNotWithdrawn",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateNotWithdrawn",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateRestored
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="restored"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateRestored",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateRestored",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateRolledBack
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="rolled_back"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateRolledBack",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateRolledBack",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateStopped
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="stopped"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateStopped",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateStopped",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateLate
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="late"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateLate",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateLate",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateDuplicate
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="duplicate"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateDuplicate",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateDuplicate",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateScreeningDown
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="screening_down"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateScreeningDown",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateScreeningDown",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateUnscreened
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="unscreened"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateUnscreened",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateUnscreened",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateInbound
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="inbound"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateInbound",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateInbound",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateExceptions
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="exceptions"}', values: '0x4 2x5'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateExceptions",alertstate="firing"}) or vector(0)', eval_time: 4m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateExceptions",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 1}]}
  - name: ShardgateNoQuorum
    interval: 1m
    input_series:
      - {series: 'shardgate_quorum{instance="n1"}', values: '1x4 0x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateNoQuorum",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateNoQuorum",alertstate="firing"}) or vector(0)', eval_time: 7m, exp_samples: [{value: 1}]}
  - name: ShardgateNodeDown
    interval: 1m
    input_series:
      - {series: 'up{job="shardgate",instance="n1"}', values: '1x4 0x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateNodeDown",alertstate="firing"}) or vector(0)', eval_time: 6m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateNodeDown",alertstate="firing"}) or vector(0)', eval_time: 8m, exp_samples: [{value: 1}]}
  - name: ShardgateReplicaStopped
    interval: 1m
    input_series:
      - {series: 'shardgate_replicas_stopped{instance="n1"}', values: '0x4 1x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateReplicaStopped",alertstate="firing"}) or vector(0)', eval_time: 6m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateReplicaStopped",alertstate="firing"}) or vector(0)', eval_time: 8m, exp_samples: [{value: 1}]}
  - name: ShardgateReplicaLags
    interval: 1m
    input_series:
      - {series: 'shardgate_led_lag_entries{instance="n1"}', values: '9000x4 20000x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateReplicaLags",alertstate="firing"}) or vector(0)', eval_time: 10m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateReplicaLags",alertstate="firing"}) or vector(0)', eval_time: 20m, exp_samples: [{value: 1}]}
  - name: ShardgateClockOff
    interval: 1m
    input_series:
      - {series: 'shardgate_clock_offset_seconds{instance="n1"}', values: '1.4x4 -1.8x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateClockOff",alertstate="firing"}) or vector(0)', eval_time: 6m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateClockOff",alertstate="firing"}) or vector(0)', eval_time: 8m, exp_samples: [{value: 1}]}
  - name: ShardgateDiskFull
    interval: 1m
    input_series:
      - {series: 'shardgate_store_free_bytes{instance="n1",lane="0"}', values: '2e9x4 5e8x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateDiskFull",alertstate="firing"}) or vector(0)', eval_time: 9m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateDiskFull",alertstate="firing"}) or vector(0)', eval_time: 12m, exp_samples: [{value: 1}]}
  - name: ShardgateCertificateExpires
    interval: 1m
    input_series:
      - {series: 'shardgate_certificate_seconds_left{instance="n1"}', values: '1900000x4 1800000x100'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateCertificateExpires",alertstate="firing"}) or vector(0)', eval_time: 50m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateCertificateExpires",alertstate="firing"}) or vector(0)', eval_time: 80m, exp_samples: [{value: 1}]}
  - name: ShardgateNoLeader, and not when it is the quorum that is missing
    interval: 1m
    input_series:
      - {series: 'shardgate_shards_without_leader{instance="n1"}', values: '3x20'}
      - {series: 'shardgate_quorum{instance="n1"}', values: '0x5 1x15'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateNoLeader",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateNoLeader",alertstate="firing"}) or vector(0)', eval_time: 9m, exp_samples: [{value: 1}]}
  - name: ShardgateDiskSlow
    interval: 1m
    input_series:
      - {series: 'shardgate_commit_seconds_bucket{instance="n1",lane="0",le="0.025"}', values: '0+90x40'}
      - {series: 'shardgate_commit_seconds_bucket{instance="n1",lane="0",le="0.100"}', values: '0+95x40'}
      - {series: 'shardgate_commit_seconds_bucket{instance="n1",lane="0",le="0.500"}', values: '0+100x40'}
      - {series: 'shardgate_commit_seconds_bucket{instance="n1",lane="0",le="+Inf"}', values: '0+100x40'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateDiskSlow",alertstate="firing"}) or vector(0)', eval_time: 5m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateDiskSlow",alertstate="firing"}) or vector(0)', eval_time: 20m, exp_samples: [{value: 1}]}
  - name: ShardgateReturnRate
    interval: 1m
    input_series:
      - {series: 'shardgate_led_return_rates_over{instance="n1"}', values: '0x4 1x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ShardgateReturnRate",alertstate="firing"}) or vector(0)', eval_time: 10m, exp_samples: [{value: 0}]}
      - {expr: 'count(ALERTS{alertname="ShardgateReturnRate",alertstate="firing"}) or vector(0)', eval_time: 16m, exp_samples: [{value: 1}]}
  - name: ShardgateRejected has the dollars
    interval: 1m
    input_series:
      - {series: 'shardgate_open_item_entries{instance="n1",kind="rejected"}', values: '5x5'}
      - {series: 'shardgate_open_item_cents{instance="n1",kind="rejected"}', values: '123400251028x5'}
      - {series: 'shardgate_open_item_cents{instance="n2",kind="rejected"}', values: '0x5'}
    alert_rule_test:
      - eval_time: 2m
        alertname: ShardgateRejected
        exp_alerts:
          - exp_labels: {instance: n1, kind: rejected, severity: critical}
            exp_annotations:
              summary: "The bank rejected a file or some of its entries. Run: shardgate open-items list"
              amount: "$1,234,002,510.28"
              runbook: docs/runbooks/ShardgateRejected.md
