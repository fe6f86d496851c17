# promtool test rules tamga.rules.test.yml
rule_files: [tamga.rules.yml]
evaluation_interval: 10s
tests:
  - interval: 1m
    name: a healthy node raises no alerts
    input_series:
      - {series: 'tamga_ready{instance="a"}', values: "1x60"}
      - {series: 'tamga_applied_size{instance="a"}', values: "10+10x60"}
      - {series: 'tamga_published_size{instance="a"}', values: "10+10x60"}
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
      - {eval_time: 62m, alertname: TamgaEvidence, exp_alerts: []}
  - interval: 15s
    name: a node in a crash loop raises an alert
    input_series:
      - {series: 'up{job="tamga",instance="a"}', values: "1 1 0 1 0 0 1 0 1 1 0 0 0 1 0 1 1 0 1"}
      - series: 'tamga_ready{job="tamga",instance="a"}'
        values: "1 0 stale 0 stale stale 0 stale 0 0 stale stale stale 0 stale 0 0 stale 0"
    alert_rule_test:
      - {eval_time: 30s, alertname: TamgaNodeNotReady, exp_alerts: []}
      - {eval_time: 4m, alertname: TamgaNodeSilent, exp_alerts: []}
      - eval_time: 4m
        alertname: TamgaNodeNotReady
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga, instance: a}
            exp_annotations:
              summary: "a is not accepting records"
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
              summary: "Entries on a have been waiting for publication for 40 seconds"
              description: "tamga_cosigner_missing_since_seconds names the organisations whose signature is missing."
      - eval_time: 20m
        alertname: TamgaCosignerMissing
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, organisation: cec}
            exp_annotations:
              summary: "cec has not cosigned for five minutes"
              description: "Ask the operator of that organisation's node to run `tamga-node doctor`."
  - interval: 1m
    name: one node catches up and another does not
    input_series:
      - {series: 'tamga_behind_entries{instance="a"}', values: "900-100x9"}
      - {series: 'tamga_not_gaining{instance="a"}', values: "0x9"}
      - {series: 'tamga_behind_entries{instance="b"}', values: "900x9"}
      - {series: 'tamga_not_gaining{instance="b"}', values: "1x9"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaNodeNotGaining, exp_alerts: []}
      - eval_time: 5m
        alertname: TamgaNodeNotGaining
        exp_alerts:
          - exp_labels: {severity: critical, instance: b}
            exp_annotations:
              summary: "b is 900 entries behind, and is not gaining"
              description: "Check its line and its disk. Stop no other node until it has caught up."
  - interval: 1m
    name: a replacement is left unfinished
    input_series:
      - {series: 'tamga_not_cosigning{instance="a"}', values: "0 1 1 0x10 1x20"}
      - {series: 'tamga_withdrawn_keys{instance="a"}', values: "0 1 1 0x10 1x20"}
      - {series: 'tamga_spent_standby_keys{instance="a"}', values: "0 1 1 0x10 1x20"}
    alert_rule_test:
      - {eval_time: 2m, alertname: TamgaNodeNotCosigning, exp_alerts: []}
      - eval_time: 25m
        alertname: TamgaNodeNotCosigning
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "a is not cosigning"
              description: "Run `tamga-node doctor` on it. Its organisation may no longer count towards the quorum."
      - {eval_time: 2m, alertname: TamgaWithdrawnKeyCounts, exp_alerts: []}
      - eval_time: 25m
        alertname: TamgaWithdrawnKeyCounts
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "The trust policy still lists a removed or replaced key"
              description: "`tamga-node doctor` names it. The organisations must sign a new trust policy."
      - {eval_time: 2m, alertname: TamgaStandbyKeySpent, exp_alerts: []}
      - eval_time: 25m
        alertname: TamgaStandbyKeySpent
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "A node has held an organisation's standby key"
              description: "`tamga-node doctor` names the organisation, which needs a new standby key."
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
      - {series: 'tamga_registry_connections{job="tamga-registry",instance="r"}', values: "4000x10"}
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
              summary: "The registry at r is close to its limit of 4,096 connections"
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
  # In the tests below, each fault begins after one minute, and its alert must fire 50 seconds later. That leaves 10
  # seconds for federation and Alertmanager.
  - interval: 5s
    name: publication runs a few seconds behind, and then stops while entries arrive
    input_series:
      - {series: 'tamga_applied_size{instance="a"}', values: "100+100x30"}
      - {series: 'tamga_published_size{instance="a"}', values: "0+100x12 1200x17"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaNothingPublished, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaNothingPublished
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "Entries on a have been waiting for publication for 40 seconds"
              description: "tamga_cosigner_missing_since_seconds names the organisations whose signature is missing."
  - interval: 5s
    name: one record arrives at an idle ledger, and is published
    input_series:
      - {series: 'tamga_applied_size{instance="a"}', values: "9x11 10x18"}
      - {series: 'tamga_published_size{instance="a"}', values: "9x12 10x17"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaNothingPublished, exp_alerts: []}
      - {eval_time: 100s, alertname: TamgaNothingPublished, exp_alerts: []}
  - interval: 5s
    name: a registry issues expired attestations, among ordinary rejections
    input_series:
      - {series: 'tamga_identifications_rejected_total{job="tamga-node",instance="a",code="attestation-expired"}', values: "0x12 1+1x17"}
      - {series: 'tamga_identifications_rejected_total{job="tamga-node",instance="a",code="wrong-station"}', values: "0+2x30"}
      - {series: 'tamga_leaves_total{job="tamga-node",instance="a",verdict="accepted"}', values: "0+500x30"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaAttestationsRejected, exp_alerts: []}
      - {eval_time: 110s, alertname: TamgaIdentificationsRejected, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaAttestationsRejected
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-node, code: attestation-expired}
            exp_annotations:
              summary: "The ledger is rejecting the registry's attestations: attestation-expired"
              description: "Check each registry instance's clock and key, and stop the faulty one."
  - interval: 5s
    name: one voter in five is rejected
    input_series:
      - {series: 'tamga_identifications_rejected_total{job="tamga-node",instance="a",code="not-on-roll"}', values: "0x12 100+100x17"}
      - {series: 'tamga_leaves_total{job="tamga-node",instance="a",verdict="accepted"}', values: "0+400x30"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaIdentificationsRejected, exp_alerts: []}
      - {eval_time: 110s, alertname: TamgaAttestationsRejected, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaIdentificationsRejected
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-node}
            exp_annotations:
              summary: "More than 5% of new entries are rejected identifications"
              description: "tamga_identifications_rejected_total gives the codes. Tell the commission."
  - interval: 5s
    name: verdicts take more than two seconds
    input_series:
      - {series: 'tamga_submit_seconds_bucket{job="tamga-node",instance="a",answer="promise",le="1"}', values: "0+100x12 1200x17"}
      - {series: 'tamga_submit_seconds_bucket{job="tamga-node",instance="a",answer="promise",le="2"}', values: "0+100x12 1200x17"}
      - {series: 'tamga_submit_seconds_bucket{job="tamga-node",instance="a",answer="promise",le="5"}', values: "0+100x30"}
      - {series: 'tamga_submit_seconds_bucket{job="tamga-node",instance="a",answer="promise",le="+Inf"}', values: "0+100x30"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaVerdictsSlow, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaVerdictsSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-node, instance: a}
            exp_annotations:
              summary: "Records at a wait more than 2 seconds for their verdicts"
              description: "Run `tamga-node doctor` on it and on the leader. Check their disks, their load and the network."
  - interval: 5s
    name: one slow verdict is ignored, but a record without any is not
    input_series:
      - {series: 'tamga_outbox_oldest_seconds{job="tamga-node",instance="a"}', values: "0x9 4 0 0+5x18"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaVerdictsSlow, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaVerdictsSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-node, instance: a}
            exp_annotations:
              summary: "Records at a wait more than 2 seconds for their verdicts"
              description: "Run `tamga-node doctor` on it and on the leader. Check their disks, their load and the network."
  - interval: 5s
    name: a node suspects the leader, and its own clock jumps
    input_series:
      - {series: 'tamga_starved_total{instance="a"}', values: "0x16 1x13"}
      - {series: 'tamga_clock_off_seconds{instance="a"}', values: "0x12 -90x17"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaCensorshipSuspected, exp_alerts: []}
      - {eval_time: 1m, alertname: TamgaClockOff, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaCensorshipSuspected
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "The leader has kept a record of a out of the ledger"
              description: "The leader is faulty or censoring. This node's log names it. Contact its operator."
      - eval_time: 110s
        alertname: TamgaClockOff
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "The clock of a is off by 90 s"
              description: "At 60 s or more, the node stops leading and cosigning. Set the clock and keep it synchronised."
  - interval: 5s
    name: a registry's clock is 15 minutes slow
    input_series:
      - {series: 'tamga_registry_clock_offset_seconds{instance="r"}', values: "1x12 -900x17"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaRegistryClockOff, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaRegistryClockOff
        exp_alerts:
          - exp_labels: {severity: critical, instance: r}
            exp_annotations:
              summary: "The clock of the registry at r is off by 900 s"
              description: "Set the clock and keep it synchronised. Beyond 60 s, the instance reports that it is not ready."
  - interval: 5s
    name: a node stops answering
    input_series:
      - {series: 'up{job="tamga-node",instance="a"}', values: "1x12 0x17"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaNodeSilent, exp_alerts: []}
      - {eval_time: 110s, alertname: TamgaMachineSilent, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaNodeSilent
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-node, instance: a}
            exp_annotations:
              summary: "a is not responding"
              description: "The node is not running, or its machine is unreachable. The other nodes continue as long as they form a majority."
  - interval: 5s
    name: the enrolment service runs out of disk space, with a damaged file and a revoked registry
    input_series:
      - {series: 'tamga_service_ready{job="tamga-enrolment",instance="e"}', values: "1x12 0x17"}
      - {series: 'tamga_service_write_failures_total{job="tamga-enrolment",instance="e"}', values: "0x12 1x17"}
      - {series: 'tamga_service_disk_free_bytes{job="tamga-enrolment",instance="e"}', values: "1e9x12 0x17"}
      - {series: 'tamga_service_damaged_files{job="tamga-enrolment",instance="e"}', values: "0x12 1x17"}
      - {series: 'tamga_enrolment_revoked_registries{job="tamga-enrolment",instance="e"}', values: "0x12 1x17"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaServiceNotReady, exp_alerts: []}
      - {eval_time: 1m, alertname: TamgaServiceWriteFailed, exp_alerts: []}
      - {eval_time: 1m, alertname: TamgaServiceDiskLow, exp_alerts: []}
      - {eval_time: 1m, alertname: TamgaServiceFileDamaged, exp_alerts: []}
      - {eval_time: 1m, alertname: TamgaEnrolmentRegistryRevoked, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaServiceNotReady
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-enrolment, instance: e}
            exp_annotations:
              summary: "tamga-enrolment at e is down or not ready"
              description: "/readyz or its log gives the reason. Enrolled stations work without it."
      - eval_time: 110s
        alertname: TamgaServiceWriteFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-enrolment, instance: e}
            exp_annotations:
              summary: "tamga-enrolment at e could not write a file"
              description: "Its log names the file. Check the disk, and the owner of the folder."
      - eval_time: 110s
        alertname: TamgaServiceDiskLow
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-enrolment, instance: e}
            exp_annotations:
              summary: "tamga-enrolment at e has less than 256 MiB of disk space"
              description: "Free up disk space. No restart is needed."
      - eval_time: 110s
        alertname: TamgaServiceFileDamaged
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-enrolment, instance: e}
            exp_annotations:
              summary: "tamga-enrolment at e has found a damaged file"
              description: "Do what its log says, check the disk, and delete the copy whose name ends in .damaged."
      - eval_time: 110s
        alertname: TamgaEnrolmentRegistryRevoked
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-enrolment, instance: e}
            exp_annotations:
              summary: "The enrolment service at e lists a registry whose key is revoked"
              description: "Restart it with the --registry value of a valid instance."
  - interval: 5s
    name: a console that is down is not reported as a node
    input_series:
      - {series: 'up{job="tamga-console",instance="c"}', values: "1x12 0x17"}
    alert_rule_test:
      - {eval_time: 110s, alertname: TamgaNodeSilent, exp_alerts: []}
      - {eval_time: 110s, alertname: TamgaNodeNotReady, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaServiceNotReady
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-console, instance: c}
            exp_annotations:
              summary: "tamga-console at c is down or not ready"
              description: "/readyz or its log gives the reason. Enrolled stations work without it."
  - interval: 5s
    name: a console cannot deliver a record
    input_series:
      - {series: 'tamga_console_undelivered_items{job="tamga-console",instance="c"}', values: "0x12 1x17"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaConsoleUndelivered, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaConsoleUndelivered
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-console, instance: c}
            exp_annotations:
              summary: "The console at c cannot send a signed record"
              description: "Its page To sign gives the reason."
  - interval: 5s
    name: a machine's Prometheus falls silent, and takes its node's metrics with it
    input_series:
      - {series: 'up{job="tamga-machine",instance="m"}', values: "1x12 0x17"}
      - {series: 'up{job="tamga-node",instance="a"}', values: "1x12 stale"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaMachineSilent, exp_alerts: []}
      - {eval_time: 110s, alertname: TamgaNodeSilent, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaMachineSilent
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-machine, instance: m}
            exp_annotations:
              summary: "The machine at m is silent"
              description: "The machine, its network or its Prometheus is down. None of its other alerts can fire."
      - eval_time: 0s
        alertname: TamgaWatchdog
        exp_alerts:
          - exp_labels: {severity: none}
            exp_annotations:
              summary: "The central Prometheus is running"
              description: "This alert always fires. Route it to a receiver that calls someone when it stops."
  - interval: 5s
    name: an office and an inbox get into trouble after a minute
    input_series:
      - {series: 'tamga_office_stopped_services{job="tamga-office",instance="a"}', values: "0x12 1x17"}
      - {series: 'tamga_office_exchange_reachable{job="tamga-office",instance="a"}', values: "1x12 0x17"}
      - {series: 'tamga_inbox_disk_low{job="tamga-inbox",instance="a"}', values: "0x12 1x17"}
      - {series: 'tamga_inbox_filing_failed{job="tamga-inbox",instance="a"}', values: "0x12 1x17"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaOfficeServiceStopped, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaOfficeServiceStopped
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-office, instance: a}
            exp_annotations:
              summary: "A service of the office at a is not running"
              description: "The office's page says why. After a reboot, a registry needs both officers."
      - {eval_time: 1m, alertname: TamgaExchangeUnreachable, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaExchangeUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, job: tamga-office, instance: a}
            exp_annotations:
              summary: "The office at a is down or cannot exchange files"
              description: "Check tamga-office here and on the commission's server. Voting continues without it."
      - {eval_time: 1m, alertname: TamgaInboxNotReady, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaInboxNotReady
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-inbox, instance: a}
            exp_annotations:
              summary: "The inbox at a is down or short of disk space"
              description: "/readyz or its log gives the reason."
      - {eval_time: 1m, alertname: TamgaInboxNeedsCoordinator, exp_alerts: []}
      - eval_time: 110s
        alertname: TamgaInboxNeedsCoordinator
        exp_alerts:
          - exp_labels: {severity: critical, job: tamga-inbox, instance: a}
            exp_annotations:
              summary: "The inbox at a needs its coordinator"
              description: "A volunteer asks for help, filing has failed, or the ledger has records that this inbox did not file."
  - interval: 1m
    input_series:
      - {series: 'tamga_witness_ahead{instance="a", witness="w"}', values: "0 0 1x10"}
      - {series: 'tamga_shared_log_key_missing{instance="a"}', values: "1x12"}
    alert_rule_test:
      - {eval_time: 1m, alertname: TamgaWitnessStaysAhead, exp_alerts: []}
      - eval_time: 3m
        alertname: TamgaWitnessStaysAhead
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, witness: w}
            exp_annotations:
              summary: "Witness w claims a larger ledger than the nodes have"
              description: "It cosigns nothing until it is reset. Ask its operator for the checkpoint that it holds."
      - {eval_time: 3m, alertname: TamgaSharedLogKeyMissing, exp_alerts: []}
      - eval_time: 6m
        alertname: TamgaSharedLogKeyMissing
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "a lacks the shared log key"
              description: "Standard clients and witnesses reject its checkpoints. Check that it can reach an upgraded node."
