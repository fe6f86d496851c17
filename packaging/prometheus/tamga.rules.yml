# Alerts for a Tamga node. List this file under rule_files in Prometheus, and scrape /metrics on each node's admin
# listener. The scrape job's name must begin with "tamga", or no alert fires when a node stops answering.
# The metrics are explained in docs/guides/operations.md, "What a node says about itself". Run `tamga-node doctor` for
# advice.
#
# The second group is for the registry service (docs/guides/registry.md, "Monitoring"). Its scrape job's name must begin
# with "tamga-registry".
groups:
  - name: tamga
    rules:
      - alert: TamgaNodeNotReady
        # One alert covers both conditions, because a node in a crash loop answers some scrapes and misses others.
        expr: tamga_ready == 0 or up{job=~"tamga.*", job!~"tamga-registry.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}  is not accepting records"
          description: "Run `tamga-node doctor` on it. /readyz or its log gives the reason."
      - alert: TamgaNodeSilent
        expr: up{job=~"tamga.*", job!~"tamga-registry.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          description: "The node is not running, or its machine is unreachable. The other nodes continue as long as they form a majority."
      - alert: TamgaLedgerDamaged
        expr: tamga_damaged == 1 or tamga_diverged == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a damaged ledger, or one that differs from the other organisations'"
          description: "Stop the node, check the disk, and run `tamga-node repair`."
      - alert: TamgaNothingPublished
        expr: tamga_applied_size > tamga_published_size and changes(tamga_published_size[5m]) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Records have been waiting for publication for five minutes"
          description: "tamga_cosigner_missing_since_seconds names the organisations whose signature is missing."
      - alert: TamgaCosignerMissing
        expr: tamga_cosigner_missing_since_seconds > 0 and time() - tamga_cosigner_missing_since_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.organisation }} has not cosigned for five minutes"
          description: "Ask the operator of that organisation's node to run `tamga-node doctor`."
      - alert: TamgaDiskFillsUp
        expr: tamga_disk_low == 1 or tamga_disk_full_in_seconds < 48 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will soon be full"
          description: "Free up disk space, or stop the node and move data_dir to a larger disk."
      - alert: TamgaClockOff
        expr: abs(tamga_clock_off_seconds) > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value }} s"
          description: "At 60 s or more, the node stops leading and cosigning. Set the clock and keep it synchronised."
      - alert: TamgaCertificateEnds
        expr: tamga_certificate_expires_seconds < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The public certificate of {{ $labels.instance }} expires soon"
          description: "Replace the certificate. No restart is needed."
      - alert: TamgaEvidence
        # The counter first appears with a non-zero value, which increase() does not detect.
        expr: increase(tamga_evidence_total[1h]) > 0 or (tamga_evidence_total > 0 unless tamga_evidence_total offset 1h)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found a contradiction between signed statements"
          description: "Check the files in data_dir/evidence with `tamga evidence verify`, and send them to all organisations."
      - alert: TamgaTaskFailed
        expr: increase(tamga_task_failures_total[1h]) > 0 or (tamga_task_failures_total > 0 unless tamga_task_failures_total offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.task }} has failed on {{ $labels.instance }}"
          description: "The task restarts automatically. Run `tamga-node doctor --bundle FILE` and send the file to the maintainers."
      - alert: TamgaRollNotSealed
        expr: max(tamga_roll_not_sealed) == 1
        labels: {severity: warning}
        annotations:
          summary: "Polling stations open within 48 hours, and the roll is not sealed"
          description: "The commission must seal the roll. No station can open until then."
  - name: tamga-registry
    rules:
      - alert: TamgaRegistryNotReady
        # One alert covers both conditions, because an instance in a crash loop answers some scrapes and misses others.
        expr: tamga_registry_ready == 0 or up{job=~"tamga-registry.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The registry at {{ $labels.instance }} is down or not ready"
          description: "/readyz or its log gives the reason. Check that another instance is serving the stations."
      - alert: TamgaRegistryLedgerStale
        expr: tamga_registry_ledger_age_seconds > 30
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The registry at {{ $labels.instance }} cannot read the ledger"
          description: "It still answers stations, but misses new devices, revocations and amendments. Its log names the sources."
      - alert: TamgaRegistryErrors
        expr: >-
          sum without (outcome) (rate(tamga_registry_requests_total{outcome="unavailable"}[5m]))
          / sum without (outcome) (rate(tamga_registry_requests_total[5m])) > 0.01
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The registry at {{ $labels.instance }} fails more than 1% of requests"
          description: "It cannot sign attestations. Check its record key, and the hardware device if one holds the key."
      - alert: TamgaRegistryDeviceRefused
        expr: sum without (outcome) (increase(tamga_registry_requests_total{outcome=~"revoked|rate_limited"}[10m])) > 10
        labels: {severity: warning}
        annotations:
          summary: "The registry at {{ $labels.instance }} keeps refusing revoked or rate-limited devices"
          description: "Someone may be using a stolen device to guess personal numbers. Tell the commission."
      - alert: TamgaRegistryConnectionsHigh
        expr: tamga_registry_connections > 1500
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The registry at {{ $labels.instance }} is close to its limit of 2,048 connections"
          description: "Check that only the stations' network can reach its port, or add an instance."
