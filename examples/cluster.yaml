# The smallest useful MySQLCluster: MySQL 9.7, three instances, automatic failover, TLS.
#
#   kubectl apply -f examples/cluster.yaml
#   kubectl get mysql shop --watch
#
# Write to shop:3306 and read from shop-replicas:3306. The credentials are in the Secret shop-app.
apiVersion: porpoise.dev/v1
kind: MySQLCluster
metadata:
  name: shop
# Every field is optional. These are the most common settings; see docs/api.md for the rest.
#
# spec:
#   instances: 3                 # 3 tolerate one failure, 5 tolerate two; kubectl scale also works
#   version: "9.7"               # to pin a patch version, also set image
#   resources: {requests: {cpu: 500m, memory: 1Gi}}
#   storage: {size: 10Gi}        # uses the default StorageClass unless storageClass is set
#   config: {max_connections: 200, innodb_buffer_pool_size: 50%}
#   failover: {heartbeat: 150ms, electionTimeout: 1s}
#   pod: {antiAffinity: required}
#   deletion: {protect: true, volumes: retain}
