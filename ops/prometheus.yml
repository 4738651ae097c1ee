# Part of a configuration of Prometheus. With it, Prometheus reads lignum's metrics and watches them by the rules in alerts.yml.
rule_files:
  - alerts.yml

# Keep the jobs of the programs that you run. `lignum join` needs the job lignum. `lignum up` needs lignum, lignum-post
# and lignum-validator.
scrape_configs:
  - job_name: lignum
    scrape_interval: 15s
    static_configs:
      # If you use a host name here, add it to the node's `api.hostNames`.
      - targets: ["127.0.0.1:7710"]

  - job_name: lignum-watch
    scrape_interval: 15s
    static_configs:
      # If you use a host name here, pass it with `--host-name`.
      - targets: ["127.0.0.1:4700"]

  - job_name: lignum-post
    scrape_interval: 15s
    static_configs:
      # It listens only on this machine.
      - targets: ["127.0.0.1:4500"]

  - job_name: lignum-validator
    scrape_interval: 15s
    static_configs:
      # List all validators: their metrics are public.
      - targets: ["127.0.0.1:4600"]

  - job_name: lignum-rpc
    scrape_interval: 15s
    static_configs:
      # If you use a host name here, pass it with `--host-name`.
      - targets: ["127.0.0.1:4545"]
