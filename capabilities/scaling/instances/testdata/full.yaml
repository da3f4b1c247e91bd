apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop-2
  namespace: retail
  labels:
    app.kubernetes.io/name: mysql
    app.kubernetes.io/instance: shop
    app.kubernetes.io/component: instance
    app.kubernetes.io/managed-by: porpoise
    porpoise.dev/cluster: shop
    porpoise.dev/instance: shop-2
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
      porpoise.dev/instance: shop-2
  updateStrategy:
    type: OnDelete
  revisionHistoryLimit: 2
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Delete
    whenScaled: Retain
  template:
    metadata:
      labels:
        team: retail
        porpoise.dev/instance: shop-2
        app.kubernetes.io/name: mysql
        app.kubernetes.io/instance: shop
        app.kubernetes.io/component: instance
        app.kubernetes.io/managed-by: porpoise
        porpoise.dev/cluster: shop
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: bin,run,tmp
        note: x
        porpoise.dev/revision: 8f67097300
        porpoise.dev/release: 0.8.0
        porpoise.dev/requested-image: example/mysql:9.7.4
        porpoise.dev/config: '{"binlog_expire_logs_seconds":"604800","innodb_buffer_pool_size":"12025069568","innodb_redo_log_capacity":"4294967296","max_connections":"800","replica_parallel_workers":"8","skip_name_resolve":"ON","table_definition_cache":"4000","table_open_cache":"8000","temptable_max_ram":"1073741824"}'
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
      terminationGracePeriodSeconds: 300
      imagePullSecrets:
        - name: registry
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  porpoise.dev/cluster: shop
                  app.kubernetes.io/component: instance
                matchExpressions:
                  - key: porpoise.dev/pool
                    operator: DoesNotExist
              topologyKey: topology.kubernetes.io/zone
      nodeSelector:
        kubernetes.io/os: linux
        disk: nvme
      tolerations:
        - key: db
          operator: Exists
      priorityClassName: high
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
              cpu: '4'
              memory: 16Gi
            limits:
              cpu: '4'
              memory: 16Gi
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
          image: example/mysql:9.7.4
          imagePullPolicy: IfNotPresent
          command:
            - /porpoise/node
            - /porpoise/supervisor.js
          env:
            - name: PORPOISE_CLUSTER
              value: shop
            - name: PORPOISE_INSTANCE
              value: shop-2
            - name: PORPOISE_SERVER_ID
              value: '3764189003'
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
              value: '17179869184'
            - name: PORPOISE_SHUTDOWN_LIMIT_MS
              value: '295000'
            - name: LANG
              value: C.UTF-8
            - name: MYSQL_HOME
              value: /run/mysqld/client
            - name: TZ
              value: UTC
          ports:
            - name: mysql
              containerPort: 3306
            - name: agent
              containerPort: 9443
            - name: health
              containerPort: 8080
          resources:
            requests:
              cpu: '4'
              memory: 16Gi
            limits:
              memory: 16Gi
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
            storage: 200Gi
        storageClassName: fast
