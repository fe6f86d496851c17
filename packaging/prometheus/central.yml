# The central Prometheus (docs/guides/runbook.md). It reads each machine's Prometheus and evaluates the alerts.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files: [tamga.rules.yml]
alerting:
  alertmanagers:
    - static_configs: [{targets: ["127.0.0.1:9093"]}]
scrape_configs:
  - job_name: tamga-machine
    # List every machine. A machine that is not listed raises no alert.
    static_configs:
      - targets: ["node-1.example:9090", "registry-1.example:9090"]
    scheme: https
    tls_config: {ca_file: machines.crt, cert_file: own.crt, key_file: own.key}
    metrics_path: /federate
    params:
      match[]: ['{job=~"tamga.*"}']
    # A machine with a wrong clock would otherwise date its samples where no alert looks.
    honor_timestamps: false
    # Keep each service's job, and name it by the host above and its own port. A machine cannot speak for another.
    metric_relabel_configs:
      - source_labels: [instance, exported_instance]
        regex: '(.+):\d+;.*:(\d+)'
        target_label: instance
        replacement: $1:$2
      - {source_labels: [exported_job], target_label: job}
      - {action: labeldrop, regex: exported_(job|instance)}
