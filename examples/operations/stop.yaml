# Stops the cluster by removing all pods, the primary last. The volumes are kept.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-stop }
spec: { cluster: shop, type: stop, ttl: 1d }
