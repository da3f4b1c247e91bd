apiVersion: v1
kind: ConfigMap
metadata:
  name: porpoise-module-6968c6aa489f24bd
  namespace: pepr-system
  labels:
    app.kubernetes.io/managed-by: porpoise
    porpoise.dev/package: module
    app.kubernetes.io/part-of: porpoise
immutable: true
binaryData:
  module-0: jwuAW1sibW9kdWxlLmpzIiw2XV0KbW9kdWxlAw==
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: porpoise-agent-293d0998a89640d3
  namespace: pepr-system
  labels:
    app.kubernetes.io/managed-by: porpoise
    porpoise.dev/package: agent
    app.kubernetes.io/part-of: porpoise
immutable: true
binaryData:
  agent-0: jwqAW1siYWdlbnQuanMiLDVdXQphZ2VudAM=
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: porpoise-backup-9779a1b8258f0b3d
  namespace: pepr-system
  labels:
    app.kubernetes.io/managed-by: porpoise
    porpoise.dev/package: backup
    app.kubernetes.io/part-of: porpoise
immutable: true
binaryData:
  backup-0: jwuAW1siYmFja3VwLmpzIiw2XV0KYmFja3VwAw==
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
            - /porpoise-bin/pepr-porpoise.js
          env:
            - name: PEPR_WATCH_MODE
              value: 'true'
            - name: PEPR_PRETTY_LOG
              value: 'false'
            - name: LOG_LEVEL
              value: info
            - name: NODE_ENV
              value: production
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
              value: ''
            - name: PEPR_RELIST_INTERVAL_SECONDS
              value: '60'
            - name: PEPR_LAST_SEEN_LIMIT_SECONDS
              value: '120'
            - name: PEPR_RESYNC_FAILURE_MAX
              value: '1000000'
            - name: PEPR_MAX_CACHE_MISS_WINDOWS
              value: '10'
          image: docker.io/library/node:24-slim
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
            - name: porpoise
              mountPath: /porpoise-bin
              readOnly: true
            - name: packages
              mountPath: /porpoise-packages
              readOnly: true
          command:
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
        - name: porpoise
          emptyDir: {}
        - name: packages
          projected:
            sources:
              - configMap:
                  name: porpoise-module-6968c6aa489f24bd
              - configMap:
                  name: porpoise-agent-293d0998a89640d3
              - configMap:
                  name: porpoise-backup-9779a1b8258f0b3d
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
      initContainers:
        - name: porpoise
          image: docker.io/library/node:24-slim
          imagePullPolicy: IfNotPresent
          command:
            - node
            - -e
            - |
              const fs = require("node:fs"), { createHash } = require("node:crypto");
              const [from, to, ...asked] = process.argv.slice(1);
              const put = (name, write) => {
                const fresh = to + "/." + name;
                write(fresh);
                fs.chmodSync(fresh, 0o755);
                fs.renameSync(fresh, to + "/" + name);
              };
              const copyNode = (fresh) => {
                const [source, target, piece] = [fs.openSync(process.execPath), fs.openSync(fresh, "w"), Buffer.alloc(4 << 20)];
                for (let bytes; (bytes = fs.readSync(source, piece)) > 0; fs.fdatasyncSync(target))
                  fs.writeFileSync(target, piece.subarray(0, bytes));
              };
              for (const one of asked) {
                if (one === "node") { put(one, copyNode); continue; }
                const [name, digest] = one.split(":");
                const pieces = fs.readdirSync(from).filter((file) => file.startsWith(name + "-")).sort();
                const packed = Buffer.concat(pieces.map((file) => fs.readFileSync(from + "/" + file)));
                const found = createHash("sha256").update(packed).digest("hex");
                if (found !== digest) throw new Error("package " + name + " is not as it was made: its SHA-256 is " + found);
                const whole = require("node:zlib").brotliDecompressSync(packed);
                let end = whole.indexOf(10) + 1;
                for (const [file, size] of JSON.parse(whole.subarray(0, end))) {
                  const start = end;
                  end += size;
                  put(file, (fresh) => fs.writeFileSync(fresh, whole.subarray(start, end)));
                }
              }
            - /porpoise-packages
            - /porpoise-bin
            - module:6968c6aa489f24bdce1d61ec42a614e6578fec19296767fed5b59461d9f0e9ad
            - agent:293d0998a89640d364ee888d08fab89f7dbf4cf3c1b8b4ed1acc38cad0d702f8
          resources:
            requests:
              cpu: 50m
              memory: 192Mi
            limits:
              cpu: '2'
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: porpoise
              mountPath: /porpoise-bin
            - name: packages
              mountPath: /porpoise-packages
              readOnly: true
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
            - /porpoise-bin/pepr-porpoise.js
          env:
            - name: PEPR_WATCH_MODE
              value: 'false'
            - name: PEPR_PRETTY_LOG
              value: 'false'
            - name: LOG_LEVEL
              value: info
            - name: PEPR_API_PATH
              value: porpoise
            - name: NODE_ENV
              value: production
            - name: SSL_KEY_PATH
              value: /etc/certs/tls.key
            - name: SSL_CERT_PATH
              value: /etc/certs/tls.crt
            - name: PORPOISE_IMAGE
              value: ''
            - name: PEPR_RELIST_INTERVAL_SECONDS
              value: '60'
            - name: PEPR_LAST_SEEN_LIMIT_SECONDS
              value: '120'
            - name: PEPR_RESYNC_FAILURE_MAX
              value: '1000000'
            - name: PEPR_MAX_CACHE_MISS_WINDOWS
              value: '10'
          image: docker.io/library/node:24-slim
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
            - name: porpoise
              mountPath: /porpoise-bin
              readOnly: true
            - name: packages
              mountPath: /porpoise-packages
              readOnly: true
          command:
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
        - name: porpoise
          emptyDir: {}
        - name: packages
          projected:
            sources:
              - configMap:
                  name: porpoise-module-6968c6aa489f24bd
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
      initContainers:
        - name: porpoise
          image: docker.io/library/node:24-slim
          imagePullPolicy: IfNotPresent
          command:
            - node
            - -e
            - |
              const fs = require("node:fs"), { createHash } = require("node:crypto");
              const [from, to, ...asked] = process.argv.slice(1);
              const put = (name, write) => {
                const fresh = to + "/." + name;
                write(fresh);
                fs.chmodSync(fresh, 0o755);
                fs.renameSync(fresh, to + "/" + name);
              };
              const copyNode = (fresh) => {
                const [source, target, piece] = [fs.openSync(process.execPath), fs.openSync(fresh, "w"), Buffer.alloc(4 << 20)];
                for (let bytes; (bytes = fs.readSync(source, piece)) > 0; fs.fdatasyncSync(target))
                  fs.writeFileSync(target, piece.subarray(0, bytes));
              };
              for (const one of asked) {
                if (one === "node") { put(one, copyNode); continue; }
                const [name, digest] = one.split(":");
                const pieces = fs.readdirSync(from).filter((file) => file.startsWith(name + "-")).sort();
                const packed = Buffer.concat(pieces.map((file) => fs.readFileSync(from + "/" + file)));
                const found = createHash("sha256").update(packed).digest("hex");
                if (found !== digest) throw new Error("package " + name + " is not as it was made: its SHA-256 is " + found);
                const whole = require("node:zlib").brotliDecompressSync(packed);
                let end = whole.indexOf(10) + 1;
                for (const [file, size] of JSON.parse(whole.subarray(0, end))) {
                  const start = end;
                  end += size;
                  put(file, (fresh) => fs.writeFileSync(fresh, whole.subarray(start, end)));
                }
              }
            - /porpoise-packages
            - /porpoise-bin
            - module:6968c6aa489f24bdce1d61ec42a614e6578fec19296767fed5b59461d9f0e9ad
          resources:
            requests:
              cpu: 50m
              memory: 192Mi
            limits:
              cpu: '2'
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: porpoise
              mountPath: /porpoise-bin
            - name: packages
              mountPath: /porpoise-packages
              readOnly: true
