# Prometheus on each machine that runs a Tamga service (docs/guides/runbook.md). It reads the admin ports on loopback,
# and the central Prometheus reads it over mutual TLS (web.yml).
#
# Delete the jobs for services that do not run here, and add the ports of a second round. The alerts rely on the jobs'
# names. Services that an office has prepared use the ports in the comments.
global:
  scrape_interval: 5s
scrape_configs:
  - job_name: tamga-node
    static_configs: [{targets: ["127.0.0.1:9000"]}]  # 7403
  - job_name: tamga-registry
    static_configs: [{targets: ["127.0.0.1:9443"]}]  # 7402 and 7403
  - job_name: tamga-enrolment
    static_configs: [{targets: ["127.0.0.1:9444"]}]  # 7405
  - job_name: tamga-console
    static_configs: [{targets: ["127.0.0.1:9445"]}]  # 9447
  - job_name: tamga-office
    static_configs: [{targets: ["127.0.0.1:9446"]}]
  - job_name: tamga-inbox
    static_configs: [{targets: ["127.0.0.1:9449"]}]
