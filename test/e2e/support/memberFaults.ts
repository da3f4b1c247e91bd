/** Puts real members into the states of the repair model (test/models/cluster/repairs). */
import { onTestFinished } from "vitest";
import { resourceNames } from "../../../api/kinds/names";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { fillVolume, killPodProcess, partitionPod, resolvePodPathOnHost } from "../../../sandbox/faults";
import { connectWithCredentials, readApplicationCredentials } from "../../kit/clients/access";
import { WRITE_LOAD_TABLE } from "../../kit/clients/member";
import { readCluster, readClusterCondition } from "../../kit/cluster/read";
import { buildVictimScanSql, buildVictimTableSql, damagePage } from "../../kit/faults/corruptPage";
import { waitUntil } from "../../kit/waits";
import type { MemberState } from "../../models/cluster/repairs/incidents";
import { queryPrimary } from "./backups";
import { writeErrantTransaction, writeToReplica } from "./errantTransaction";
import { porpoise, readMember, readPodIp, waitForMember, WARD } from "./repairs";
import { getNamespacedPodName, kubectlInNamespace } from "./sharedCluster";

export type UnhealthyState = Exclude<MemberState, "healthy">;

/** How long a reader holds up a lagging member. */
const LAG_SECONDS = 30;

let tableCount = 0;
const nameNewTable = (): string => `app.fault_${++tableCount}`;

/** Connects as the application until the test ends. */
export async function connectTo(instance: string) {
  const connection = await connectWithCredentials(
    await readApplicationCredentials(WARD),
    await readPodIp(instance),
    5_000,
  );
  onTestFinished(() => connection.destroy());
  return connection;
}

async function corrupt(instance: string): Promise<void> {
  const table = nameNewTable();
  for (const statement of buildVictimTableSql(table)) await queryPrimary(WARD, statement);
  const reader = await connectTo(instance);
  const scan = buildVictimScanSql(table);
  await waitUntil(`${table} to be replicated`, async () =>
    JSON.stringify(await reader.query(scan).catch(String)).includes('"900000"'),
  );
  await reader.end();
  await porpoise("fence", instance);
  await damagePage(await resolvePodPathOnHost(getNamespacedPodName(instance, WARD), "/data/mysql"), table);
  await porpoise("unfence", instance);
  // The scan hangs, or crashes mysqld.
  void (await connectTo(instance)).query(scan).catch(() => undefined);
  const isMarked = ({ corruption, mysqld }: MemberStatus) => corruption && mysqld === "running";
  const { pid } = await waitForMember(instance, "to find the damaged page", isMarked);
  // A hanging scan would delay the next shutdown by more than a minute. The mark survives the restart.
  await killPodProcess(getNamespacedPodName(instance, WARD), "mysqld");
  await waitForMember(
    instance,
    "to restart",
    (member) => isMarked(member) && member.pid?.mysqld !== pid?.mysqld && member.leader,
  );
  // Admission reads the cluster's status, and refuses to fence a second member until this one counts again.
  await waitUntil(`the status to show that ${instance} votes and acknowledges`, async () => {
    const { assessment } =
      (await readCluster(WARD))?.status?.members?.find(({ name }) => name === instance) ?? {};
    return assessment?.state === "Corrupt" && assessment.canVote && assessment.canAcknowledge;
  });
}

/** Each function returns once the fault has taken effect. The first four need a writable primary. */
export const MEMBER_FAULTS: Readonly<Record<UnhealthyState, (instance: string) => Promise<unknown>>> = {
  corrupt,
  async "applier-stopped"(instance) {
    const statement = `CREATE TABLE ${nameNewTable()} (id INT PRIMARY KEY)`;
    await writeToReplica(
      WARD.namespace,
      instance,
      `SET sql_log_bin=0; ${statement}; SET GLOBAL super_read_only=ON`,
    );
    await queryPrimary(WARD, statement);
    await waitForMember(instance, "to stop applying", ({ applierError }) => applierError);
  },
  async lagging(instance) {
    const reader = await connectTo(instance);
    await reader.query(`LOCK TABLES ${WRITE_LOAD_TABLE} READ`);
    await reader.query(`SET wait_timeout = ${LAG_SECONDS}`);
    await waitForMember(instance, "to lag", ({ lagMs = 0 }) => lagMs > 3_000);
  },
  async full(instance) {
    await fillVolume(getNamespacedPodName(instance, WARD), "/data");
    await waitUntil(
      "a full volume",
      async () => (await readClusterCondition(WARD, "StorageHealthy"))?.status === "False",
    );
  },
  async diverged(instance) {
    await writeErrantTransaction(WARD.namespace, instance);
    await waitForMember(instance, "to diverge", ({ errant }) => errant);
  },
  fenced: (instance) => porpoise("fence", instance, "--force"),
  // The sandbox has no spare node, so only the pod is cut off.
  lost: (instance) => partitionPod(getNamespacedPodName(instance, WARD), { direction: "both" }),
  async empty(instance) {
    const before = await readMember(instance);
    await kubectlInNamespace(
      "delete",
      `pvc/${resourceNames.dataVolume(instance)}`,
      `pod/${resourceNames.pod(instance)}`,
      "--wait=false",
    );
    await waitForMember(instance, "to start on a new volume", ({ memberId }) => memberId !== before.memberId);
  },
};
