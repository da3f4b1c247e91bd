# Starts a stopped cluster. The most up-to-date instance becomes primary.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-start }
spec: { cluster: shop, type: start, ttl: 1d }
