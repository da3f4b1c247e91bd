/** A page of a table is damaged on one member's disk. */
import { expect } from "vitest";
import { resolvePodPathOnHost } from "../../../sandbox/faults";
import { connectWithCredentials, readApplicationCredentials } from "../../kit/clients/access";
import { readCluster, readInstancePods, readServiceEndpoints } from "../../kit/cluster/read";
import type { InstancePodSnapshot } from "../../kit/cluster/snapshot";
import { buildVictimScanSql, buildVictimTableSql, damagePage } from "../../kit/faults/corruptPage";
import type { DrillContext } from "../context";
import type { Drill } from "../drill";
import { BASE_SPEC } from "../drillCluster";
import { connectToMember, findMember } from "../members";

const readPrimary = async ({ cluster }: DrillContext): Promise<string | undefined> =>
  (await readCluster(cluster))?.status?.primary;

/** Returns the instance, which is a ready replica again and has not read the page. */
export async function damageReplica(drill: DrillContext, table: string): Promise<InstancePodSnapshot> {
  const writer = await connectToMember(drill, "primary");
  for (const statement of buildVictimTableSql(table)) await writer.query(statement);
  const victim = await findMember(drill, "replica");
  const reader = await connectToMember(drill, "replica");
  await drill.waitUntil("the table to be replicated", async () =>
    JSON.stringify((await reader.query(buildVictimScanSql(table)))[0]).includes("900000"),
  );
  await Promise.all([writer.end(), reader.end()]);
  await drill.shell(`kubectl porpoise fence ${victim.instance}`);
  await damagePage(await resolvePodPathOnHost(`${drill.namespace}/${victim.name}`, "/data/mysql"), table);
  await drill.shell(`kubectl porpoise unfence ${victim.instance}`);
  await drill.waitUntilHealthy();
  return victim;
}

async function expectOutOfService(drill: DrillContext, { instance, ip = "" }: InstancePodSnapshot) {
  const credentials = await readApplicationCredentials(drill.cluster);
  await drill.waitUntil(`${instance} to replicate but reject clients`, async () => {
    const member = (await readCluster(drill.cluster))?.status?.members?.find(({ name }) => name === instance);
    if (member?.phase?.includes("its data is corrupt") !== true) return `its phase is ${member?.phase}`;
    const login = connectWithCredentials(credentials, ip, 5_000);
    const outcome = await login.then((connection) => connection.end(), String);
    return /offline/.test(outcome ?? "") || `a login ended with ${outcome}`;
  });
  expect((await readServiceEndpoints(drill.cluster, "replicas")).addresses).not.toContain(ip);
}

async function corruptPrimary(drill: DrillContext): Promise<void> {
  const table = `${(await readApplicationCredentials(drill.cluster)).database}.victim`;
  const victim = await damageReplica(drill, table);
  await drill.shell(`kubectl porpoise switchover shop --to=${victim.instance}`);
  await drill.waitUntil("the switchover", async () => (await readPrimary(drill)) === victim.instance);
  await drill.waitUntilHealthy();

  // The scan crashes mysqld, or hangs until the primary has handed over.
  const doomed = await connectToMember(drill, "primary");
  drill.log(
    `the scan ended with ${await doomed.query(buildVictimScanSql(table)).then(() => "success", String)}`,
  );
  await expectOutOfService(drill, victim);
  await drill.waitUntil("the status to name the table", async () => {
    const conditions = (await readCluster(drill.cluster))?.status?.conditions;
    const message = conditions?.find(({ reason }) => reason === "Corrupt")?.message ?? "no message";
    return (message.includes(table) && message.includes(`rebuild ${victim.instance}`)) || message;
  });
  const [rows] = await (await connectToMember(drill, "primary")).query(buildVictimScanSql(table));
  expect(rows).toEqual([{ bytes: "900000" }]);

  const leaving = await findMember(drill, "primary");
  const intact = (await readInstancePods(drill.cluster)).find(
    ({ instance }) => instance !== victim.instance && instance !== leaving.instance,
  );
  await drill.kubectl("delete", "pod", leaving.name);
  await drill.waitUntil("the intact replica to take over, and the deleted pod to return", async () => {
    const { primary, members = [] } = (await readCluster(drill.cluster))?.status ?? {};
    return primary === intact?.instance && members.filter(({ ready }) => ready).length === 2;
  });
}

export const CORRUPT_PAGE_DRILLS: readonly Drill[] = [
  {
    name: "corrupt-page",
    instances: [3],
    // Otherwise the restarted replica might read the page, and never become the primary.
    spec: () => ({ config: { ...BASE_SPEC.config, innodb_buffer_pool_load_at_startup: "OFF" } }),
    stages: [{ act: corruptPrimary, expectedAlerts: ["PorpoiseDataCorrupt"] }],
    // Members are down or behind while they are fenced, restarted or rebuilt.
    possibleAlerts: ["PorpoiseMemberDown", "PorpoiseNoSpareVoter", "PorpoiseReplicaBehind"],
    async recover(drill) {
      expect(await drill.runRunbook("PorpoiseDataCorrupt", "Diagnosis")).toContain(".victim");
      // The scan's thread delays the shutdown, so the rebuild may outlast the shell's timeout.
      await drill.runRunbook("PorpoiseDataCorrupt", "Remedy", "rebuild", (command) => `${command} --no-wait`);
      await drill.waitUntil("the corrupt data to be gone", async () => {
        const conditions = (await readCluster(drill.cluster))?.status?.conditions ?? [];
        return conditions.every(({ reason }) => reason !== "Corrupt");
      });
    },
  },
];
