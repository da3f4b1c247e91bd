# Switches over to the most up-to-date replica without a restart. To choose one, add switchover: { to: shop-2 }
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-switchover }
spec: { cluster: shop, type: switchover }
