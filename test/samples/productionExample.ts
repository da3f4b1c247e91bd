/** The objects of examples/production.yaml, and the state in which they pass the audit. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import type { MySQLBackupSchedule } from "../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import type { MySQLUser } from "../../api/kinds/mysqluser";
import type { ObservedPolicyState } from "../../api/policy/stateChecks";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";

export const PRODUCTION_EXAMPLE_TEXT = readFileSync(
  join(CHECKOUT_ROOT, "examples", "production.yaml"),
  "utf8",
);

type ProductionObjects = [MySQLCluster, MySQLBackupSchedule, MySQLUser];

export const loadProductionExample = (
  namespace = "retail",
  text = PRODUCTION_EXAMPLE_TEXT,
): ProductionObjects =>
  (loadAll(text) as ProductionObjects).map((object) => ({
    ...object,
    metadata: { ...object.metadata, namespace },
  })) as ProductionObjects;

/** Returns the example's cluster with some top-level fields of its spec replaced. */
export function buildProductionCluster(spec: MySQLClusterSpec = {}, namespace = "retail"): MySQLCluster {
  const [cluster] = loadProductionExample(namespace);
  return { ...cluster, spec: { ...cluster.spec, ...spec } };
}

export const MIGRATION_CHECK_SPEC: MySQLClusterSpec = {
  replicaOf: { endpoints: [{ host: "old.example.com" }], secretName: "old", checkOnly: true },
};

export const buildConditions = (statuses: Readonly<Record<string, "True" | "False" | "Unknown">>) =>
  Object.entries(statuses).map(([type, status]) => ({
    type,
    status,
    reason: "AsExpected",
    message: `${type} is ${status}.`,
    lastTransitionTime: "2026-11-21T00:00:00Z",
  }));

export const HEALTHY_CONDITIONS = {
  FaultTolerant: "True",
  Recoverable: "True",
  PrimaryReachable: "True",
  AgentsPatched: "True",
} as const;

export function buildAuditedState(): ObservedPolicyState {
  const [cluster, schedule, user] = loadProductionExample();
  const lastNight = "2026-11-21T02:00:00Z";
  const ready = { conditions: buildConditions({ Ready: "True" }) };
  const lastResult = {
    reason: "Succeeded",
    message: "The restore test passed.",
    endTime: lastNight,
  } as const;
  const members = [0, 1, 2].map((ordinal) => ({
    name: `shop-${ordinal}`,
    role: "replica",
    ready: true,
    node: `node-${ordinal}`,
  }));
  const status = { conditions: buildConditions(HEALTHY_CONDITIONS), members, backup: { last: lastNight } };
  return {
    cluster: { ...cluster, status } as MySQLCluster,
    schedules: [{ ...schedule, status: { ...ready, restoreTest: { lastResult } } }],
    users: [{ ...user, status: ready }],
    nodeZones: new Map(members.map(({ node }, index) => [node, `zone-${index}`])),
    storageClasses: [{ name: "disks", isDefault: true, isExpandable: true }],
    nowMs: Date.parse("2026-11-21T12:00:00Z"),
  };
}
