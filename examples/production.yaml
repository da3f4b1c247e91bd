# A production cluster: one instance per zone, guaranteed memory and deletion protection. Preview the effect of a
# change with `kubectl apply --dry-run=server`.
apiVersion: porpoise.dev/v1
kind: MySQLCluster
metadata:
  name: shop
spec:
  version: "9.7"
  instances: 3
  resources:
    requests: { cpu: "4", memory: 16Gi }
    limits: { memory: 16Gi } # equal to the request; no CPU limit, because throttling slows the primary
  storage:
    size: 200Gi # per instance; can be increased later
  config:
    max_connections: 800
    innodb_buffer_pool_size: 70% # of the memory limit
    slow_query_log: true
    long_query_time: 0.5
  failover:
    heartbeat: 150ms
    electionTimeout: 1s
  services:
    replicas:
      maxLag: 10s # a replica with more lag is removed from the Service
      usePrimary: fallback
  pod:
    antiAffinity: required
    topologyKey: topology.kubernetes.io/zone
    terminationGracePeriodSeconds: 300 # enough time to flush 16Gi of dirty pages
  networkPolicy:
    clients:
      - podSelector: {} # the applications of this namespace
      - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: pepr-system } }
        podSelector: { matchLabels: { app: pepr-porpoise-watcher } } # the controller's probe of the primary Service
  pdb:
    maxUnavailable: 1
  deletion:
    protect: true
    volumes: retain
