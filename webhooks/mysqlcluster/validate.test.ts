import { readFileSync } from "node:fs";
import path from "node:path";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import type { MySQLCluster, MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { listDeclaredMembers, listDeclaredVoters } from "../../api/kinds/members";
import { computeElectionQuorum } from "../../api/plan/quorum";
import { formatValidationProblem, type ValidationProblem } from "../../api/kinds/problem";
import { getCrdSchema, type CrdManifest, type CrdSchema } from "../../scripts/generate/schema";
import { reviewClusterDeletion } from "./deletion";
import { buildShopCluster, buildWaivedCluster, type ValidationCase } from "../../test/samples/webhookCluster";
import { reviewClusterChange, validateCluster } from "./validate";

const CUSTOM_IMAGE = "corp/mysql:9";
const PRIMARY_KEY_ADVICE =
  "advice: Group Replication rejects writes to tables without a primary key. Set config.sql_generate_invisible_primary_key: true to give new tables one.";
const unsupported = (got: string, supported = "8.0, 8.4, 9.7") =>
  `spec.version: is not a supported MySQL version; got ${got}. Supported versions: ${supported}.`;
/** Builds a cluster whose primary reports this version. */
const running = (spec: MySQLClusterSpec, version: string) => buildShopCluster(spec, { status: { version } });

function withUnreachableMembers(spec: MySQLClusterSpec, ...unreachable: string[]): MySQLCluster {
  const all = listDeclaredMembers(buildShopCluster(spec));
  const voters = listDeclaredVoters(buildShopCluster(spec)).length;
  const members = all.map(({ name }) =>
    unreachable.includes(name)
      ? { name, role: "unknown" as const, ready: false }
      : { name, role: "replica" as const, ready: true },
  );
  const quorum = { voters, needed: computeElectionQuorum(voters), alive: voters - unreachable.length };
  return buildShopCluster(spec, { status: { members, quorum } });
}

/** Builds a cluster in which these members' volumes were deleted while in use. */
function withDeletedVolumes(...names: string[]): MySQLCluster {
  const { status, ...rest } = withUnreachableMembers({});
  const members = status?.members?.map((one) =>
    names.includes(one.name) ? { ...one, volumeDeleted: true } : one,
  );
  return { ...rest, status: { ...status, members } };
}

const rows: ValidationCase[] = [
  { name: "accepts an empty spec", next: buildShopCluster(), expectedMessages: [] },
  {
    name: "warns that Group Replication needs primary keys",
    next: buildShopCluster({ topology: "group" }),
    expectedMessages: [PRIMARY_KEY_ADVICE],
  },
  {
    name: "reports every problem of a restored two-member group on an unsupported series",
    next: buildShopCluster({
      topology: "group",
      instances: 2,
      version: "8.0",
      bootstrap: { restore: { backup: "nightly" } },
    }),
    expectedMessages: [
      'spec.version: Group Replication is not yet supported on this MySQL series; got 8.0. Set "8.4" or "9.7", or use topology raft.',
      PRIMARY_KEY_ADVICE,
      "advice: with 2 instances, writes stop if either fails. Use 3 instances.",
      "plan: shop is restored from backup nightly",
    ],
  },
  {
    name: "rejects writers: all in single-primary mode",
    next: buildShopCluster({ topology: "group", group: { writers: "all" } }),
    expectedMessages: [
      PRIMARY_KEY_ADVICE,
      "spec.group.writers: requires multiPrimary; got all. Set multiPrimary: true, or remove it.",
    ],
  },
  {
    name: "rejects auto-increment settings in multi-primary mode",
    next: buildShopCluster({
      topology: "group",
      group: { multiPrimary: true },
      config: { auto_increment_offset: 2 },
    }),
    expectedMessages: [
      PRIMARY_KEY_ADVICE,
      "spec.config.auto_increment_offset: is set separately for each instance in multi-primary mode; got 2. Remove it.",
      "advice: in multi-primary mode, MySQL rejects SERIALIZABLE transactions and cascading foreign keys.",
      "advice: DDL during writes on other members can stop them or silently change rows. Turn multiPrimary off for migrations.",
    ],
  },
  {
    name: "warns that a default of SERIALIZABLE stops writes in multi-primary mode",
    next: buildShopCluster({
      topology: "group",
      group: { multiPrimary: true },
      config: { "transaction-isolation": "serializable" },
    }),
    expectedMessages: [
      PRIMARY_KEY_ADVICE,
      "advice: in multi-primary mode, every write at the SERIALIZABLE level fails with error 3098. Choose another level.",
      "advice: in multi-primary mode, MySQL rejects SERIALIZABLE transactions and cascading foreign keys.",
      "advice: DDL during writes on other members can stop them or silently change rows. Turn multiPrimary off for migrations.",
    ],
  },
  {
    name: "accepts Group Replication in a replica cluster",
    next: buildShopCluster({ topology: "group", replicaOf: { cluster: "west" } }),
    expectedMessages: [
      PRIMARY_KEY_ADVICE,
      "plan: shop is initialised from a copy of west and then replicates from it",
    ],
  },
  {
    name: "warns about data loss with asynchronous replication",
    next: buildShopCluster({ topology: "async" }),
    expectedMessages: ["advice: with topology async, a failover can lose the most recent commits."],
  },
  {
    name: "warns about two instances",
    next: buildShopCluster({ instances: 2 }),
    expectedMessages: [
      "advice: 2 instances without a witness cannot fail over automatically. Add witness: {}.",
    ],
  },
  {
    name: "warns about four instances",
    next: buildShopCluster({ instances: 4 }),
    expectedMessages: ["advice: 4 voters tolerate only 1 failure, the same as 3. Use 3, 5, or a witness."],
  },
  {
    name: "warns about six instances",
    next: buildShopCluster({ instances: 6 }),
    expectedMessages: ["advice: 6 voters tolerate only 2 failures, the same as 5. Use 5, 7, or a witness."],
  },
  {
    name: "rejects an unknown series",
    next: buildShopCluster({ version: "9.8" }),
    expectedMessages: [unsupported("9.8")],
  },
  {
    name: "accepts the patch release that Porpoise ships",
    next: buildShopCluster({ version: "9.7.4" }),
    expectedMessages: [],
  },
  {
    name: "rejects a patch release that is not shipped",
    next: buildShopCluster({ version: "9.7.99" }),
    expectedMessages: [unsupported("9.7.99", "9.7, 9.7.4")],
  },
  {
    name: "accepts any patch release with a custom image",
    next: buildShopCluster({ version: "9.7.99", image: CUSTOM_IMAGE }),
    expectedMessages: [],
  },
  {
    name: "rejects an unknown series even with a custom image",
    next: buildShopCluster({ version: "9.8", image: CUSTOM_IMAGE }),
    expectedMessages: [unsupported("9.8")],
  },
  {
    name: "accepts a running patch release that an earlier Porpoise shipped",
    previous: running({ version: "9.7.3" }, "9.7.3-1"),
    next: running({ version: "9.7.3", instances: 5 }, "9.7.3-1"),
    expectedMessages: [],
  },
  {
    name: "rejects a running patch release if its custom image is removed",
    previous: running({ image: CUSTOM_IMAGE }, "9.7.3"),
    next: running({ version: "9.7.3" }, "9.7.3"),
    expectedMessages: [unsupported("9.7.3", "9.7, 9.7.4")],
  },
  {
    name: "rejects a malformed version",
    next: buildShopCluster({ version: "latest" }),
    expectedMessages: [unsupported("latest")],
  },
  {
    name: "rejects a series downgrade",
    previous: buildShopCluster(),
    next: buildShopCluster({ version: "8.4" }),
    expectedMessages: ["spec.version: cannot be downgraded; got 9.7 -> 8.4. Restore an 8.4 backup."],
  },
  {
    name: "rejects a series downgrade even with the override",
    previous: buildShopCluster(),
    next: buildWaivedCluster({ version: "8.4" }, "downgrade"),
    expectedMessages: ["spec.version: cannot be downgraded; got 9.7 -> 8.4. Restore an 8.4 backup."],
  },
  {
    name: "rejects a patch downgrade",
    previous: buildShopCluster({ version: "9.7.4", image: CUSTOM_IMAGE }),
    next: buildShopCluster({ version: "9.7.3", image: CUSTOM_IMAGE }),
    expectedMessages: ["spec.version: cannot be downgraded; got 9.7.4 -> 9.7.3. Restore a 9.7.3 backup."],
  },
  {
    name: "accepts a patch downgrade with the override",
    previous: buildShopCluster({ version: "9.7.4", image: CUSTOM_IMAGE }),
    next: buildWaivedCluster({ version: "9.7.3", image: CUSTOM_IMAGE }, "x, downgrade"),
    expectedMessages: [],
  },
  {
    name: "rejects pinning an unshipped patch release older than the running one",
    previous: running({}, "9.7.4-2"),
    next: buildShopCluster({ version: "9.7.3" }),
    expectedMessages: [
      "spec.version: cannot be downgraded; got 9.7.4 -> 9.7.3. Restore a 9.7.3 backup.",
      unsupported("9.7.3", "9.7, 9.7.4"),
    ],
  },
  {
    name: "accepts pinning the running patch release",
    previous: running({}, "9.7.4-2"),
    next: running({ version: "9.7.4" }, "9.7.4-2"),
    expectedMessages: [],
  },
  {
    name: "rejects a limit below the request",
    next: buildShopCluster({ resources: { limits: { memory: "512Mi", cpu: "250m" } } }),
    expectedMessages: [
      "spec.resources.limits.cpu: is below the request of 500m; got 250m. Set 500m or more, or lower the request.",
      "spec.resources.limits.memory: is below the request of 1Gi; got 512Mi. Set 1Gi or more, or lower the request.",
    ],
  },
  {
    name: "accepts two instances and a witness without advice",
    next: buildShopCluster({ instances: 2, witness: {} }),
    expectedMessages: [],
  },
  {
    name: "validates a pool's limits, variables and storage",
    previous: buildShopCluster({ readReplicas: [{ name: "reports" }] }),
    next: buildShopCluster({
      readReplicas: [
        {
          name: "reports",
          resources: { limits: { memory: "512Mi" } },
          storage: { size: "20Gi", storageClass: "fast" },
          pod: { env: [{ name: "NODE_OPTIONS" }] },
        },
      ],
    }),
    expectedMessages: [
      "spec.readReplicas[0].resources.limits.memory: is below the request of 1Gi; got 512Mi. Set 1Gi or more, or lower the request.",
      "spec.readReplicas[0].pod.env[0].name: is reserved; got NODE_OPTIONS. Choose a different value.",
    ],
  },
  {
    name: "rejects scaling in while the quorum needs every reachable voter",
    previous: withUnreachableMembers({ instances: 5 }, "shop-0", "shop-1"),
    next: buildShopCluster({ instances: 3 }),
    expectedMessages: [
      "spec.instances: 3 of 5 voters are reachable, and the quorum needs all of them; got 5 -> 3. Repair shop-0, shop-1 first.",
    ],
  },
  {
    name: "says to start a stopped cluster before scaling in",
    previous: withUnreachableMembers({ instances: 3, stopped: true }, "shop-0", "shop-1", "shop-2"),
    next: buildShopCluster({ instances: 1, stopped: true }),
    expectedMessages: [
      "spec.instances: a stopped cluster cannot remove voters; got 3 -> 1. Start the cluster first.",
    ],
  },
  {
    name: "accepts reverting a scale-out that was applied during an outage",
    previous: { ...withUnreachableMembers({ instances: 1 }, "shop-0"), spec: { instances: 2, witness: {} } },
    next: buildShopCluster({ instances: 1 }),
    expectedMessages: [],
  },
  {
    name: "rejects a stop that would lose deleted volumes",
    previous: withDeletedVolumes("shop-0", "shop-2"),
    next: buildShopCluster({ stopped: true }),
    expectedMessages: [
      "spec.stopped: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0, data-shop-2-0; got true. Wait until StorageHealthy is True.",
    ],
  },
  {
    name: "rejects scaling in while a volume is deleted",
    previous: withDeletedVolumes("shop-0"),
    next: buildShopCluster({ instances: 1 }),
    expectedMessages: [
      "spec.instances: PVCs that were deleted while in use would be lost with their pods: data-shop-0-0; got 3 -> 1. Wait until StorageHealthy is True.",
    ],
  },
  {
    name: "accepts scaling out while a volume is deleted",
    previous: withDeletedVolumes("shop-0"),
    next: buildShopCluster({ instances: 5 }),
    expectedMessages: [],
  },
  {
    name: "accepts a scale-in that risks the quorum with the override",
    previous: withUnreachableMembers({ instances: 5 }, "shop-0", "shop-1"),
    next: buildWaivedCluster({ instances: 3 }, "quorum-loss"),
    expectedMessages: [],
  },
  {
    name: "accepts scaling in if the remaining voters have a quorum despite a failure",
    previous: withUnreachableMembers({ instances: 5 }, "shop-0"),
    next: buildShopCluster({ instances: 3 }),
    expectedMessages: [],
  },
  {
    name: "rejects scaling in to a single unreachable instance",
    previous: withUnreachableMembers({ instances: 5 }, "shop-0"),
    next: buildShopCluster({ instances: 1 }),
    expectedMessages: [
      "spec.instances: the remaining voters would have no quorum, because shop-0 is unreachable; got 5 -> 1. Repair shop-0 first.",
    ],
  },
  {
    name: "rejects scaling in to a single diverged instance",
    previous: buildShopCluster(
      {},
      {
        status: {
          quorum: { voters: 3, needed: 2, alive: 3 },
          members: [{ name: "shop-0", role: "replica", ready: false, errant: "u:1" }],
        },
      },
    ),
    next: buildShopCluster({ instances: 1 }),
    expectedMessages: [
      "spec.instances: the remaining voters would have no quorum, because shop-0 is unhealthy; got 3 -> 1. Repair shop-0 first.",
    ],
  },
  {
    name: "rejects scaling from 3 to 2 if the remaining replica has a stopped applier",
    previous: buildShopCluster(
      {},
      {
        status: {
          quorum: { voters: 3, needed: 2, alive: 3 },
          members: [
            {
              name: "shop-1",
              role: "replica",
              ready: false,
              assessment: {
                state: "ApplierStopped",
                canVote: true,
                canAcknowledge: true,
                canTakeOver: false,
                canDonate: false,
                rebuildsInPlace: true,
              },
            },
          ],
        },
      },
    ),
    next: buildShopCluster({ instances: 2 }),
    expectedMessages: [
      "advice: 2 instances without a witness cannot fail over automatically. Add witness: {}.",
      "spec.instances: the remaining voters would have no quorum, because shop-1 is unhealthy; got 3 -> 2. Repair shop-1 first.",
    ],
  },
  {
    name: "rejects removing a witness that the quorum needs",
    previous: withUnreachableMembers({ instances: 2, witness: {} }, "shop-1"),
    next: buildShopCluster({ instances: 2 }),
    expectedMessages: [
      "advice: 2 instances without a witness cannot fail over automatically. Add witness: {}.",
      "spec.witness: 2 of 3 voters are reachable, and the quorum needs all of them; got 3 -> 2. Repair shop-1 first.",
    ],
  },
  {
    name: "accepts removing read replicas while a voter is down",
    previous: withUnreachableMembers({ readReplicas: [{ name: "reports" }] }, "shop-0"),
    next: buildShopCluster(),
    expectedMessages: [],
  },
  {
    name: "rejects a reserved label",
    next: buildShopCluster({ pod: { labels: { "porpoise.dev/role": "primary", team: "shop" } } }),
    expectedMessages: [
      "spec.pod.labels[porpoise.dev/role]: is reserved; got porpoise.dev/role. Choose a different value.",
    ],
  },
  {
    name: "rejects reserved environment variables",
    next: buildShopCluster({
      pod: {
        env: [
          { name: "TZ", value: "UTC" },
          { name: "NODE_OPTIONS", value: "-r x" },
          { name: "PORPOISE_TERM", value: "9" },
          { name: "PORPOISE_HOLDER", value: "off" },
        ],
      },
    }),
    expectedMessages: [
      "spec.pod.env[1].name: is reserved; got NODE_OPTIONS. Choose a different value.",
      "spec.pod.env[2].name: is reserved; got PORPOISE_TERM. Choose a different value.",
    ],
  },
  {
    name: "reports several errors together",
    next: buildShopCluster({ version: "9.8", config: { log_bin: false } }),
    expectedMessages: [
      unsupported("9.8"),
      "spec.config.log_bin: is managed by Porpoise; got OFF. Remove it.",
    ],
  },
];

test.each(rows)("$name", ({ next, previous, facts, expectedMessages }) => {
  expect(validateCluster(next, previous, facts).map(formatValidationProblem)).toEqual(expectedMessages);
});

describe("every reported path exists in the CRD", () => {
  const crd = load(readFileSync(path.join(__dirname, "../../crds/mysqlcluster.yaml"), "utf8")) as CrdManifest;
  const problems = rows.flatMap(({ next, previous, facts }) => validateCluster(next, previous, facts));
  test.each(
    problems.map((problem): [string, ValidationProblem] => [formatValidationProblem(problem), problem]),
  )("%s", (_, problem) => {
    expect(problem.path.reduce(getChildSchema, getCrdSchema(crd))).toBeDefined();
  });
});

function getChildSchema(schema: CrdSchema | undefined, part: string | number): CrdSchema | undefined {
  return typeof part === "number"
    ? schema?.items
    : (schema?.properties?.[part] ?? schema?.additionalProperties);
}

describe("an existing invalid cluster", () => {
  const bad = { config: { log_bin: false } };
  test("accepts an edit that leaves the spec unchanged", () => {
    const labelled = buildShopCluster(bad, { metadata: { labels: { team: "a" } } });
    expect(reviewClusterChange(labelled, buildShopCluster(bad)).map(formatValidationProblem)).toEqual([
      "plan: nothing changes in cluster shop",
    ]);
  });
  test("is validated when an empty witness block is added or removed", () => {
    const before = withUnreachableMembers({ instances: 2, witness: {} }, "shop-1");
    const expectedMessages = reviewClusterChange(buildShopCluster({ instances: 2 }), before).map(
      formatValidationProblem,
    );
    expect(expectedMessages).toContain(
      "spec.witness: 2 of 3 voters are reachable, and the quorum needs all of them; got 3 -> 2. Repair shop-1 first.",
    );
    expect(
      reviewClusterChange(buildShopCluster({ ...bad, witness: {} }), buildShopCluster(bad)).map(
        formatValidationProblem,
      ),
    ).toContain("spec.config.log_bin: is managed by Porpoise; got OFF. Remove it.");
  });
  test("can have its finalizer removed during deletion", () => {
    const deleting = buildShopCluster(bad, { metadata: { deletionTimestamp: "2026-11-21T10:00:00Z" } });
    expect(reviewClusterChange(deleting, buildShopCluster())).toEqual([]);
  });
  test("can have its deletion protection removed during deletion", () => {
    const metadata = { deletionTimestamp: "2026-11-21T10:00:00Z" };
    const held = buildShopCluster({ ...bad, deletion: { protect: true } }, { metadata });
    expect(
      reviewClusterChange(buildShopCluster({ ...bad, deletion: { protect: false } }, { metadata }), held),
    ).toEqual([]);
  });
});

test.each<[string, MySQLClusterSpec, string]>([
  [
    "is rejected for a protected cluster",
    { deletion: { protect: true } },
    "shop has deletion protection enabled. Set spec.deletion.protect: false first.",
  ],
  ["keeps volumes by default", {}, "plan: delete: 3 instances; volumes are kept"],
  [
    "deletes volumes if requested",
    { instances: 1, deletion: { volumes: "delete" } },
    "plan: delete: 1 instance and its volume",
  ],
])("deletion: %s", (_, spec, text) =>
  expect(reviewClusterDeletion(buildShopCluster(spec)).map(formatValidationProblem)).toEqual([text]),
);
