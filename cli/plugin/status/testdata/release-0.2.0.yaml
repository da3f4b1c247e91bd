# A cluster as release 0.2.0 stored it.
at: "2026-12-22T15:00:00Z"
cluster:
  apiVersion: porpoise.dev/v1
  kind: MySQLCluster
  metadata:
    labels:
      porpoise.dev/cluster: plain
    name: plain
    uid: 06d9cebb-b86c-41df-87ea-2a278838a5bc
    namespace: rel
    generation: 2
  spec:
    backup:
      archive:
        enabled: true
        interval: 5s
        keep: 7d
      compression: zstd
      from: replica
      parallel: 1
      stores:
        - name: main
          pvc:
            claimName: plain
    config:
      innodb_redo_log_capacity: 16M
    deletion:
      finalBackup: false
      protect: false
      volumes: delete
    failover:
      auto: true
      durability: process
      electionTimeout: 1s
      heartbeat: 150ms
      onDivergence: quarantine
      wait: 0s
    instances: 1
    paused: false
    pdb:
      maxUnavailable: 1
    pod:
      antiAffinity: preferred
      terminationGracePeriodSeconds: 120
      topologyKey: kubernetes.io/hostname
    readOnly: false
    resources:
      requests:
        cpu: 500m
        memory: 1Gi
    rootAccess: local
    services:
      primary:
        type: ClusterIP
      replicas:
        maxLag: 10s
        type: ClusterIP
        usePrimary: fallback
    stopped: true
    storage:
      accessModes:
        - ReadWriteOnce
      scaleIn: retain
      size: 10Gi
    tls:
      duration: 90d
      renewBefore: 30d
      required: false
    topology: raft
    update:
      agent: lazy
      canary: 0
      primary: switchover
      settle: 0s
      strategy: rolling
    version: '9.7'
  status:
    backup:
      last: '2026-12-22T13:22:42Z'
      restorableFrom: '2026-12-22T13:22:22Z'
      restorableTo: '2026-12-22T13:23:36Z'
    clusterId: 99123d8c-e26a-401b-84d1-39678e7f444d
    conditions:
      - lastTransitionTime: '2026-12-22T13:23:40Z'
        message: 'spec.stopped is true: nothing is served, the volumes stay.'
        observedGeneration: 2
        reason: Stopped
        status: 'False'
        type: Ready
      - lastTransitionTime: '2026-12-22T13:23:40Z'
        message: 'spec.stopped is true: nothing is served, the volumes stay.'
        observedGeneration: 2
        reason: Stopped
        status: 'False'
        type: Available
      - lastTransitionTime: '2026-12-22T13:23:40Z'
        message: The cluster is stopped.
        observedGeneration: 2
        reason: AsExpected
        status: Unknown
        type: FaultTolerant
      - lastTransitionTime: '2026-12-22T13:23:40Z'
        message: The cluster is stopped.
        observedGeneration: 2
        reason: AsExpected
        status: Unknown
        type: Replicating
      - lastTransitionTime: '2026-12-22T13:23:40Z'
        message: The cluster is stopped.
        observedGeneration: 2
        reason: AsExpected
        status: Unknown
        type: ConfigApplied
      - lastTransitionTime: '2026-12-22T13:23:40Z'
        message: The cluster is stopped.
        observedGeneration: 2
        reason: AsExpected
        status: Unknown
        type: StorageHealthy
      - lastTransitionTime: '2026-12-22T13:22:22Z'
        message: The last good backup is plain-dump of 2026-12-22T13:22:42Z.
        observedGeneration: 2
        reason: AsExpected
        status: 'True'
        type: Recoverable
      - lastTransitionTime: '2026-12-22T13:21:31Z'
        message: Valid until 2027-03-22T13:21:30.000Z, renewed 30d before.
        observedGeneration: 2
        reason: AsExpected
        status: 'True'
        type: TLSValid
      - lastTransitionTime: '2026-12-22T13:23:47Z'
        message: 'Stopped: no pods.'
        observedGeneration: 2
        reason: AsExpected
        status: 'False'
        type: Reconciling
      - lastTransitionTime: '2026-12-22T13:21:31Z'
        message: Nothing stands in the way.
        observedGeneration: 2
        reason: AsExpected
        status: 'False'
        type: Stalled
    effective:
      binlog_expire_logs_seconds: '604800'
      innodb_buffer_pool_size: '536870912'
      innodb_redo_log_capacity: 16M
      max_connections: '100'
      temptable_max_ram: '67108864'
    endpoints:
      primary: plain-primary.rel.svc:3306
      replicas: plain-replicas.rel.svc:3306
      service: plain.rel.svc:3306
    image: localhost/porpoise/mysql:9.7
    instances: 1
    members:
      - name: plain-0
        phase: has no pod yet
        ready: false
        role: unknown
    observedGeneration: 2
    phase: Stopped
    quorum:
      alive: 0
      needed: 1
      voters: 1
    ready: 0/1
    secrets:
      app: plain-app
      ca: plain-ca
      root: plain-root
    selector: porpoise.dev/cluster=plain,app.kubernetes.io/component=instance,!porpoise.dev/pool
    term: 1
    tls:
      issuer: CN=porpoise rel/plain
      notAfter: '2027-03-22T13:21:30Z'
    version: 9.7.4-2
operations: &ref_0
  all: []
restores: *ref_0
backups: *ref_0
schedules: *ref_0
users: *ref_0
events: *ref_0
