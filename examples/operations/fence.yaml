# Stops mysqld on shop-2 and leaves the pod running, for work on the files in /data/mysql. unfence.yaml reverts
# this.
apiVersion: porpoise.dev/v1
kind: MySQLOperation
metadata: { name: shop-fence }
spec: { cluster: shop, type: fence, fence: { instances: [shop-2] } }
