/** Incidents in which MySQL runs out of memory or disk space. */
import { load } from "js-yaml";
import type { Connection } from "mysql2/promise";
import { expect } from "vitest";
import { resourceNames } from "../../../api/kinds/names";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../sandbox/csi";
import { fillVolume } from "../../../sandbox/faults";
import { connectWithCredentials, readApplicationCredentials } from "../../kit/clients/access";
import { readCluster, readClusterEvents, readInstancePods, readMemberStatus } from "../../kit/cluster/read";
import { createMemoryHungryTable, MEMORY_HUNGRY_QUERY } from "../../kit/clients/memoryHungryQuery";
import type { DrillContext } from "../context";
import type { Drill } from "../drill";
import { BASE_SPEC, USES_GROUP } from "../drillCluster";
import { connectToMember } from "../members";

const MIB = 2 ** 20;

/** Stores 960 MiB in session variables, which does not fit into a limit of 1 GiB together with the server. */
async function runMemoryHungryClient(drill: DrillContext): Promise<void> {
  const connection = await connectToMember(drill, "replica");
  for (let index = 0; index < 32; index++) await connection.query(`SET @v${index} = SPACE(${30 * MIB})`);
  await connection.end();
}

/** A second crash before the member has rejoined would stop the whole group. */
async function waitForGroupToRecover(drill: DrillContext): Promise<void> {
  if (USES_GROUP) await drill.waitUntilHealthy();
}

const crashUntilAlerted = (drill: DrillContext, crash = runMemoryHungryClient): Promise<void> =>
  drill.waitUntil("repeated crashes to be noticed", async () => {
    const alert = `ALERTS{namespace="${drill.namespace}",alertname="PorpoiseMemberRestarting"}`;
    if ((await drill.prometheus.queryInstant(alert)).length > 0) return true;
    await waitForGroupToRecover(drill);
    await crash(drill).catch((error: unknown) => drill.log(String(error)));
    return false;
  });

/** Each retry reaches the next primary. The host has no route to cluster IPs, so this uses the endpoint. */
async function connectToPrimaryService(drill: DrillContext): Promise<Connection> {
  const slice = resourceNames.primaryService(drill.cluster.name);
  const output = "jsonpath={.endpoints[0].addresses[0]}";
  const ip = await drill.kubectl("get", "endpointslice", slice, "-o", output);
  if (ip.trim() === "") throw new Error(`the Service ${slice} has no endpoint`);
  return connectWithCredentials(await readApplicationCredentials(drill.cluster), ip.trim(), 5_000);
}

async function runMemoryHungryQuery(connecting: Promise<Connection>): Promise<void> {
  const connection = await connecting;
  await connection.query({ sql: MEMORY_HUNGRY_QUERY, timeout: 60_000 }).finally(() => connection.destroy());
}

async function retryMemoryHungryQuery(drill: DrillContext): Promise<void> {
  await createMemoryHungryTable(await connectToMember(drill, "primary"));
  await drill.waitUntil("the query to kill two different primaries", async () => {
    const members = (await readCluster(drill.cluster))?.status?.members ?? [];
    if (members.filter(({ lastEnd }) => lastEnd?.reason === "OutOfMemory").length >= 2) return true;
    await waitForGroupToRecover(drill);
    const error = await runMemoryHungryQuery(connectToPrimaryService(drill)).then(() => "success", String);
    drill.log(`the client saw: ${error}`);
    expect(error).not.toMatch(/success|memory limit/);
    return error;
  });
  // The alert counts the crashes of one member. Its shortened range is too short for them to take turns.
  await crashUntilAlerted(drill, () => runMemoryHungryQuery(connectToMember(drill, "replica")));
}

/** Checks the events and the status, and returns the options that the events recommend. */
async function checkNamedQuery(drill: DrillContext): Promise<unknown> {
  const connection = await connectToMember(drill, "primary");
  const [rows] = await connection.query("SELECT STATEMENT_DIGEST(?) digest", [MEMORY_HUNGRY_QUERY]);
  const [{ digest }] = rows as [{ digest: string }];
  const { user: account } = await readApplicationCredentials(drill.cluster);
  const events = (await readClusterEvents(drill.cluster, 0)).filter(({ reason }) => reason === "MysqldEnded");
  for (const { message } of events) drill.log(message);
  const accusations = events.filter(({ message }) => message.includes("likely cause"));
  expect(accusations).not.toEqual([]);
  for (const { message } of accusations)
    expect(message).toContain(`the account ${account} with the digest ${digest}`);
  const members = (await readCluster(drill.cluster))?.status?.members ?? [];
  expect(members.map(({ lastEnd }) => lastEnd?.suspect?.digest)).toContain(digest);
  return load(/add (\{.*\}) to spec\.config/.exec(accusations[0]?.message ?? "")?.[1] ?? "");
}

