# A tenant namespace in a shared Kubernetes cluster; see docs/security.md. In this example, the group
# "retail-developers" uses the namespace "retail".
#
#   kubectl apply -f examples/policies/tenant.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: porpoise-tenant
rules:
  # The status subresources are excluded because the controller stores its state there.
  - apiGroups: [porpoise.dev]
    resources:
      - mysqlclusters
      - mysqlreadpools
      - mysqloperations
      - mysqlusers
      - mysqldatabases
      - mysqlbackups
      - mysqlbackupschedules
      - mysqlbackupstores
      - mysqlrestores
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [porpoise.dev]
    resources: [mysqlclusters/scale, mysqlreadpools/scale]
    verbs: [get, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: porpoise-tenant
  namespace: retail
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: porpoise-tenant }
subjects:
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: retail-developers }
---
# A cluster needs six Secrets and a MySQLUser one. Objects beyond a tenant's share of the controller's cache must be
# fetched from the API server repeatedly.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: porpoise
  namespace: retail
spec:
  hard:
    count/secrets: "300"
    count/mysqlclusters.porpoise.dev: "10"
    count/mysqlreadpools.porpoise.dev: "20"
    count/mysqloperations.porpoise.dev: "50"
    count/mysqlusers.porpoise.dev: "200"
    count/mysqldatabases.porpoise.dev: "200"
    count/mysqlbackups.porpoise.dev: "500"
    count/mysqlbackupschedules.porpoise.dev: "20"
    count/mysqlbackupstores.porpoise.dev: "10"
    count/mysqlrestores.porpoise.dev: "50"
---
# Only the sources listed here can reach the MySQL pods of this namespace.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: mysql
  namespace: retail
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/component: instance }
    matchExpressions: [{ key: porpoise.dev/cluster, operator: Exists }]
  policyTypes: [Ingress]
  ingress:
    # Traffic between members: elections, replication, cloning and health checks.
    - from: [{ podSelector: { matchExpressions: [{ key: porpoise.dev/cluster, operator: Exists }] } }]
      ports: [{ port: 3306 }, { port: 33062 }, { port: 9443 }, { port: 8080 }]
    # The controller. Port 3306 is optional: it lets the controller probe the primary Service.
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: pepr-system } } }]
      ports: [{ port: 9443 }, { port: 8080 }, { port: 3306 }]
    # The namespace in which Prometheus runs.
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
      ports: [{ port: 8080 }]
    # Applications in this namespace. Add other clients in the same way.
    - from: [{ podSelector: {} }]
      ports: [{ port: 3306 }]
---
# The same restriction for the proxies (spec.proxy) and the binlog gateway, which also give access to MySQL.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: mysql-proxies
  namespace: retail
spec:
  podSelector:
    matchExpressions:
      - { key: app.kubernetes.io/component, operator: In, values: [proxy, binlog] }
      - { key: porpoise.dev/cluster, operator: Exists }
  policyTypes: [Ingress]
  ingress:
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
      ports: [{ port: 8405 }]
    - from: [{ podSelector: {} }]
      ports: [{ port: 3306 }, { port: 3307 }, { port: 3308 }, { port: 3309 }]
