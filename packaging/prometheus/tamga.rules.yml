# Alerts for a Tamga node. Load this file in Prometheus (rule_files), and scrape each node's admin listener: /metrics.
# The scrape job's name has to begin with "tamga": by that a node is missed that does not answer.
# docs/guides/operations.md, "What a node says about itself", explains the metrics. `tamga-node doctor` says what to do.
groups:
  - name: tamga
    rules:
      - alert: TamgaNodeNotReady
        # Both in one: a node that fails at each start, and is started again, answers at some scrapes and not at others.
        expr: tamga_ready == 0 or up{job=~"tamga.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} takes no records"
          description: "Run `tamga-node doctor` on it; /readyz or its log has the reason."
      - alert: TamgaNodeSilent
        expr: up{job=~"tamga.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "The node does not run, or its machine is away. The others go on while they are a majority."
      - alert: TamgaLedgerDamaged
        expr: tamga_damaged == 1 or tamga_diverged == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a damaged ledger, or another one than the other organisations"
          description: "Stop the node, check the disk, run `tamga-node repair`."
      - alert: TamgaNothingPublished
        expr: tamga_applied_size > tamga_published_size and changes(tamga_published_size[5m]) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Records wait for publication since five minutes"
          description: "tamga_cosigner_missing_since_seconds names the organisations whose signature is missing."
      - alert: TamgaCosignerMissing
        expr: tamga_cosigner_missing_since_seconds > 0 and time() - tamga_cosigner_missing_since_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.organisation }} has signed nothing for five minutes"
          description: "Ask the operator of that organisation's node to run `tamga-node doctor`."
      - alert: TamgaDiskFillsUp
        expr: tamga_disk_low == 1 or tamga_disk_full_in_seconds < 48 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full soon"
          description: "Make room, or move data_dir to a larger disk while the node is stopped."
      - alert: TamgaClockOff
        expr: abs(tamga_clock_off_seconds) > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value }} s"
          description: "From 60 s on the node neither leads nor cosigns. Set the clock and keep it right."
      - alert: TamgaCertificateEnds
        expr: tamga_certificate_expires_seconds < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate that readers of {{ $labels.instance }} see ends soon"
          description: "Put a new one in its place; no restart is needed."
      - alert: TamgaEvidence
        # The counter appears with its first count, and nothing has increased then.
        expr: increase(tamga_evidence_total[1h]) > 0 or (tamga_evidence_total > 0 unless tamga_evidence_total offset 1h)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found a contradiction between signed statements"
          description: "Look at data_dir/evidence with `tamga evidence verify`, and give the files to all organisations."
      - alert: TamgaTaskFailed
        expr: increase(tamga_task_failures_total[1h]) > 0 or (tamga_task_failures_total > 0 unless tamga_task_failures_total offset 1h)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.task }} has failed on {{ $labels.instance }}"
          description: "It starts again by itself. Send the maintainers what `tamga-node doctor --bundle FILE` writes."
      - alert: TamgaRollNotSealed
        expr: max(tamga_roll_not_sealed) == 1
        labels: {severity: warning}
        annotations:
          summary: "Polling stations open within 48 hours, and the roll is not sealed"
          description: "The commission has to seal it: no station can open before."
