apiVersion: v1
kind: Namespace
metadata:
  labels:
    pepr.dev: ''
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/warn: restricted
    app.kubernetes.io/part-of: porpoise
  name: pepr-system
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ours
  annotations:
    helm.sh/resource-policy: keep
  labels:
    app.kubernetes.io/part-of: porpoise
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: peprstores.pepr.dev
  annotations:
    helm.sh/resource-policy: keep
  labels:
    app.kubernetes.io/part-of: porpoise
spec:
  group: pepr.dev
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            data:
              type: object
              additionalProperties:
                type: string
  scope: Namespaced
  names:
    plural: peprstores
    singular: peprstore
    kind: PeprStore
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: pepr-porpoise
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: pepr-porpoise
  labels:
    app.kubernetes.io/part-of: porpoise
rules:
  - apiGroups:
      - storage.k8s.io
    resources:
      - storageclasses
    verbs:
      - get
      - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: pepr-porpoise
  labels:
    app.kubernetes.io/part-of: porpoise
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: pepr-porpoise
subjects:
  - kind: ServiceAccount
    name: pepr-porpoise
    namespace: pepr-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: pepr-porpoise
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
rules:
  - apiGroups:
      - pepr.dev
    resources:
      - peprstores
    verbs:
      - create
  - apiGroups:
      - pepr.dev
    resources:
      - peprstores
    resourceNames:
      - pepr-porpoise-store
      - pepr-porpoise-schedule
    verbs:
      - get
      - list
      - watch
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: pepr-porpoise
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: pepr-porpoise
subjects:
  - kind: ServiceAccount
    name: pepr-porpoise
    namespace: pepr-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: pepr-porpoise-watcher
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: pepr-porpoise-watcher
  labels:
    app.kubernetes.io/part-of: porpoise
rules:
  - apiGroups:
      - admissionregistration.k8s.io
    resources:
      - mutatingwebhookconfigurations
    resourceNames:
      - pepr-porpoise
    verbs:
      - get
      - patch
  - apiGroups:
      - porpoise.dev
    resources:
      - mysqlclusters
    verbs:
      - get
      - list
      - watch
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: pepr-porpoise-watcher
  labels:
    app.kubernetes.io/part-of: porpoise
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: pepr-porpoise-watcher
subjects:
  - kind: ServiceAccount
    name: pepr-porpoise-watcher
    namespace: pepr-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: pepr-porpoise-watcher
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
rules:
  - apiGroups:
      - pepr.dev
    resources:
      - peprstores
    verbs:
      - create
  - apiGroups:
      - pepr.dev
    resources:
      - peprstores
    resourceNames:
      - pepr-porpoise-store
      - pepr-porpoise-schedule
    verbs:
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - ''
    resources:
      - secrets
    resourceNames:
      - pepr-porpoise-tls
    verbs:
      - get
      - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: pepr-porpoise-watcher
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: pepr-porpoise-watcher
subjects:
  - kind: ServiceAccount
    name: pepr-porpoise-watcher
    namespace: pepr-system
---
apiVersion: v1
kind: Service
metadata:
  labels:
    pepr.dev/controller: admission
    app.kubernetes.io/part-of: porpoise
  name: pepr-porpoise
  namespace: pepr-system
spec:
  ports:
    - name: https
      port: 443
      targetPort: https
    - name: metrics
      port: 8081
      targetPort: 8081
  selector:
    app: pepr-porpoise
    pepr.dev/controller: admission
---
apiVersion: v1
kind: Service
metadata:
  labels:
    pepr.dev/controller: watcher
    app.kubernetes.io/part-of: porpoise
  name: pepr-porpoise-watcher
  namespace: pepr-system
spec:
  ports:
    - name: metrics
      port: 8081
      targetPort: 8081
  selector:
    app: pepr-porpoise-watcher
    pepr.dev/controller: watcher
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: pepr-porpoise
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
spec:
  podSelector:
    matchLabels:
      app: pepr-porpoise
      pepr.dev/controller: admission
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - ports:
        - protocol: TCP
          port: 3000
    - ports:
        - protocol: TCP
          port: 8081
  egress:
    - ports:
        - protocol: UDP
          port: 53
        - protocol: TCP
          port: 53
        - protocol: UDP
          port: 5353
        - protocol: TCP
          port: 5353
    - ports:
        - protocol: TCP
          port: 443
        - protocol: TCP
          port: 6443
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: pepr-porpoise-watcher
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
spec:
  podSelector:
    matchLabels:
      app: pepr-porpoise-watcher
      pepr.dev/controller: watcher
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - ports:
        - protocol: TCP
          port: 8081
  egress:
    - ports:
        - protocol: UDP
          port: 53
        - protocol: TCP
          port: 53
        - protocol: UDP
          port: 5353
        - protocol: TCP
          port: 5353
    - ports:
        - protocol: TCP
          port: 443
        - protocol: TCP
          port: 6443
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              app.kubernetes.io/managed-by: porpoise
      ports:
        - protocol: TCP
          port: 9443
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              app.kubernetes.io/managed-by: porpoise
              app.kubernetes.io/component: instance
      ports:
        - protocol: TCP
          port: 3306
    - to:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              app.kubernetes.io/managed-by: porpoise
      ports:
        - protocol: TCP
          port: 15008
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pepr-porpoise
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: pepr-porpoise
      pepr.dev/controller: admission
