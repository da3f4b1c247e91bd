cluster:
  apiVersion: porpoise.dev/v1
  kind: MySQLCluster
  metadata:
    name: shop
    namespace: retail
    uid: 4b0c1a5e-0000-4000-8000-000000000001
    generation: 7
    creationTimestamp: "2026-09-02T08:12:00Z"
  spec: { passwords: { rotate: 90d } }
  status:
    phase: Ready
    observedGeneration: 7
    ready: 3/3
    primary: shop-1
    term: 12
    lag: 12ms
    version: 9.7.4
    image: localhost/porpoise/mysql:9.7
    quorum: { voters: 3, needed: 2, alive: 3 }
    endpoints: { primary: "shop-primary.retail.svc:3306" }
    lastFailover: { at: "2026-11-20T03:14:07Z", from: shop-0, to: shop-1, reason: mysqld-died, outage: 640ms }
    backup:
      last: "2026-11-21T02:31:10Z"
      restorableFrom: "2026-11-14T02:30:58Z"
      restorableTo: "2026-11-21T11:59:48Z"
      archiveLag: 12s
    tls: { issuer: porpoise shop, notAfter: "2027-02-09T08:12:00Z" }
    conditions:
      - {
          type: Ready,
          status: "True",
          reason: AsExpected,
          message: All instances are ready.,
          lastTransitionTime: "2026-11-20T03:14:08Z",
        }
      - {
          type: Available,
          status: "True",
          reason: AsExpected,
          message: shop-1 is accepting writes.,
          lastTransitionTime: "2026-11-20T03:14:08Z",
        }
      - {
          type: Stalled,
          status: "False",
          reason: AsExpected,
          message: No action is needed.,
          lastTransitionTime: "2026-09-02T08:14:00Z",
        }
    members:
      - {
          name: shop-0,
          role: replica,
          ready: true,
          phase: replicating from shop-1,
          lag: 12ms,
          node: node-a,
          zone: eu-1a,
          disk: { free: 7.4Gi, total: 10Gi },
        }
      - {
          name: shop-1,
          role: primary,
          ready: true,
          phase: "primary in term 12, open for writes",
          lag: 0ms,
          node: node-b,
          zone: eu-1b,
          disk: { free: 7.3Gi, total: 10Gi },
        }
      - {
          name: shop-2,
          role: replica,
          ready: true,
          phase: replicating from shop-1,
          lag: 9ms,
          node: node-c,
          zone: eu-1c,
          disk: { free: 7.4Gi, total: 10Gi },
        }
operations: { all: [] }
restores: { all: [] }
backups:
  all:
    - apiVersion: porpoise.dev/v1
      kind: MySQLBackup
      metadata: { name: nightly-20261121, namespace: retail, creationTimestamp: "2026-11-21T02:30:00Z" }
      spec: { cluster: shop }
      status:
        phase: Succeeded
        size: 1.2Gi
        endTime: "2026-11-21T02:31:10Z"
        conditions:
          [
            {
              type: Complete,
              status: "True",
              reason: AsExpected,
              message: Done.,
              lastTransitionTime: "2026-11-21T02:31:10Z",
            },
          ]
schedules:
  all:
    - apiVersion: porpoise.dev/v1
      kind: MySQLBackupSchedule
      metadata: { name: nightly, namespace: retail }
      spec: { cluster: shop, schedule: 30 2 * * * }
      status: { phase: Active, nextRun: "2026-11-22T02:30:00Z" }
users:
  all:
    - apiVersion: porpoise.dev/v1
      kind: MySQLUser
      metadata: { name: orders-api, namespace: retail }
      spec: { cluster: shop }
      status: { passwordChangedAt: "2026-09-05T08:00:00Z" }
events:
  all:
    - {
        apiVersion: v1,
        kind: Event,
        metadata: { name: a, namespace: retail },
        involvedObject: { uid: 4b0c1a5e-0000-4000-8000-000000000001 },
        type: Warning,
        reason: FailedOver,
        message: "shop-1 took over as primary in term 12 (mysqld exited on the previous primary)",
        lastTimestamp: "2026-11-20T03:14:08Z",
      }
    - {
        apiVersion: v1,
        kind: Event,
        metadata: { name: b, namespace: retail },
        involvedObject: { uid: 4b0c1a5e-0000-4000-8000-000000000001 },
        type: Normal,
        reason: MemberJoined,
        message: shop-0 joined the cluster in term 12,
        lastTimestamp: "2026-11-20T03:14:21Z",
      }
