# The configuration of the Prometheus in compose.yaml.
global:
  scrape_interval: 15s

rule_files:
  - ../alerts.yml

# Delete the jobs of the programs that you do not run, or Prometheus reports them as down. The service `join` needs
# only the job lignum, and `up` only lignum-validator.
scrape_configs:
  - job_name: lignum
    static_configs: [{ targets: ["node:7710"] }]
  - job_name: lignum-post
    static_configs: [{ targets: ["post:4500"] }]
  - job_name: lignum-validator
    static_configs: [{ targets: ["validator:4600"] }]
  - job_name: lignum-rpc
    static_configs: [{ targets: ["rpc:4545"] }]