---
apiVersion: v1
kind: ResourceQuota
metadata:
  name: pepr-porpoise
  namespace: pepr-system
  labels:
    app.kubernetes.io/part-of: porpoise
spec:
  hard:
    pods: '100'
  scopeSelector:
    matchExpressions:
      - scopeName: PriorityClass
        operator: In
        values:
          - system-cluster-critical
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    pepr.dev/description: 'MySQL on Kubernetes: failover in about a second, without losing one acknowledged commit'
  labels:
    app: pepr-porpoise-watcher
    pepr.dev/controller: watcher
    pepr.dev/uuid: porpoise
    app.kubernetes.io/part-of: porpoise
    app.kubernetes.io/version: 0.8.0
  name: pepr-porpoise-watcher
  namespace: pepr-system
spec:
  replicas: 1
  selector:
    matchLabels:
      app: pepr-porpoise-watcher
      pepr.dev/controller: watcher
  strategy:
    type: Recreate
  template:
    metadata:
      annotations:
        porpoise.dev/module: bab59f2948216e8f
      labels:
        app: pepr-porpoise-watcher
        pepr.dev/controller: watcher
    spec:
      containers:
        - args:
            - /app/pepr-porpoise.js
          env:
            - name: PEPR_WATCH_MODE
              value: 'true'
            - name: PEPR_PRETTY_LOG
              value: 'false'
            - name: LOG_LEVEL
              value: info
            - name: PORPOISE_OPENSHIFT_SCC
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.annotations['openshift.io/scc']
            - name: SSL_KEY_PATH
              value: /etc/certs/tls.key
            - name: SSL_CERT_PATH
              value: /etc/certs/tls.crt
            - name: PORPOISE_IMAGE
              value: localhost/porpoise/porpoise:0.1.0
            - name: PEPR_RELIST_INTERVAL_SECONDS
              value: '60'
            - name: PEPR_LAST_SEEN_LIMIT_SECONDS
              value: '120'
            - name: PEPR_RESYNC_FAILURE_MAX
              value: '1000000'
            - name: PEPR_MAX_CACHE_MISS_WINDOWS
              value: '10'
          image: localhost/porpoise/porpoise:0.1.0
          imagePullPolicy: IfNotPresent
          livenessProbe:
            httpGet:
              path: /healthz
              port: 8081
            periodSeconds: 10
            failureThreshold: 6
            timeoutSeconds: 5
          name: watcher
          ports:
            - containerPort: 3000
              name: https
            - containerPort: 8081
              name: metrics
          readinessProbe:
            httpGet:
              path: /readyz
              port: 8081
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests:
              cpu: 50m
              memory: 192Mi
            limits:
              cpu: '2'
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            readOnlyRootFilesystem: true
          volumeMounts:
            - mountPath: /etc/certs
              name: tls-certs
              readOnly: true
            - name: tmp
              mountPath: /tmp
          command:
            - tini
            - --
            - node
          startupProbe:
            httpGet:
              path: /healthz
              port: 8081
            periodSeconds: 1
            failureThreshold: 90
            timeoutSeconds: 3
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: pepr-porpoise-watcher
      terminationGracePeriodSeconds: 30
      volumes:
        - name: tls-certs
          secret:
            secretName: pepr-porpoise-tls
            optional: true
        - name: tmp
          emptyDir: {}
      priorityClassName: system-cluster-critical
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 10
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 10
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    pepr.dev/description: 'MySQL on Kubernetes: failover in about a second, without losing one acknowledged commit'
  labels:
    app: pepr-porpoise
    pepr.dev/controller: admission
    pepr.dev/uuid: porpoise
    app.kubernetes.io/part-of: porpoise
    app.kubernetes.io/version: 0.8.0
  name: pepr-porpoise
  namespace: pepr-system
