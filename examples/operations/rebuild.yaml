# Deletes the data of shop-2 and clones it from another member. The primary and the last intact copy cannot be
# rebuilt.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-rebuild }
spec: { cluster: shop, type: rebuild, rebuild: { instances: [shop-2] }, timeout: 12h }
