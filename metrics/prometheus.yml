# Prometheus scrape configuration for a Rutile cluster. Fill in the addresses of your PD members and stores.
global:
  scrape_interval: 15s
rule_files:
  - rutile.rules.yml
scrape_configs:
  - job_name: pd # client ports
    static_configs:
      - targets: ["127.0.0.1:2379"]
  - job_name: tikv # status ports
    static_configs:
      - targets: ["127.0.0.1:20180"]
