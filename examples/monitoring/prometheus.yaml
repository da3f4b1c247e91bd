# Configuration for a Prometheus server that is not managed by the Prometheus Operator. Prometheus needs permission
# to list and watch pods.
rule_files: [rules.yaml]

scrape_configs:
  # Clusters with spec.monitoring. Annotations on the exporter pods give the scrape address.
  - job_name: mysql
    honor_labels: true # keep the exporter's namespace, cluster, instance and role labels
    metric_relabel_configs: [{ source_labels: [cluster], target_label: mysql_cluster }] # for thanos-rules.yaml
    kubernetes_sd_configs: [{ role: pod }]
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_managed_by]
        regex: porpoise
        action: keep
      - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape]
        regex: "true"
        action: keep
      - source_labels: [__address__, __meta_kubernetes_pod_annotation_prometheus_io_port]
        regex: ([^:]+)(?::\d+)?;(\d+)
        replacement: $1:$2
        target_label: __address__
      # Scrape each pod once, although it has two containers.
      - source_labels: [__meta_kubernetes_pod_container_port_name]
        regex: metrics
        action: keep

  # The controller and admission.
  - job_name: porpoise
    honor_labels: true
    metric_relabel_configs: [{ source_labels: [cluster], target_label: mysql_cluster }] # for thanos-rules.yaml
    kubernetes_sd_configs: [{ role: pod, namespaces: { names: [pepr-system] } }]
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_label_app]
        regex: pepr-porpoise(-watcher)?
        action: keep
      - source_labels: [__meta_kubernetes_pod_ip]
        replacement: $1:8081
        target_label: __address__
