# Takes a backup every day at 02:30. Keeps the last seven backups and all backups of the last 30 days.
apiVersion: porpoise.dev/v1
kind: MySQLBackupSchedule
metadata:
  name: nightly
spec:
  cluster: shop
  schedule: "30 2 * * *"
  timeZone: Europe/Berlin
  keep: { last: 7, for: 30d }
