# Routes for the alerts in alerts.yaml, for Alertmanager 0.25 and later. Critical alerts page the on-call operator, and all
# alerts go to Slack and email. Fill in your own addresses, and put the three secrets into files that only Alertmanager
# can read. Then check the result:
#
#   amtool check-config alertmanager.yaml
#   amtool config routes test --config.file=alertmanager.yaml alertname=ShardgateFileLate severity=critical
global:
  smtp_smarthost: mail.example.com:587
  smtp_from: alertmanager@example.com
  smtp_auth_username: alertmanager
  smtp_auth_password_file: /etc/prometheus/smtp.password
  slack_api_url_file: /etc/prometheus/slack.url # The URL of an incoming webhook, which is a secret.

route:
  receiver: team
  group_by: [alertname] # Send one message when several nodes report the same problem.
  group_wait: 10s
  group_interval: 5m
  repeat_interval: 12h
  routes:
    - matchers: [severity = critical]
      receiver: on-duty
      repeat_interval: 1h # Repeat often, because a bank deadline may be near.

receivers:
  - name: on-duty
    pagerduty_configs:
      - routing_key_file: /etc/prometheus/pagerduty.key # The key of an "Events API v2" integration.
        severity: "{{ .CommonLabels.severity }}"
        description: "{{ .CommonLabels.alertname }}: {{ with (index .Alerts 0).Annotations.amount }}{{ . }}: {{ end }}{{ (index .Alerts 0).Annotations.summary }}"
        details: {runbook: "{{ .CommonAnnotations.runbook }}"}
    slack_configs: &slack
      - channel: "#payments"
        send_resolved: true
        title: "{{ .Status }}: {{ .CommonLabels.alertname }}"
        text: "{{ range .Alerts }}{{ with .Annotations.amount }}{{ . }}: {{ end }}{{ .Annotations.summary }}\n{{ end }}{{ .CommonAnnotations.runbook }}"
    email_configs: &email
      - to: payments@example.com
        send_resolved: true
  - name: team
    slack_configs: *slack
    email_configs: *email
