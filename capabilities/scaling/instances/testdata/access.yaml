apiVersion: v1
kind: ServiceAccount
metadata:
  name: shop
  namespace: retail
  labels:
    app.kubernetes.io/name: mysql
    app.kubernetes.io/instance: shop
    app.kubernetes.io/component: access
    app.kubernetes.io/managed-by: porpoise
    porpoise.dev/cluster: shop
  ownerReferences:
    - apiVersion: porpoise.dev/v1
      kind: MySQLCluster
      name: shop
      uid: 4b0c1a5e-0000-4000-8000-000000000001
      controller: true
      blockOwnerDeletion: true
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: shop
  namespace: retail
  labels:
    app.kubernetes.io/name: mysql
    app.kubernetes.io/instance: shop
    app.kubernetes.io/component: access
    app.kubernetes.io/managed-by: porpoise
    porpoise.dev/cluster: shop
  ownerReferences:
    - apiVersion: porpoise.dev/v1
      kind: MySQLCluster
      name: shop
      uid: 4b0c1a5e-0000-4000-8000-000000000001
      controller: true
      blockOwnerDeletion: true
rules:
  - apiGroups:
      - ''
    resources:
      - pods
    resourceNames:
      - shop-0-0
      - shop-1-0
      - shop-2-0
    verbs:
      - get
      - patch
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    resourceNames:
      - shop-primary
      - shop-replicas
    verbs:
      - get
      - update
      - patch
      - delete
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
      - endpointslices/restricted
    verbs:
      - create
  - apiGroups:
      - ''
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
      - patch
  - apiGroups:
      - porpoise.dev
    resources:
      - mysqlclusters
    resourceNames:
      - shop
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: shop
  namespace: retail
  labels:
    app.kubernetes.io/name: mysql
    app.kubernetes.io/instance: shop
    app.kubernetes.io/component: access
    app.kubernetes.io/managed-by: porpoise
    porpoise.dev/cluster: shop
  ownerReferences:
    - apiVersion: porpoise.dev/v1
      kind: MySQLCluster
      name: shop
      uid: 4b0c1a5e-0000-4000-8000-000000000001
      controller: true
      blockOwnerDeletion: true
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: shop
subjects:
  - kind: ServiceAccount
    name: shop
    namespace: retail
