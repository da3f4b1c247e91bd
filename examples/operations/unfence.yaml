# Starts mysqld on shop-2 again. The instance serves clients once it has caught up with the primary.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-unfence }
spec: { cluster: shop, type: unfence, unfence: { instances: [shop-2] } }
