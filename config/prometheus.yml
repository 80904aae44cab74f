# An example of a Prometheus configuration that scrapes Moldau and raises the alerts of prometheus-alerts.yml.
global:
  scrape_interval: 15s

rule_files:
  - prometheus-alerts.yml

scrape_configs:
  - job_name: moldau
    # For a cluster with TLS and a login; `moldau security init` writes both files.
    # scheme: https
    # tls_config: {ca_file: ca.pem}
    # basic_auth: {username: metrics, password_file: metrics.password}
    static_configs:
      - targets: ["127.0.0.1:9644"]  # each broker's moldau.http.listener
