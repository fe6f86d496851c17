# Alerts for Tamga's services (docs/guides/runbook.md). The delays assume a scrape every 5 seconds, as in central.yml:
# a fault that affects voters then raises its alert within a minute.
#
# A scrape job's name must begin with tamga-registry, tamga-enrolment, tamga-console, tamga-office, tamga-inbox or
# tamga-machine (another Prometheus). Any other name that begins with "tamga" is a node. Other jobs raise no alert when
# they stop answering.
groups:
  - name: tamga
    interval: 5s
    rules:
      - alert: TamgaNodeNotReady
        # One alert covers both conditions, because a node in a crash loop answers some scrapes and misses others.
        expr: tamga_ready == 0 or up{job=~"tamga.*", job!~"tamga-(registry|enrolment|console|office|inbox|machine).*"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not accepting records"
          description: "Run `tamga-node doctor` on it. /readyz or its log gives the reason."
      - alert: TamgaNodeSilent
        expr: up{job=~"tamga.*", job!~"tamga-(registry|enrolment|console|office|inbox|machine).*"} == 0
        for: 30s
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
        expr: tamga_applied_size offset 30s > tamga_published_size
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "Entries on {{ $labels.instance }} have been waiting for publication for 40 seconds"
          description: "tamga_cosigner_missing_since_seconds names the organisations whose signature is missing."
      - alert: TamgaAttestationsRejected
        expr: max by (job, code) (increase(tamga_identifications_rejected_total{code=~"attestation-.*"}[2m])) > 2
        labels: {severity: critical}
        annotations:
          summary: "The ledger is rejecting the registry's attestations: {{ $labels.code }}"
          description: "Check each registry instance's clock and key, and stop the faulty one."
      - alert: TamgaIdentificationsRejected
        # A few rejections are normal: some voters come to the wrong station.
        expr: >-
          max by (job) (
            sum by (job, instance) (increase(tamga_identifications_rejected_total[1m])) > 10
            > 0.05 * sum by (job, instance) (increase(tamga_leaves_total[1m]))
          )
        labels: {severity: critical}
        annotations:
          summary: "More than 5% of new entries are rejected identifications"
          description: "tamga_identifications_rejected_total gives the codes. Tell the commission."
      - alert: TamgaVerdictsSlow
        # The outbox also shows records whose senders do not wait, and those that get no verdict at all.
        expr: >-
          max by (job, instance) (
            tamga_outbox_oldest_seconds > 3
            or histogram_quantile(0.9, rate(tamga_submit_seconds_bucket{answer="promise"}[30s])) > 2
          )
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "Records at {{ $labels.instance }} wait more than 2 seconds for their verdicts"
          description: "Run `tamga-node doctor` on it and on the leader. Check their disks, their load and the network."
      - alert: TamgaCensorshipSuspected
        expr: increase(tamga_starved_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The leader has kept a record of {{ $labels.instance }} out of the ledger"
          description: "The leader is faulty or censoring. This node's log names it. Contact its operator."
      - alert: TamgaCosignerMissing
        expr: tamga_cosigner_missing_since_seconds > 0 and time() - tamga_cosigner_missing_since_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.organisation }} has not cosigned for five minutes"
          description: "Ask the operator of that organisation's node to run `tamga-node doctor`."
      - alert: TamgaNodeNotCosigning
        expr: tamga_not_cosigning == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not cosigning"
          description: "Run `tamga-node doctor` on it. Its organisation may no longer count towards the quorum."
      - alert: TamgaNodeNotGaining
        expr: tamga_behind_entries and tamga_not_gaining == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} entries behind, and is not gaining"
          description: "Check its line and its disk. Stop no other node until it has caught up."
      - alert: TamgaWithdrawnKeyCounts
        expr: max(tamga_withdrawn_keys) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The trust policy still lists a removed or replaced key"
          description: "`tamga-node doctor` names it. The organisations must sign a new trust policy."
      - alert: TamgaWitnessStaysAhead
        expr: tamga_witness_ahead == 1
        labels: {severity: critical}
        annotations:
          summary: "Witness {{ $labels.witness }} claims a larger ledger than the nodes have"
          description: "It cosigns nothing until it is reset. Ask its operator for the checkpoint that it holds."
      - alert: TamgaSharedLogKeyMissing
        expr: tamga_shared_log_key_missing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks the shared log key"
          description: "Standard clients and witnesses reject its checkpoints. Check that it can reach an upgraded node."
      - alert: TamgaStandbyKeySpent
        expr: max(tamga_spent_standby_keys) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A node has held an organisation's standby key"
          description: "`tamga-node doctor` names the organisation, which needs a new standby key."
      - alert: TamgaDiskFillsUp
        expr: tamga_disk_low == 1 or tamga_disk_full_in_seconds < 48 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will soon be full"
          description: "Free up disk space, or stop the node and move data_dir to a larger disk."
      - alert: TamgaClockOff
        expr: abs(tamga_clock_off_seconds) > 5
        for: 20s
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
          description: "Check the files in data_dir/evidence with `tamga verify`, and send them to all organisations."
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
    interval: 5s
    rules:
      - alert: TamgaRegistryNotReady
        # One alert covers both conditions, because an instance in a crash loop answers some scrapes and misses others.
        expr: tamga_registry_ready == 0 or up{job=~"tamga-registry.*"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The registry at {{ $labels.instance }} is down or not ready"
          description: "/readyz or its log gives the reason. Check that another instance is serving the stations."
      - alert: TamgaRegistryClockOff
        expr: abs(tamga_registry_clock_offset_seconds) > 30
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "The clock of the registry at {{ $labels.instance }} is off by {{ $value }} s"
          description: "Set the clock and keep it synchronised. Beyond 60 s, the instance reports that it is not ready."
      - alert: TamgaRegistryLedgerStale
        expr: tamga_registry_ledger_age_seconds > 30
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: "The registry at {{ $labels.instance }} cannot read the ledger"
          description: "It still answers stations, but misses new devices, revocations and amendments. Its log names the sources."
      - alert: TamgaRegistryErrors
        expr: >-
          sum without (outcome) (rate(tamga_registry_requests_total{outcome="unavailable"}[2m]))
          / sum without (outcome) (rate(tamga_registry_requests_total[2m])) > 0.01
        for: 30s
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
        expr: tamga_registry_connections > 3000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The registry at {{ $labels.instance }} is close to its limit of 4,096 connections"
          description: "Check that only the stations' network can reach its port, or add an instance."
  - name: tamga-commission
    interval: 5s
    rules:
      - alert: TamgaServiceNotReady
        expr: tamga_service_ready == 0 or up{job=~"tamga-(enrolment|console).*"} == 0
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} is down or not ready"
          description: "/readyz or its log gives the reason. Enrolled stations work without it."
      - alert: TamgaServiceWriteFailed
        expr: increase(tamga_service_write_failures_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} could not write a file"
          description: "Its log names the file. Check the disk, and the owner of the folder."
      - alert: TamgaServiceDiskLow
        expr: tamga_service_disk_free_bytes < 256 * 1024 * 1024
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} has less than 256 MiB of disk space"
          description: "Free up disk space. No restart is needed."
      - alert: TamgaServiceFileDamaged
        expr: tamga_service_damaged_files > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} has found a damaged file"
          description: "Do what its log says, check the disk, and delete the copy whose name ends in .damaged."
      - alert: TamgaEnrolmentRegistryRevoked
        expr: tamga_enrolment_revoked_registries > 0
        labels: {severity: warning}
        annotations:
          summary: "The enrolment service at {{ $labels.instance }} lists a registry whose key is revoked"
          description: "Restart it with the --registry value of a valid instance."
      - alert: TamgaConsoleUndelivered
        expr: tamga_console_undelivered_items > 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "The console at {{ $labels.instance }} cannot send a signed record"
          description: "Its page To sign gives the reason."
  - name: tamga-monitoring
    interval: 5s
    rules:
      - alert: TamgaOfficeServiceStopped
        expr: tamga_office_stopped_services > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "A service of the office at {{ $labels.instance }} is not running"
          description: "The office's page says why. After a reboot, a registry needs both officers."
      - alert: TamgaExchangeUnreachable
        expr: tamga_office_exchange_reachable == 0 or up{job=~"tamga-office.*"} == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "The office at {{ $labels.instance }} is down or cannot exchange files"
          description: "Check tamga-office here and on the commission's server. Voting continues without it."
      - alert: TamgaInboxNotReady
        expr: tamga_inbox_disk_low > 0 or up{job=~"tamga-inbox.*"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The inbox at {{ $labels.instance }} is down or short of disk space"
          description: "/readyz or its log gives the reason."
      - alert: TamgaInboxNeedsCoordinator
        expr: tamga_inbox_filing_failed > 0 or tamga_inbox_help_requests_unseen > 0 or tamga_inbox_unknown_records > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The inbox at {{ $labels.instance }} needs its coordinator"
          description: "A volunteer asks for help, filing has failed, or the ledger has records that this inbox did not file."
      - alert: TamgaMachineSilent
        expr: up{job=~"tamga-machine.*"} == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The machine at {{ $labels.instance }} is silent"
          description: "The machine, its network or its Prometheus is down. None of its other alerts can fire."
      - alert: TamgaWatchdog
        expr: vector(1)
        labels: {severity: none}
        annotations:
          summary: "The central Prometheus is running"
          description: "This alert always fires. Route it to a receiver that calls someone when it stops."
