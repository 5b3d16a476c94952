# Alerts that take too long to provoke on a live cluster. Run with: promtool test rules alerts.test.yml
rule_files: [../../../../../monitoring/alerts.yml]
tests:
  - name: a transaction that stays open for 20 minutes
    interval: 1m
    input_series:
      - series: flotilla_oldest_transaction_age_seconds{instance="a"}
        values: 0+60x20 0x5
    alert_rule_test:
      - {eval_time: 15m, alertname: FlotillaOldTransaction, exp_alerts: []}
      - eval_time: 17m
        alertname: FlotillaOldTransaction
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: A transaction on a has blocked read_committed consumers for over 15 minutes
              runbook: docs/operate/monitoring.md#old-transaction
      - {eval_time: 21m, alertname: FlotillaOldTransaction, exp_alerts: []}
