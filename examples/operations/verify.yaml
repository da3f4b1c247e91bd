# Compares the data of all instances online. To limit the comparison, add verify: { databases: [app] }
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-verify }
spec: { cluster: shop, type: verify, timeout: 12h }
