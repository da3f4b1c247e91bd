# Takes a backup every day at 02:30, and tests a restore of the latest recovery point every Sunday at 06:00.
apiVersion: porpoise.dev/v1
kind: MySQLBackupSchedule
metadata:
  name: nightly
spec:
  cluster: shop
  schedule: "30 2 * * *"
  keep: { last: 7 }
  immediate: true # Takes and tests the first backup now.
  restoreTest:
    schedule: "0 6 * * 0"
    assertion:
      database: app
      sql: SELECT MAX(created_at) > NOW() - INTERVAL 1 DAY FROM orders
