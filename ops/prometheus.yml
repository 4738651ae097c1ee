# Part of a configuration of Prometheus. With it, Prometheus reads a node's metrics and watches them by the rules in alerts.yml.
rule_files:
  - alerts.yml

scrape_configs:
  - job_name: lignum
    scrape_interval: 15s
    static_configs:
      # If you use a host name here, add it to the node's `api.hostNames`.
      - targets: ["127.0.0.1:7710"]
