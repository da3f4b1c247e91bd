# The connections that Porpoise needs in a namespace whose own policy denies all ingress and egress. Also set
# spec.networkPolicy on each cluster, which admits connections to its members, proxies and binlog gateway. See
# docs/security.md.
#
#   kubectl -n retail apply -f examples/policies/default-deny.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: porpoise-internal
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/managed-by: porpoise }
  policyTypes: [Egress]
  egress:
    # DNS at any address, because a node-local cache is not a pod. OpenShift's DNS pods listen on 5353.
    - ports: [{ port: 53, protocol: UDP }, { port: 53 }, { port: 5353, protocol: UDP }, { port: 5353 }]
    # Replication, cloning, elections and health checks.
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/managed-by: porpoise } } }]
      ports: [{ port: 3306 }, { port: 33062 }, { port: 9443 }, { port: 8080 }]
---
# The primary publishes its address through the API server, and Jobs and the archiver report their progress there.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: porpoise-api-server
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/managed-by: porpoise }
    matchExpressions: [{ key: app.kubernetes.io/component, operator: NotIn, values: [proxy, exporter, binlog, link] }]
  policyTypes: [Egress]
  egress:
    # These ports are open at any address. To restrict them, add `to` with an ipBlock for each address that
    # `kubectl -n default get endpoints kubernetes` shows.
    - ports: [{ port: 443 }, { port: 6443 }]
---
# Jobs and the archiver use the backup store. The link of a replica cluster may also read from it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: porpoise-backup-store
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/managed-by: porpoise }
    matchExpressions: [{ key: app.kubernetes.io/component, operator: NotIn, values: [instance, proxy, exporter, binlog] }]
  policyTypes: [Egress]
  egress:
    # Change the port if your store or HTTPS proxy uses another.
    - ports: [{ port: 443 }]
---
# Applications in this namespace that have the label mysql-client: "true". List them in spec.networkPolicy.clients too.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: porpoise-clients
spec:
  podSelector:
    matchLabels: { mysql-client: "true" }
  policyTypes: [Egress]
  egress:
    - ports: [{ port: 53, protocol: UDP }, { port: 53 }, { port: 5353, protocol: UDP }, { port: 5353 }]
    - to: [{ podSelector: { matchLabels: { app.kubernetes.io/managed-by: porpoise } } }]
      ports: [{ port: 3306 }, { port: 3307 }, { port: 3308 }, { port: 3309 }]
---
# spec.networkPolicy does not cover the exporter. In this example, Prometheus runs in the namespace "monitoring".
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: porpoise-exporter
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/managed-by: porpoise, app.kubernetes.io/component: exporter }
  policyTypes: [Ingress]
  ingress:
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
      ports: [{ port: 9104 }]
---
# spec.networkPolicy does not cover the link, from which the members of a replica cluster replicate.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: porpoise-link
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/managed-by: porpoise, app.kubernetes.io/component: link }
  policyTypes: [Ingress]
  ingress:
    - from: [{ podSelector: { matchLabels: { app.kubernetes.io/managed-by: porpoise } } }]
      ports: [{ port: 3306 }]
