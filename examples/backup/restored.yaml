# Restores a backup into a new cluster. The source cluster may still be running or may have been deleted.
apiVersion: porpoise.dev/v1
kind: MySQLCluster
metadata:
  name: shop-restored
spec:
  storage:
    size: 10Gi # the same size as in the source cluster
  bootstrap:
    restore: { backup: before }
