# Scrapes the three local nodes of start-cluster.sh. For a secure cluster, see docs/operate/security.md#curl-and-prometheus.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: flotilla
    static_configs:
      - targets: ["127.0.0.1:9095", "127.0.0.1:9105", "127.0.0.1:9115"]
