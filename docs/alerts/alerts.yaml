# Prometheus alert rules for Shardgate. Each alert has a runbook of the same name in docs/runbooks.
# The scrape job must be named shardgate (see docs/operations.md). The rules use totals per node, because only
# some shards have series of their own.
groups:
  - name: shardgate
    rules:
      - alert: ShardgateFileLate
        expr: shardgate_led_late > 0
        labels: {severity: critical}
        annotations:
          summary: "A file missed its bank deadline. Shards affected on {{ $labels.instance }}: {{ $value }}. Run: shardgate status"
          runbook: docs/runbooks/ShardgateFileLate.md
      - alert: ShardgateFileOnHold
        expr: shardgate_led_holds > 0
        labels: {severity: critical}
        annotations:
          summary: "A file is on hold until an operator checks with the bank. Files affected on {{ $labels.instance }}: {{ $value }}. Run: shardgate status"
          runbook: docs/runbooks/ShardgateFileOnHold.md
      - alert: ShardgateRejected
        expr: shardgate_open_item_entries{kind="rejected"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The bank rejected a file or some of its entries. Run: shardgate open-items list"
          amount: &amount >- # The items' debits plus credits in dollars. Each replacement adds one thousands separator.
            {{ with printf `shardgate_open_item_cents{kind=%q,instance=%q} / 100` $labels.kind $labels.instance | query -}}
            ${{ . | first | value | printf `%.2f` | reReplaceAll `(\d)(\d{3}[.,])` `$1,$2`
            | reReplaceAll `(\d)(\d{3}[.,])` `$1,$2` | reReplaceAll `(\d)(\d{3}[.,])` `$1,$2` }}{{ end }}
          runbook: docs/runbooks/ShardgateRejected.md
      - alert: ShardgatePartlyRejected
        expr: shardgate_open_item_entries{kind="partly_rejected"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The bank rejected part of a file. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgatePartlyRejected.md
      - alert: ShardgatePended
        expr: shardgate_open_item_entries{kind="pended"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The bank has pended a file, and has not decided whether to process it. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgatePended.md
      - alert: ShardgateContradicted
        expr: shardgate_open_item_entries{kind="contradicted"} > 0
        labels: {severity: critical}
        annotations:
          summary: "Payments may be paid twice, because the bank has a file that was requeued or canceled here. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateContradicted.md
      - alert: ShardgateNeverUploaded
        expr: shardgate_open_item_entries{kind="never_uploaded"} > 0
        labels: {severity: critical}
        annotations:
          summary: "Accepted payments will not be uploaded, because their stream was changed to upload: never. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateNeverUploaded.md
      - alert: ShardgateTaken
        expr: shardgate_open_item_entries{kind="taken"} > 0
        labels: {severity: warning}
        annotations:
          summary: "A file was taken for delivery by hand, and no delivery is recorded. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateTaken.md
      - alert: ShardgateNotWithdrawn
        expr: shardgate_open_item_entries{kind="not_withdrawn"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A payment is no longer allowed, but the bank may already have its file. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateNotWithdrawn.md
      - alert: ShardgateRestored
        expr: shardgate_open_item_entries{kind="restored"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A restore has held every waiting payment, because the lost cluster may already have sent it. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateRestored.md
      - alert: ShardgateRolledBack
        expr: shardgate_open_item_entries{kind="rolled_back"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A shard's data is older than its last upload, so it uploads nothing. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateRolledBack.md
      - alert: ShardgateStopped
        expr: shardgate_open_item_entries{kind="stopped"} > 0
        labels: {severity: critical}
        annotations:
          summary: "Waiting payments are no longer allowed, and are kept out of files. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateStopped.md
      - alert: ShardgateLate
        expr: shardgate_open_item_entries{kind="late"} > 0
        labels: {severity: warning}
        annotations:
          summary: "Payments will settle later than their submitter was told. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateLate.md
      - alert: ShardgateDuplicate
        expr: shardgate_open_item_entries{kind="duplicate"} > 0
        labels: {severity: warning}
        annotations:
          summary: "A submitted NACHA batch repeats an earlier one, and is held. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateDuplicate.md
      - alert: ShardgateScreeningDown
        expr: shardgate_open_item_entries{kind="screening_down"} > 0
        labels: {severity: critical}
        annotations:
          summary: "Requests to the screening service are failing. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateScreeningDown.md
      - alert: ShardgateUnscreened
        expr: shardgate_open_item_entries{kind="unscreened"} > 0
        labels: {severity: warning}
        annotations:
          summary: "Payments were decided without an answer from the screening service. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateUnscreened.md
      - alert: ShardgateInbound
        expr: shardgate_open_item_entries{kind="inbound"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A file from the bank cannot be processed, and may contain returns. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateInbound.md
      - alert: ShardgateExceptions
        expr: shardgate_open_item_entries{kind="exceptions"} > 0
        labels: {severity: warning}
        annotations:
          summary: "Returns or NOCs could not be applied to a payment, and need review. Run: shardgate open-items list"
          amount: *amount
          runbook: docs/runbooks/ShardgateExceptions.md
      - alert: ShardgateNoQuorum
        expr: shardgate_quorum == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a quorum of the nodes. Run: shardgate nodes list"
          runbook: docs/runbooks/ShardgateNoQuorum.md
      - alert: ShardgateNoLeader
        expr: shardgate_shards_without_leader > 0 and on (instance) shardgate_quorum == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Shards have no leader, and accept no payments. Shards affected on {{ $labels.instance }}: {{ $value }}. Run: shardgate shards list --unhealthy"
          runbook: docs/runbooks/ShardgateNoLeader.md
      - alert: ShardgateNodeDown
        expr: up{job="shardgate"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}. Run: shardgate status"
          runbook: docs/runbooks/ShardgateNodeDown.md
      - alert: ShardgateReplicaStopped
        expr: shardgate_replicas_stopped > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A replica has stopped. Replicas affected on {{ $labels.instance }}: {{ $value }}. Run: shardgate shards list --unhealthy"
          runbook: docs/runbooks/ShardgateReplicaStopped.md
      - alert: ShardgateReplicaLags
        expr: shardgate_led_lag_entries > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica is {{ $value | humanize }} log entries behind its leader, {{ $labels.instance }}. Run: shardgate shards top"
          runbook: docs/runbooks/ShardgateReplicaLags.md
      - alert: ShardgateClockOff
        expr: abs(shardgate_clock_offset_seconds) > 1.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the other nodes' by {{ $value | humanizeDuration }}. Run: shardgate doctor"
          runbook: docs/runbooks/ShardgateClockOff.md
      - alert: ShardgateDiskFull
        expr: shardgate_store_free_bytes < 1073741824
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free. Run: shardgate doctor"
          runbook: docs/runbooks/ShardgateDiskFull.md
      - alert: ShardgateDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, lane, le) (rate(shardgate_commit_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 commit latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}. Run: shardgate doctor"
          runbook: docs/runbooks/ShardgateDiskSlow.md
      - alert: ShardgateCertificateExpires
        expr: shardgate_certificate_seconds_left < 21 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Run: shardgate status"
          runbook: docs/runbooks/ShardgateCertificateExpires.md
      - alert: ShardgateReturnRate
        expr: shardgate_led_return_rates_over > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "An originator's return rate is above its limit. Originators affected on {{ $labels.instance }}: {{ $value }}. Run: shardgate returns rates"
          runbook: docs/runbooks/ShardgateReturnRate.md