spec:
  replicas: 2
  selector:
    matchLabels:
      app: pepr-porpoise
      pepr.dev/controller: admission
  template:
    metadata:
      annotations:
        porpoise.dev/module: bab59f2948216e8f
      labels:
        app: pepr-porpoise
        pepr.dev/controller: admission
    spec:
      containers:
        - args:
            - /app/pepr-porpoise.js
          env:
            - name: PEPR_WATCH_MODE
              value: 'false'
            - name: PEPR_PRETTY_LOG
              value: 'false'
            - name: LOG_LEVEL
              value: info
            - name: PEPR_API_PATH
              value: porpoise
            - name: SSL_KEY_PATH
              value: /etc/certs/tls.key
            - name: SSL_CERT_PATH
              value: /etc/certs/tls.crt
            - name: PORPOISE_IMAGE
              value: localhost/porpoise/porpoise:0.1.0
            - name: PEPR_RELIST_INTERVAL_SECONDS
              value: '60'
            - name: PEPR_LAST_SEEN_LIMIT_SECONDS
              value: '120'
            - name: PEPR_RESYNC_FAILURE_MAX
              value: '1000000'
            - name: PEPR_MAX_CACHE_MISS_WINDOWS
              value: '10'
          image: localhost/porpoise/porpoise:0.1.0
          imagePullPolicy: IfNotPresent
          livenessProbe:
            httpGet:
              path: /healthz
              port: 8081
            periodSeconds: 10
            failureThreshold: 6
            timeoutSeconds: 5
          name: server
          ports:
            - containerPort: 3000
              name: https
            - containerPort: 8081
              name: metrics
          readinessProbe:
            httpGet:
              path: /readyz
              port: 8081
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests:
              cpu: 50m
              memory: 192Mi
            limits:
              cpu: '2'
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            runAsGroup: 65532
            runAsNonRoot: true
            runAsUser: 65532
            readOnlyRootFilesystem: true
          volumeMounts:
            - mountPath: /etc/certs
              name: tls-certs
              readOnly: true
            - name: tmp
              mountPath: /tmp
          command:
            - tini
            - --
            - node
          startupProbe:
            httpGet:
              path: /healthz
              port: 8081
            periodSeconds: 1
            failureThreshold: 90
            timeoutSeconds: 3
      priorityClassName: system-cluster-critical
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: pepr-porpoise
      terminationGracePeriodSeconds: 30
      volumes:
        - name: tls-certs
          secret:
            secretName: pepr-porpoise-tls
        - name: tmp
          emptyDir: {}
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 10
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 10
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: pepr-porpoise
              pepr.dev/controller: admission
          matchLabelKeys:
            - pod-template-hash
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: pepr-porpoise
              pepr.dev/controller: admission
          matchLabelKeys:
            - pod-template-hash
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: pepr-porpoise
  labels:
    app.kubernetes.io/part-of: porpoise
webhooks:
  - admissionReviewVersions:
      - v1
      - v1beta1
    clientConfig:
      service:
        name: pepr-porpoise
        namespace: pepr-system
        path: /mutate/porpoise
    failurePolicy: Fail
    matchPolicy: Equivalent
    name: pepr-porpoise.pepr.dev
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - kube-system
            - pepr-system
    rules:
      - apiGroups:
          - porpoise.dev
        apiVersions:
          - v1
        operations:
          - CREATE
        resources:
          - mysqlclusters
    sideEffects: None
    timeoutSeconds: 10
    matchConditions:
      - name: not-being-deleted
        expression: request.operation != 'UPDATE' || !has(oldObject.metadata.deletionTimestamp) || (request.kind.kind == 'MySQLCluster' && [object.spec, oldObject.spec].exists(spec, spec.exists(field, field != 'deletion' && object.spec[?field] != oldObject.spec[?field])))
      - name: not-a-harmless-scale-request
        expression: request.kind.kind != 'Scale' || (object.spec.?replicas.orValue(0) < 3 && object.spec.?replicas.orValue(0) < oldObject.spec.?replicas.orValue(0))
      - name: not-the-controllers-own
        expression: request.operation == 'CREATE' || request.userInfo.username != 'system:serviceaccount:pepr-system:pepr-porpoise-watcher'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: pepr-porpoise
  labels:
    app.kubernetes.io/part-of: porpoise
webhooks:
  - admissionReviewVersions:
      - v1
      - v1beta1
    clientConfig:
      service:
        name: pepr-porpoise
        namespace: pepr-system
        path: /validate/porpoise
    failurePolicy: Fail
    matchPolicy: Equivalent
    name: pepr-porpoise.pepr.dev
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - kube-system
            - pepr-system
    rules:
      - apiGroups:
          - porpoise.dev
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - mysqlclusters
      - apiGroups:
          - porpoise.dev
        apiVersions:
          - v1
        operations:
          - DELETE
        resources:
          - mysqlclusters
    sideEffects: None
    timeoutSeconds: 10
    matchConditions:
      - name: not-being-deleted
        expression: request.operation != 'UPDATE' || !has(oldObject.metadata.deletionTimestamp) || (request.kind.kind == 'MySQLCluster' && [object.spec, oldObject.spec].exists(spec, spec.exists(field, field != 'deletion' && object.spec[?field] != oldObject.spec[?field])))
      - name: not-a-harmless-scale-request
        expression: request.kind.kind != 'Scale' || (object.spec.?replicas.orValue(0) < 3 && object.spec.?replicas.orValue(0) < oldObject.spec.?replicas.orValue(0))
      - name: not-the-controllers-own
        expression: request.operation == 'CREATE' || request.userInfo.username != 'system:serviceaccount:pepr-system:pepr-porpoise-watcher'
