# Default values; see docs/cluster-chart.md. docs/api.md describes the fields of each spec.

# Name of the MySQLCluster and its Service. Defaults to the release's name, or to <release>-<alias> in a dependency,
# where the alias defaults to mysql. A different name is a different, empty cluster.
name: ""

# The spec of the MySQLCluster, such as { instances: 3, storage: { size: 50Gi } }.
spec: {}

# The spec of each MySQLDatabase, by database name, such as { orders: {} }.
databases: {}

# The spec of each MySQLUser, by account name, such as { api: { grants: [{ scope: "orders.*", preset: readWrite }] } }.
# Removing an entry locks the account. To drop the account, set ensure: absent.
users: {}

# The spec of a MySQLBackupSchedule, such as { schedule: "30 1 * * *" }. It needs a store in spec.backup.stores.
backupSchedule: {}

# Labels and annotations of every object in this chart.
labels: {}
annotations: {}
