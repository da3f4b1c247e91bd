cluster:
  apiVersion: porpoise.dev/v1
  kind: MySQLCluster
  metadata: { name: shop, namespace: retail }
  spec: {}
  status: { observedGeneration: -1 }
operations: { all: [] }
restores: { all: [] }
backups: { all: [] }
schedules: { all: [] }
users: { all: [] }
events: { all: [] }
