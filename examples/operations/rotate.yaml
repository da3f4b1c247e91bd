# Rotates the passwords of MySQLUsers. The previous passwords remain valid for the cluster's spec.passwords.overlap.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-rotate }
spec: { cluster: shop, type: rotate, rotate: { what: passwords } }
