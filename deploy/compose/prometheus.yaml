# Scrapes every instance of every role: a service name resolves to one address per replica (`docker compose up --scale`).
global: { scrape_interval: 15s, evaluation_interval: 15s }
rule_files: [/etc/prometheus/alerts.yaml]
scrape_configs:
  - job_name: api
    dns_sd_configs: [{ names: [api], type: A, port: 8080 }]
  - job_name: gateway
    dns_sd_configs: [{ names: [gateway], type: A, port: 9091 }]
  - job_name: worker
    dns_sd_configs: [{ names: [worker], type: A, port: 9091 }]
  - job_name: reconciler
    dns_sd_configs: [{ names: [reconciler], type: A, port: 9091 }]
