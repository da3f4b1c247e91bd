/** Incidents in which MySQL runs out of memory or disk space. */
import { expect } from "vitest";
import { CSI_STORAGE_CLASSES, startCsiDriver } from "../../../sandbox/csi";
import { fillVolume } from "../../../sandbox/faults";
import { readInstancePods } from "../../kit/cluster/read";
import type { DrillContext } from "../context";
import type { Drill } from "../drill";
import { BASE_SPEC } from "../drillCluster";
import { connectToMember } from "../members";

const MIB = 2 ** 20;

/** Stores 960 MiB in session variables, which does not fit into a limit of 1 GiB together with the server. */
async function runMemoryHungryClient(drill: DrillContext): Promise<void> {
  const connection = await connectToMember(drill, "replica");
  for (let index = 0; index < 32; index++) await connection.query(`SET @v${index} = SPACE(${30 * MIB})`);
  await connection.end();
}

const crashUntilAlerted = (drill: DrillContext): Promise<void> =>
  drill.waitUntil("repeated crashes to be noticed", async () => {
    const alert = `ALERTS{namespace="${drill.namespace}",alertname="PorpoiseMemberRestarting"}`;
    if ((await drill.prometheus.queryInstant(alert)).length > 0) return true;
    await runMemoryHungryClient(drill).catch((error: unknown) => drill.log(String(error)));
    return false;
  });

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
    stages: [{ act: crashUntilAlerted, alerts: ["PorpoiseMemberRestarting"] }],
    async recover(drill) {
      expect(await drill.runRunbook("PorpoiseMemberRestarting", "Diagnosis")).toContain("OOM kill");
      await drill.runRunbook("PorpoiseMemberRestarting", "Remedy", "patch");
      await drill.waitUntilHealthy();
      await drill.kubectl("wait", "mysql/shop", "--for=condition=ConfigApplied", "--timeout=120s");
      await runMemoryHungryClient(drill);
    },
  },
  {
    name: "full-disk",
    instances: [1, 3],
    prepare: startCsiDriver,
    spec: () => ({ storage: { size: "1Gi", storageClass: CSI_STORAGE_CLASSES.growing } }),
    hasOwnFileSystems: true,
    stages: [
      { act: (drill) => fillVolumes(drill, "/data/filler", 60 * MIB), alerts: ["PorpoiseVolumeNearlyFull"] },
      { act: fillVolumesUnderLoad, alerts: ["PorpoiseNobodyWrites"] },
    ],
    // mysqld usually waits for space. If it aborts instead, every start fails until the volume has grown.
    possibleAlerts: ["PorpoiseMemberRestarting"],
    async recover(drill) {
      expect(drill.getAlert("PorpoiseNobodyWrites").annotations["summary"]).toContain("StorageHealthy: Full");
      await drill.runRunbook("PorpoiseNobodyWrites", "Remedy", "storage");
    },
  },
];
