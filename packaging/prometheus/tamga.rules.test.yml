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
  - interval: 1m
    name: a busy registry with a few errors and refusals raises no alerts
    input_series:
      - {series: 'up{job="tamga-registry",instance="r"}', values: "1x20"}
      - {series: 'tamga_registry_ready{job="tamga-registry",instance="r"}', values: "1x20"}
      - {series: 'tamga_registry_ledger_age_seconds{job="tamga-registry",instance="r"}', values: "2x20"}
      - {series: 'tamga_registry_connections{job="tamga-registry",instance="r"}', values: "40x20"}
      - {series: 'tamga_registry_requests_total{job="tamga-registry",instance="r",outcome="attested"}', values: "0+6000x20"}
      - {series: 'tamga_registry_requests_total{job="tamga-registry",instance="r",outcome="unavailable"}', values: "0+6x20"}
      - {series: 'tamga_registry_requests_total{job="tamga-registry",instance="r",outcome="rate_limited"}', values: "0x9 3x10"}
    alert_rule_test:
      - {eval_time: 15m, alertname: TamgaRegistryNotReady, exp_alerts: []}
      - {eval_time: 15m, alertname: TamgaRegistryLedgerStale, exp_alerts: []}
      - {eval_time: 15m, alertname: TamgaRegistryErrors, exp_alerts: []}
      - {eval_time: 15m, alertname: TamgaRegistryDeviceRefused, exp_alerts: []}
      - {eval_time: 15m, alertname: TamgaRegistryConnectionsHigh, exp_alerts: []}
  - interval: 1m
    name: a registry that is down is not reported as a node
    input_series:
      - {series: 'up{job="tamga-registry",instance="r"}', values: "1 1 0x10"}
    alert_rule_test:
      - {eval_time: 2m, alertname: TamgaRegistryNotReady, exp_alerts: []}
      - {eval_time: 10m, alertname: TamgaNodeNotReady, exp_alerts: []}
      - {eval_time: 10m, alertname: TamgaNodeSilent, exp_alerts: []}
      - eval_time: 10m
        alertname: TamgaRegistryNotReady
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-registry, instance: r}
            exp_annotations:
              summary: "The registry at r is down or not ready"
              description: "/readyz or its log gives the reason. Check that another instance is serving the stations."
  - interval: 1m
    name: an idle registry has lost its sources of the ledger
    input_series:
      - {series: 'up{job="tamga-registry",instance="r"}', values: "1x10"}
      - {series: 'tamga_registry_ready{job="tamga-registry",instance="r"}', values: "1 0x9"}
      - {series: 'tamga_registry_ledger_age_seconds{job="tamga-registry",instance="r"}', values: "0+60x10"}
      - {series: 'tamga_registry_requests_total{job="tamga-registry",instance="r",outcome="attested"}', values: "5x10"}
      - {series: 'tamga_registry_requests_total{job="tamga-registry",instance="r",outcome="unavailable"}', values: "0x10"}
    alert_rule_test:
      - {eval_time: 5m, alertname: TamgaRegistryErrors, exp_alerts: []}
      - eval_time: 5m
        alertname: TamgaRegistryNotReady
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-registry, instance: r}
            exp_annotations:
              summary: "The registry at r is down or not ready"
              description: "/readyz or its log gives the reason. Check that another instance is serving the stations."
      - eval_time: 5m
        alertname: TamgaRegistryLedgerStale
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-registry, instance: r}
            exp_annotations:
              summary: "The registry at r cannot read the ledger"
              description: "It still answers stations, but misses new devices, revocations and amendments. Its log names the sources."
  - interval: 1m
    name: a registry fails one request in twenty, and its connections pile up
    input_series:
      - {series: 'tamga_registry_requests_total{job="tamga-registry",instance="r",outcome="attested"}', values: "0+950x10"}
      - {series: 'tamga_registry_requests_total{job="tamga-registry",instance="r",outcome="unavailable"}', values: "0+50x10"}
      - {series: 'tamga_registry_connections{job="tamga-registry",instance="r"}', values: "2000x10"}
    alert_rule_test:
      - eval_time: 10m
        alertname: TamgaRegistryErrors
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-registry, instance: r}
            exp_annotations:
              summary: "The registry at r fails more than 1% of requests"
              description: "It cannot sign attestations. Check its record key, and the hardware device if one holds the key."
      - eval_time: 10m
        alertname: TamgaRegistryConnectionsHigh
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-registry, instance: r}
            exp_annotations:
              summary: "The registry at r is close to its limit of 2,048 connections"
              description: "Check that only the stations' network can reach its port, or add an instance."
  - interval: 1m
    name: a revoked device keeps asking
    input_series:
      - {series: 'tamga_registry_requests_total{job="tamga-registry",instance="r",outcome="revoked"}', values: "0+5x10"}
      - {series: 'tamga_registry_requests_total{job="tamga-registry",instance="r",outcome="rate_limited"}', values: "0x10"}
    alert_rule_test:
      - eval_time: 10m
        alertname: TamgaRegistryDeviceRefused
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-registry, instance: r}
            exp_annotations:
              summary: "The registry at r keeps refusing revoked or rate-limited devices"
              description: "Someone may be using a stolen device to guess personal numbers. Tell the commission."
