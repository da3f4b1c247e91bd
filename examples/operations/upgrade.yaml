# Upgrades MySQL: writes the version to the cluster's spec and waits for the rolling update. If the first instance
# fails to start, the previous version is restored.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-upgrade }
spec: { cluster: shop, type: upgrade, upgrade: { version: "9.7.4" } }
