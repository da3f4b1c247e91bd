apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop-0
  namespace: retail
  labels:
    app.kubernetes.io/name: mysql
    app.kubernetes.io/instance: shop
    app.kubernetes.io/component: instance
    app.kubernetes.io/managed-by: porpoise
    porpoise.dev/cluster: shop
    porpoise.dev/instance: shop-0
  annotations: {}
  ownerReferences:
    - apiVersion: porpoise.dev/v1
      kind: MySQLCluster
      name: shop
      uid: 4b0c1a5e-0000-4000-8000-000000000001
      controller: true
      blockOwnerDeletion: true
spec:
  replicas: 1
  serviceName: shop-instances
  selector:
    matchLabels:
      porpoise.dev/cluster: shop
      porpoise.dev/instance: shop-0
  updateStrategy:
    type: OnDelete
  revisionHistoryLimit: 2
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  template:
    metadata:
      labels:
        app.kubernetes.io/name: mysql
        app.kubernetes.io/instance: shop
        app.kubernetes.io/component: instance
        app.kubernetes.io/managed-by: porpoise
        porpoise.dev/cluster: shop
        porpoise.dev/instance: shop-0
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: bin,run,tmp,keyring,mysql-temporary
        porpoise.dev/revision: e59a4474cc
        porpoise.dev/release: 0.8.0
        porpoise.dev/requested-image: localhost/porpoise/mysql:9.7
        porpoise.dev/config: '{"binlog_expire_logs_seconds":"604800","innodb_buffer_pool_size":"536870912","innodb_redo_log_capacity":"268435456","max_connections":"100","temptable_max_ram":"67108864"}'
    spec:
      serviceAccountName: shop
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 120
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    porpoise.dev/cluster: shop
                    app.kubernetes.io/component: instance
                  matchExpressions:
                    - key: porpoise.dev/pool
                      operator: DoesNotExist
                topologyKey: topology.kubernetes.io/zone
            - weight: 100
              podAffinityTerm:
                labelSelector:
                  matchLabels:
                    porpoise.dev/cluster: shop
                    app.kubernetes.io/component: instance
                  matchExpressions:
                    - key: porpoise.dev/pool
                      operator: DoesNotExist
                topologyKey: kubernetes.io/hostname
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              porpoise.dev/cluster: shop
              app.kubernetes.io/component: instance
            matchExpressions:
              - key: porpoise.dev/pool
                operator: DoesNotExist
          topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
      initContainers:
        - name: porpoise
          image: localhost/porpoise/porpoise:0.1.0
          imagePullPolicy: IfNotPresent
          command:
            - /porpoise/node
            - /porpoise/install.js
            - /porpoise-bin
          resources:
            requests:
              cpu: 500m
              memory: 1Gi
            limits:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: bin
              mountPath: /porpoise-bin
      containers:
        - name: mysql
          image: localhost/porpoise/mysql:9.7
          imagePullPolicy: IfNotPresent
          command:
            - /porpoise/node
            - /porpoise/supervisor.js
          env:
            - name: PORPOISE_CLUSTER
              value: shop
            - name: PORPOISE_INSTANCE
              value: shop-0
            - name: PORPOISE_SERVER_ID
              value: '3764189001'
            - name: PORPOISE_NAMESPACE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
            - name: PORPOISE_POD
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            - name: PORPOISE_POD_IP
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: status.podIP
            - name: PORPOISE_NODE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: spec.nodeName
            - name: PORPOISE_POD_UID
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.uid
            - name: PORPOISE_MEMORY_BYTES
              value: '1073741824'
            - name: PORPOISE_SHUTDOWN_LIMIT_MS
              value: '115000'
            - name: PORPOISE_ENCRYPTION
              value: '{"secretName":"vault","key":"key","binlog":true,"temporary":{"directory":"/run/mysql-temporary","bytes":1073741824}}'
            - name: LANG
              value: C.UTF-8
            - name: MYSQL_HOME
              value: /run/mysqld/client
          ports:
            - name: mysql
              containerPort: 3306
            - name: agent
              containerPort: 9443
            - name: health
              containerPort: 8080
          resources:
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          startupProbe:
            httpGet:
              path: /livez
              port: health
              scheme: HTTP
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /livez
              port: health
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
              scheme: HTTP
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 3
          volumeMounts:
            - name: bin
              mountPath: /porpoise
            - name: data
              mountPath: /data
            - name: run
              mountPath: /run/mysqld
            - name: tmp
              mountPath: /tmp
            - name: config
              mountPath: /etc/porpoise/config
              readOnly: true
            - name: tls
              mountPath: /etc/porpoise/tls
              readOnly: true
            - name: agent-tls
              mountPath: /etc/porpoise/agent-tls
              readOnly: true
            - name: secrets
              mountPath: /etc/porpoise/secrets
              readOnly: true
            - name: keyring-secret
              mountPath: /etc/porpoise/keyring
              readOnly: true
            - name: keyring
              mountPath: /run/keyring
            - name: mysql-temporary
              mountPath: /run/mysql-temporary
      volumes:
        - name: bin
          emptyDir: {}
        - name: run
          emptyDir: {}
        - name: tmp
          emptyDir:
            sizeLimit: 10Gi
        - name: config
          configMap:
            name: shop-config
        - name: tls
          secret:
            secretName: shop-tls
            defaultMode: 288
        - name: agent-tls
          secret:
            secretName: shop-agent
            defaultMode: 288
        - name: secrets
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: shop-system
                  items:
                    - key: username
                      path: system/username
                    - key: password
                      path: system/password
                    - key: repl-username
                      path: system/repl-username
                    - key: repl-password
                      path: system/repl-password
              - secret:
                  name: shop-root
                  items:
                    - key: username
                      path: root/username
                    - key: password
                      path: root/password
              - secret:
                  name: shop-app
                  items:
                    - key: username
                      path: app/username
                    - key: password
                      path: app/password
                    - key: database
                      path: app/database
        - name: keyring-secret
          secret:
            secretName: vault
            defaultMode: 288
            optional: true
            items:
              - key: key
                path: current
              - key: key.former
                path: former
        - name: keyring
          emptyDir:
            medium: Memory
            sizeLimit: 16Mi
        - name: mysql-temporary
          emptyDir:
            medium: Memory
            sizeLimit: 1Gi
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          app.kubernetes.io/name: mysql
          app.kubernetes.io/instance: shop
          app.kubernetes.io/component: data
          app.kubernetes.io/managed-by: porpoise
          porpoise.dev/cluster: shop
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 10Gi
