cluster:
  apiVersion: porpoise.dev/v1
  kind: MySQLCluster
  metadata:
    { name: shop, namespace: retail, uid: u, generation: 8, creationTimestamp: "2026-09-02T08:12:00Z" }
  spec: {}
  status:
    phase: Degraded
    observedGeneration: 7
    lockedAccounts:
      - { user: api, host: "%", formerOwner: east/api }
      - { user: report, host: 10.% }
    ready: 2/3
    primary: shop-1
    version: 9.7.4
    quorum: { voters: 3, needed: 2, alive: 2 }
    pending: ["Restart of shop-0 (resources): waiting for shop-2 to replicate"]
    rollout: { revision: b, updated: 1, total: 3, waitingFor: shop-2 to follow }
    tls: { notAfter: "2026-11-20T08:12:00Z" }
    auditors: { ready: 2/2 }
    conditions:
      - {
          type: Ready,
          status: "False",
          reason: Unschedulable,
          message: "shop-2 cannot be scheduled.",
          lastTransitionTime: "2026-11-21T11:40:00Z",
        }
      - {
          type: FaultTolerant,
          status: "False",
          reason: NoSpareVoter,
          message: "shop-2 is not responding. Losing another voter would stop writes.",
          lastTransitionTime: "2026-11-21T11:40:00Z",
        }
      - {
          type: TLSValid,
          status: "False",
          reason: Expired,
          message: "The certificate has expired.",
          lastTransitionTime: "2026-11-20T08:12:00Z",
        }
      - {
          type: Stalled,
          status: "True",
          reason: Unschedulable,
          message: "0/3 nodes are available: 3 Insufficient memory.",
          lastTransitionTime: "2026-11-21T11:41:00Z",
        }
      - {
          type: Audited,
          status: "False",
          reason: LogFull,
          message: "Reported by a later release.",
          lastTransitionTime: "2026-11-21T11:41:00Z",
        }
    members:
      - {
          name: shop-0,
          role: replica,
          ready: true,
          phase: replicating from shop-1,
          lag: 3m,
          revision: a,
          disk: { free: 0.2Gi, total: 10Gi },
        }
      - { name: shop-1, role: primary, ready: true, phase: "primary in term 12, open for writes", revision: b, threads: 12 }
      - { name: shop-2, role: unknown, ready: false, silentSince: "2026-11-21T11:39:30Z" }
operations:
  all:
    - apiVersion: porpoise.dev/v1
      kind: MySQLOperation
      metadata: { name: restart-1, namespace: retail, creationTimestamp: "2026-11-21T11:30:00Z" }
      spec: { cluster: shop, type: restart }
      status:
        phase: Running
        progress: 1/3
        conditions:
          [
            {
              type: Complete,
              status: "False",
              reason: Running,
              message: Waiting for shop-2 to replicate.,
              lastTransitionTime: "2026-11-21T11:31:00Z",
            },
          ]
restores:
  all:
    - apiVersion: porpoise.dev/v1
      kind: MySQLRestore
      metadata: { name: before-the-mistake, namespace: retail, creationTimestamp: "2026-11-21T11:00:00Z" }
      spec: { cluster: shop }
      status: { phase: AwaitingConclusion }
backups:
  all:
    - apiVersion: porpoise.dev/v1
      kind: MySQLBackup
      metadata: { name: by-hand, namespace: retail, creationTimestamp: "2026-11-21T11:58:00Z" }
      spec: { cluster: shop }
      status: { phase: Running, progress: { step: copying, percent: 42%, left: 3m } }
schedules: { hidden: the MySQLBackupSchedule resource type is not installed }
users: { all: [] }
events: { hidden: you do not have permission to list Events }
