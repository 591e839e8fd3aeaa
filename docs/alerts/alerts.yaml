# What a person should hear of, for Prometheus. Each alert has a runbook of its name in docs/runbooks. The job that asks
# the nodes is called shardgate (docs/http.md). They ring by what a node says of all that it leads: only some routing numbers have
# figures of their own. tests/alerts/alerts_test.yaml shows when each of them rings.
groups:
  - name: shardgate
    rules:
      - alert: ShardgateFileLate
        expr: shardgate_led_late > 0
        labels: {severity: critical}
        annotations:
          summary: "Files of {{ $value }} routing numbers that {{ $labels.instance }} leads should be at the bank and are not."
          runbook: docs/runbooks/ShardgateFileLate.md
      - alert: ShardgateFileOnHold
        expr: shardgate_led_holds > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} files that {{ $labels.instance }} answers for are on hold: a person must say what the bank has."
          runbook: docs/runbooks/ShardgateFileOnHold.md
      - alert: ShardgateRejected
        expr: shardgate_open_item_entries{kind="rejected"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The bank rejected a file, or entries of it. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateRejected.md
      - alert: ShardgatePartlyRejected
        expr: shardgate_open_item_entries{kind="partly_rejected"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The bank rejected a part of a file. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgatePartlyRejected.md
      - alert: ShardgatePended
        expr: shardgate_open_item_entries{kind="pended"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The bank has a file and has not decided about it. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgatePended.md
      - alert: ShardgateContradicted
        expr: shardgate_open_item_entries{kind="contradicted"} > 0
        labels: {severity: critical}
        annotations:
          summary: "The bank has a file whose payments were requeued or canceled here. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateContradicted.md
      - alert: ShardgateNeverUploaded
        expr: shardgate_open_item_entries{kind="never_uploaded"} > 0
        labels: {severity: critical}
        annotations:
          summary: "Payments were accepted to be uploaded, and a change of configuration put them into a stream with upload: never. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateNeverUploaded.md
      - alert: ShardgateTaken
        expr: shardgate_open_item_entries{kind="taken"} > 0
        labels: {severity: warning}
        annotations:
          summary: "A file is fenced for delivery by hand, and its delivery is not recorded. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateTaken.md
      - alert: ShardgateNotWithdrawn
        expr: shardgate_open_item_entries{kind="not_withdrawn"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A payment is no longer allowed, and the bank has its file or may have it. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateNotWithdrawn.md
      - alert: ShardgateRestored
        expr: shardgate_open_item_entries{kind="restored"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A restore has held every waiting payment, because the lost cluster may have sent it. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateRestored.md
      - alert: ShardgateStopped
        expr: shardgate_open_item_entries{kind="stopped"} > 0
        labels: {severity: critical}
        annotations:
          summary: "Waiting payments are no longer allowed, and stay out of files. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateStopped.md
      - alert: ShardgateLate
        expr: shardgate_open_item_entries{kind="late"} > 0
        labels: {severity: warning}
        annotations:
          summary: "Payments will settle later than their submitter was told: a hold outlasted the cutoff, a window was missed, or the calendar changed. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateLate.md
      - alert: ShardgateDuplicate
        expr: shardgate_open_item_entries{kind="duplicate"} > 0
        labels: {severity: warning}
        annotations:
          summary: "A submitted NACHA batch equals an earlier one, and is held. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateDuplicate.md
      - alert: ShardgateScreeningDown
        expr: shardgate_open_item_entries{kind="screening_down"} > 0
        labels: {severity: critical}
        annotations:
          summary: "Requests to the screening service fail. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateScreeningDown.md
      - alert: ShardgateUnscreened
        expr: shardgate_open_item_entries{kind="unscreened"} > 0
        labels: {severity: warning}
        annotations:
          summary: "screening.otherwise has decided payments without an answer from the service. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateUnscreened.md
      - alert: ShardgateInbound
        expr: shardgate_open_item_entries{kind="inbound"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A file from the bank cannot be processed. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateInbound.md
      - alert: ShardgateExceptions
        expr: shardgate_open_item_entries{kind="exceptions"} > 0
        labels: {severity: warning}
        annotations:
          summary: "Returns or NOCs could not be applied to a payment. Run: shardgate open-items list"
          runbook: docs/runbooks/ShardgateExceptions.md
      - alert: ShardgateNoQuorum
        expr: shardgate_quorum == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} hears no majority of the nodes: it accepts no payment and sends no file."
          runbook: docs/runbooks/ShardgateNoQuorum.md
      - alert: ShardgateNoLeader
        expr: shardgate_shards_without_leader > 0 and on (instance) shardgate_quorum == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} routing numbers have no leader, though there are nodes enough."
          runbook: docs/runbooks/ShardgateNoLeader.md
      - alert: ShardgateNodeDown
        expr: up{job="shardgate"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          runbook: docs/runbooks/ShardgateNodeDown.md
      - alert: ShardgateReplicaStopped
        expr: shardgate_replicas_stopped > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} replicas on {{ $labels.instance }} have stopped."
          runbook: docs/runbooks/ShardgateReplicaStopped.md
      - alert: ShardgateReplicaLags
        expr: shardgate_led_lag_entries > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica of what {{ $labels.instance }} leads lacks {{ $value }} entries and does not catch up."
          runbook: docs/runbooks/ShardgateReplicaLags.md
      - alert: ShardgateClockOff
        expr: abs(shardgate_clock_offset_seconds) > 1.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value }} seconds off."
          runbook: docs/runbooks/ShardgateClockOff.md
      - alert: ShardgateDiskFull
        expr: shardgate_store_free_bytes < 1073741824
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left."
          runbook: docs/runbooks/ShardgateDiskFull.md
      - alert: ShardgateDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, lane, le) (rate(shardgate_commit_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One in a hundred commits on {{ $labels.instance }} takes longer than {{ $value }} seconds."
          runbook: docs/runbooks/ShardgateDiskSlow.md
      - alert: ShardgateCertificateExpires
        expr: shardgate_certificate_seconds_left < 21 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook: docs/runbooks/ShardgateCertificateExpires.md
      - alert: ShardgateReturnRate
        expr: shardgate_led_return_rates_over > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Too many debits of {{ $value }} originators come back, of what {{ $labels.instance }} leads."
          runbook: docs/runbooks/ShardgateReturnRate.md
