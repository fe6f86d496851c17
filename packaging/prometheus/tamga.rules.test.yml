# promtool test rules tamga.rules.test.yml
rule_files: [tamga.rules.yml]
evaluation_interval: 15s
tests:
  - interval: 1m
    name: a healthy node raises no alerts
    input_series:
      - {series: 'tamga_ready{instance="a"}', values: "1x60"}
      - {series: 'tamga_applied_size{instance="a"}', values: "10+10x60"}
      - {series: 'tamga_published_size{instance="a"}', values: "0+10x60"}
      - {series: 'tamga_cosigner_missing_since_seconds{instance="a",organisation="cec"}', values: "0x60"}
      - {series: 'tamga_disk_full_in_seconds{instance="a"}', values: "1e12x60"}
      - {series: 'tamga_clock_off_seconds{instance="a"}', values: "0.2x60"}
      - {series: 'tamga_evidence_total{instance="a"}', values: "1x120"}
    alert_rule_test:
      - {eval_time: 30m, alertname: TamgaNodeNotReady, exp_alerts: []}
      - {eval_time: 30m, alertname: TamgaNothingPublished, exp_alerts: []}
      - {eval_time: 30m, alertname: TamgaCosignerMissing, exp_alerts: []}
      - {eval_time: 30m, alertname: TamgaDiskFillsUp, exp_alerts: []}
      - {eval_time: 30m, alertname: TamgaClockOff, exp_alerts: []}
      - {eval_time: 90m, alertname: TamgaEvidence, exp_alerts: []}
  - interval: 15s
    name: a node in a crash loop raises an alert
    input_series:
      - {series: 'up{job="tamga",instance="a"}', values: "1 1 0 1 0 0 1 0 1 1 0 0 0 1 0 1 1 0 1"}
      - series: 'tamga_ready{job="tamga",instance="a"}'
        values: "1 0 stale 0 stale stale 0 stale 0 0 stale stale stale 0 stale 0 0 stale 0"
    alert_rule_test:
      - {eval_time: 2m, alertname: TamgaNodeNotReady, exp_alerts: []}
      - {eval_time: 4m, alertname: TamgaNodeSilent, exp_alerts: []}
      - eval_time: 4m
        alertname: TamgaNodeNotReady
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga, instance: a}
            exp_annotations:
              summary: "a  is not accepting records"
              description: "Run `tamga-node doctor` on it. /readyz or its log gives the reason."
  - interval: 1m
    name: an organisation is offline, and nothing is published
    input_series:
      - {series: 'tamga_applied_size{instance="a"}', values: "10x60"}
      - {series: 'tamga_published_size{instance="a"}', values: "9x60"}
      - {series: 'tamga_cosigner_missing_since_seconds{instance="a",organisation="cec"}', values: "60x60"}
    alert_rule_test:
      - eval_time: 20m
        alertname: TamgaNothingPublished
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "Records have been waiting for publication for five minutes"
              description: "tamga_cosigner_missing_since_seconds names the organisations whose signature is missing."
      - eval_time: 20m
        alertname: TamgaCosignerMissing
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, organisation: cec}
            exp_annotations:
              summary: "cec has not cosigned for five minutes"
              description: "Ask the operator of that organisation's node to run `tamga-node doctor`."
  - interval: 1m
    name: the disk will be full tomorrow
    input_series:
      - {series: 'tamga_disk_full_in_seconds{instance="a"}', values: "86400x60"}
    alert_rule_test:
      - eval_time: 20m
        alertname: TamgaDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "The disk of a will soon be full"
              description: "Free up disk space, or stop the node and move data_dir to a larger disk."
