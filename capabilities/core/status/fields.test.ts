/** Every status field in the CRD must be populated, unless its description says "Not filled yet". */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { expect, test } from "vitest";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { getCrdSchema, type CrdManifest, type CrdSchema } from "../../../scripts/generate/schema";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import {
  buildSampleMemberStatus,
  buildSampleCluster,
  SAMPLE_CONTROLLER_SETTINGS,
} from "../../../test/kit/controller/fakes";
import { buildLockedAccountsStatus } from "../../backup/bootstrap/restore";
import { buildHeldEventsStatus } from "../../backup/restores/heldEvents";
import { buildRemoteReplicaClustersStatus } from "../../failover/sites/remoteReplicas";
import { withAccessApprovals } from "../loop/approvals";
import type { ObservedInstance } from "../cluster/instance";
import type { ObservedClusterState } from "../reconciler/observed";
import { computeTestClusterStatus } from "../../../test/kit/controller/status";

const crd = load(readFileSync(join(__dirname, "../../../crds/mysqlcluster.yaml"), "utf8")) as CrdManifest;

/** Skips the fields that are marked as not filled yet. */
function listSchemaPaths(schema: CrdSchema, here = ""): string[] {
  if (/Not filled yet/.test(schema.description ?? "")) return [];
  const { properties } = schema.items ?? schema;
  if (properties === undefined) return [here];
  return Object.entries(properties).flatMap(([name, below]) => listSchemaPaths(below, `${here}.${name}`));
}

/** A map with user-defined keys counts as one path. */
function listPopulatedPaths(value: unknown, here = ""): string[] {
  if (value === undefined) return [];
  if (Array.isArray(value)) return value.flatMap((item) => listPopulatedPaths(item, here));
  if (typeof value !== "object" || value === null || here === ".effective") return [here];
  return Object.entries(value).flatMap(([name, below]) => listPopulatedPaths(below, `${here}.${name}`));
}

const place = { node: "node1", zone: "a" };
const pod = { ...place, uid: "u", ip: "10.0.0.1", phase: "Running", terminating: false, revision: "a" };
const binlogAccounts = {
  gateway: ["cdc"],
  direct: [{ user: "old", host: "%", reason: "Retained" }],
} as const;

const instance = (name: string, status?: Partial<MemberStatus>): ObservedInstance => ({
  name,
  isInSpec: true,
  kind: "voter",
  group: "",
  pod,
  target: { revision: "b", isRevisionObserved: true },
  volumeDeleted: true,
  ...(status && { member: buildSampleMemberStatus(name, status) }),
});