async function applyRecommendedLimit(drill: DrillContext): Promise<void> {
  const readPids = async (): Promise<unknown[]> => {
    const pods = await readInstancePods(drill.cluster);
    return Promise.all(pods.map(async ({ ip = "" }) => (await readMemberStatus(ip, 20_000))?.pid?.mysqld));
  };
  await drill.waitUntilHealthy();
  const config = await checkNamedQuery(drill);
  const pids = await readPids();
  expect(pids).not.toContain(undefined);
  await drill.patchSpec({ config });
  await drill.waitUntilHealthy();
  await drill.kubectl("wait", "mysql/shop", "--for=condition=ConfigApplied", "--timeout=120s");
  for (let retry = 0; retry < 4; retry++)
    await expect(runMemoryHungryQuery(connectToPrimaryService(drill))).rejects.toThrow(
      "Connection memory limit",
    );
  expect(await readPids(), "the process IDs of mysqld").toEqual(pids);
}

async function fillVolumes(drill: DrillContext, directory: string, leaveBytes: number): Promise<void> {
  for (const { name } of await readInstancePods(drill.cluster)) {
    await drill.kubectl("exec", name, "-c", "mysql", "--", "mkdir", directory);
    await fillVolume(`${drill.namespace}/${name}`, directory, leaveBytes);
  }
}

/** The load uses up the space that MySQL has already allocated, and then hangs or fails. */
async function fillVolumesUnderLoad(drill: DrillContext): Promise<void> {
  const connection = await connectToMember(drill, "primary");
  await connection.query("CREATE TABLE bulk (id SERIAL PRIMARY KEY, payload BLOB)");
  await fillVolumes(drill, "/data/more-filler", 0);
  const insertRows = async (): Promise<void> => {
    for (let row = 0; row < 200; row++)
      await connection.query("REPLACE INTO bulk VALUES (1, REPEAT(UUID(), 100))");
  };
  void insertRows().catch((error: unknown) => drill.log(String(error)));
}

export const EXHAUSTED_RESOURCE_DRILLS: readonly Drill[] = [
  {
    name: "oom-loop",
    instances: [1, 3],
    spec: () => ({ resources: { ...BASE_SPEC.resources, limits: { memory: "1Gi" } } }),
    stages: [{ act: crashUntilAlerted, expectedAlerts: ["PorpoiseMemberRestarting"] }],
    async recover(drill) {
      expect(await drill.runRunbook("PorpoiseMemberRestarting", "Diagnosis")).toContain("OOM kill");
      await drill.runRunbook("PorpoiseMemberRestarting", "Remedy", "patch");
      await drill.waitUntilHealthy();
      await drill.kubectl("wait", "mysql/shop", "--for=condition=ConfigApplied", "--timeout=120s");
      await runMemoryHungryClient(drill);
    },
  },
  {
    name: "memory-exhausting-query",
    instances: [3],
    // The buffer pool has its default size, on which the recommended limit depends.
    spec: () => ({
      resources: { ...BASE_SPEC.resources, limits: { memory: "1Gi" } },
      config: { innodb_redo_log_capacity: "64M" },
    }),
    stages: [{ act: retryMemoryHungryQuery, expectedAlerts: ["PorpoiseMemberRestarting"] }],
    possibleAlerts: ["PorpoiseManyFailovers", "PorpoiseWritesMissTheirGoal"],
    recover: applyRecommendedLimit,
  },
  {
    name: "full-disk",
    instances: [1, 3],
    prepare: startCsiDriver,
    spec: () => ({ storage: { size: "1Gi", storageClass: CSI_STORAGE_CLASSES.growing } }),
    hasOwnFileSystems: true,
    stages: [
      {
        act: (drill) => fillVolumes(drill, "/data/filler", 60 * MIB),
        expectedAlerts: ["PorpoiseVolumeNearlyFull"],
      },
      { act: fillVolumesUnderLoad, expectedAlerts: ["PorpoiseNobodyWrites"] },
    ],
    // mysqld usually waits for space. If it aborts instead, every start fails until the volume has grown.
    possibleAlerts: ["PorpoiseMemberRestarting"],
    async recover(drill) {
      expect(drill.getAlert("PorpoiseNobodyWrites").annotations["summary"]).toContain("StorageHealthy: Full");
      await drill.runRunbook("PorpoiseNobodyWrites", "Remedy", "storage");
    },
  },
];
