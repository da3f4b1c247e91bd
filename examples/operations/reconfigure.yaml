# Writes options to the cluster's spec.config and waits until every instance has applied them. If an instance
# rejects one, the previous values are restored.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-reconfigure }
spec: { cluster: shop, type: reconfigure, reconfigure: { config: { max_connections: 200 } } }