test("populates exactly the status fields that the CRD describes", async () => {
  const at = "2026-11-21T11:00:00Z";
  const phasesMs = { election: 600 };
  const lastFailover = { at, term: 2, from: "shop-1", to: "shop-0", reason: "transfer", phasesMs } as const;
  const discarded = { at, gtids: "a:1", how: "rewind" } as const;
  const disk = { freeBytes: 1e9, totalBytes: 2e9 };
  const quorum = { voters: 3, needed: 2, alive: 2 };
  const suspect = { account: "app", digest: "0a1b", statement: "SELECT ?" };
  const lastEnd = { at, how: "was killed", errors: ["[ERROR] x"], reason: "OutOfMemory", suspect };
  const site = { phase: "follows", epoch: 1, writer: "d", lagMs: 12, isCurrent: true, givenUp: "a:7" };
  const own = { lastEnd, executed: "a:1-9", lagMs: 3, disk, mysqlVersion: "9.7.4", architecture: "amd64" };
  const observed: Partial<ObservedClusterState> = {
    instances: [
      instance("shop-0", {
        ...own,
        role: "primary",
        quorum,
        lastFailover,
        site,
        lossy: true,
        binlogAccounts,
      }),
      instance("shop-1", { ...own, discarded, rebuildsInPlace: true }),
      instance("shop-2"),
      {
        ...instance("shop-3", { mysqld: "starting", ready: false, donorArchitecture: "arm64" }),
        pod: undefined,
      },
    ],
    operation: { name: "repair", rebuilding: ["shop-2"] },
    secretProblems: { sourceMismatch: "shop-root is not the writer's" },
    options: { max_connections: "200" },
    durability: { value: "disk" },
    proxies: { desired: 2, ready: 1, isServing: true, isRoutedToProxies: true, routing: "Local" },
    replacements: [
      { name: "shop-2", reason: "Removing", message: "The old voter is being removed.", donor: "shop-1" },
    ],
    sourceCluster: { name: "dc1/shop", intent: { clusterId: "d" } },
    volumes: [
      {
        name: "data-shop-0-0",
        instance: "shop-0",
        desiredBytes: 2,
        capacityBytes: 1,
        waitsFor: "its storage",
        storageClass: "fast",
      },
    ],
    binlogService: { instances: 2, ready: 1, message: "A pod is not running." },
    tls: { notAfter: new Date(at), renewalMessages: [], serverCertificate: { issuer: "CN=x", notAfter: at } },
    rollout: {
      outdated: [{ name: "shop-1", reason: "x" }],
      isOnDelete: false,
      waitsFor: "shop-2",
      since: "2026-11-21T12:00:00Z",
    },
    restored: {
      backup: "nightly",
      path: "c/base/1",
      time: at,
      to: at,
      gtid: "a:1-5",
      accounts: ["api@%"],
      warnings: ["Events are held."],
    },
    archive: {
      intervalMs: 30_000,
      sinceMs: 0,
      state: { at, bytes: 1, from: at, to: at, gtids: "a:1-5" },
      logRetention: { isNeeded: true, retainingMembers: ["shop-0"] },
    },
    backups: {
      summary: { lastSuccessful: { key: "retail/nightly", name: "nightly", endedMs: Date.parse(at) } },
      noSnapshots: { storageClass: "fast", since: at },
    },
  };
  const ids = { clusterId: "c", formerClusterIds: ["b"], initialised: true };
  // shop-2 has responded before.
  const former = {
    keyRotation: { changedAt: at, pending: ["shop-2"] },
    lastSwitchover: { at, outage: "120ms" },
    slowDisks: [{ at, instance: "shop-1", term: 1, bytesPerSecond: 1e6, operationsPerSecond: 20 }],
    members: [
      {
        name: "shop-2",
        role: "replica" as const,
        ready: true,
        restartingSince: "2026-11-21T11:59:00Z",
        corruptTables: ["app.orders"],
        assessment: {
          state: "Corrupt" as const,
          corruptSince: at,
          canVote: true,
          canAcknowledge: true,
          canTakeOver: false,
          canDonate: false,
        },
      },
    ],
  };
  const suspectPage = { file: "a.ibd", space: 2, offset: 0, length: 16_384, sha256: "0a" };
  const pageChecks = [{ instance: "shop-2", serverUuid: "u", startTime: at, passed: false, suspectPage }];
  const use = {
    clusterId: "a",
    replaced: true,
    grants: [{ by: "dc1/shop", listedSince: at, revoked: true }],
  };
  const approvals = [
    { action: "replicate" as const, cluster: "dc1/shop", approvedBy: "ada", approvedAt: at, ...use },
  ];
  const cluster = {
    ...buildSampleCluster({
      services: { binlog: {} },
      failover: { replaceAfter: "10m" },
      logs: { binary: { maxSize: "1Gi" } },
      backup: { stores: [{ name: "main", ref: { name: "shared" } }] },
    }),
    status: {
      ...former,
      clusterId: "c",
      backup: {
        timelineStarts: [at],
        timelineEnds: [at],
        pageChecks,
        formerWindows: [{ folder: "retail/shop-b", from: at, to: at, endTime: at }],
      },
      access: { approvals },
    },
  };
  const status = computeTestClusterStatus(cluster, {
    ...ids,
    observed,
    settings: SAMPLE_CONTROLLER_SETTINGS,
    now: new Date("2026-11-21T12:00:00Z"),
  });
  const wanted = listSchemaPaths(getCrdSchema(crd).properties?.["status"] ?? {});
  // Only a cluster that has no data yet reports a bootstrap error.
  const { bootstrapError } = computeTestClusterStatus(
    buildSampleCluster({ bootstrap: { restore: { backup: "nightly" } } }),
    {
      ...ids,
      initialised: false,
      observed: { bootstrapResult: { error: "The store is unreachable." } },
      settings: SAMPLE_CONTROLLER_SETTINGS,
      now: new Date(at),
    },
  );
  const { unavailableSince } = computeTestClusterStatus(cluster, {
    ...ids,
    observed: { instances: [] },
    settings: SAMPLE_CONTROLLER_SETTINGS,
    now: new Date(at),
  });
  const { needsRecovery } = computeTestClusterStatus(cluster, {
    ...ids,
    observed: {
      instances: [instance("shop-0", { ready: false, disk: { ...disk, freeBytes: 0 } }), instance("shop-1")],
    },
    settings: SAMPLE_CONTROLLER_SETTINGS,
    now: new Date(at),
  });
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  const withReplica = async (report: Partial<MemberStatus>) => {
    harness.agents.updateMember("shop-1", report);
    await harness.reconcile();
    return harness.cluster().status;
  };
  const leader = {
    heldEvents: [{ hold: "a", count: 1, examples: ["app.purge"] }],
    lockedAccounts: [{ user: "api", host: "%", formerOwner: "retail/api" }],
    replicaClusters: [{ clusterIds: ["d"], name: "dc2/shop", series: "8.4", applied: "" }],
  };
  const known = { ...cluster.status, remoteReplicaClusters: [{ clusterId: "disconnected", series: "9.7" }] };
  const facts = {
    cluster: { ...cluster, status: known },
    members: { leader, writer: leader },
    now: new Date(),
  } as never;
  const filled = listPopulatedPaths({
    ...withAccessApprovals(cluster, status),
    ...buildRemoteReplicaClustersStatus(facts),
    bootstrapError,
    unavailableSince,
    needsRecovery,
    heldEvents: buildHeldEventsStatus(facts),
    lockedAccounts: buildLockedAccountsStatus(facts),
    remedies: (await withReplica({ lagMs: 3_600_000 }))?.remedies,
    nextStep: (await withReplica({ applierError: "error 1062" }))?.nextStep,
  });
  expect([...new Set(filled)].sort()).toEqual(wanted.sort());
});
