# Scrapes a cell with the default ports from the cell's own machine.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: queencell-broker
    metrics_path: /metrics/prometheus
    authorization: {credentials_file: ../../.cell/secrets/broker-token}
    static_configs:
      # List the standby brokers too: only the owner has series of queues.
      - targets: ["127.0.0.1:6632"]
        labels: {cell: main}

  - job_name: queencell-proxy
    metrics_path: /metrics/prometheus
    static_configs:
      - targets: ["127.0.0.1:6712"]
        labels: {cell: main}
