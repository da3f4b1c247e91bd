# Stores only the pages that differ from the last full backup of cluster shop (docs/differential-backups.md).
apiVersion: porpoise.dev/v1
kind: MySQLBackup
metadata:
  name: changes
spec:
  cluster: shop
  type: differential
  deletionPolicy: delete # retained data would keep the data of its base in the store too
