# After quorum loss, reports which transactions could be lost by recovering from shop-1, and changes nothing. Add
# acceptDataLoss: true to perform the recovery.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-failover }
spec: { cluster: shop, type: failover, failover: { to: shop-1 } }
