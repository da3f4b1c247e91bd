# Performs a rolling restart: the replicas first, then a switchover, then the former primary.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-restart }
spec: { cluster: shop, type: restart }
