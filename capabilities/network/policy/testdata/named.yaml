apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop
  namespace: retail
  labels:
    app.kubernetes.io/name: mysql
    app.kubernetes.io/instance: shop
    app.kubernetes.io/component: network
    app.kubernetes.io/managed-by: porpoise
    porpoise.dev/cluster: shop
  ownerReferences:
    - apiVersion: porpoise.dev/v1
      kind: MySQLCluster
      name: shop
      uid: 4b0c1a5e-0000-4000-8000-000000000001
      controller: true
      blockOwnerDeletion: true
spec:
  podSelector:
    matchLabels:
      porpoise.dev/cluster: shop
      app.kubernetes.io/component: instance
  policyTypes:
    - Ingress
  ingress:
    - ports:
        - protocol: TCP
          port: 3306
      from:
        - podSelector:
            matchLabels:
              porpoise.dev/cluster: shop
        - podSelector:
            matchLabels:
              app.kubernetes.io/managed-by: porpoise
        - namespaceSelector:
            matchLabels:
              team: retail
        - ipBlock:
            cidr: 10.0.0.0/8
    - ports:
        - protocol: TCP
          port: 9443
      from:
        - podSelector:
            matchLabels:
              porpoise.dev/cluster: shop
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: pepr-system
          podSelector:
            matchLabels:
              app: pepr-porpoise-watcher
    - ports:
        - protocol: TCP
          port: 8080
      from:
        - podSelector:
            matchLabels:
              porpoise.dev/cluster: shop
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: pepr-system
          podSelector:
            matchLabels:
              app: pepr-porpoise-watcher
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
    - ports:
        - protocol: TCP
          port: 33062
      from:
        - podSelector:
            matchLabels:
              porpoise.dev/cluster: shop
        - podSelector:
            matchLabels:
              app.kubernetes.io/managed-by: porpoise
