apiVersion: porpoise.dev/v1
kind: MySQLRestore
metadata:
  name: before-the-mistake
spec:
  cluster: shop
  backup: before
  confirm: shop # repeat the cluster's name to confirm that its data will be replaced
