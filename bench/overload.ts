/**
 * `make bench-overload`: counts how often load alone changes the primary. LOAD=scale-out scales from 3 to 5
 * instances; LOAD=large-commits commits two transactions of 400 MB. Eight writers run throughout.
 */
import { applyCluster, deleteCluster } from "../testkit/cluster/create";
import { install } from "../testkit/cluster/install";
import { awaitHealthy, type ClusterRef } from "../testkit/cluster/read";
import { isGood, verdict, verdictText } from "../testkit/clients/verdict";
import { Writers } from "../testkit/clients/writers";
import { choice, setting } from "../testkit/command/setting";
import { done, fail, LOOK, note, step } from "../testkit/command/terminal";
import { leadershipOf } from "../testkit/faults/incident";
import { sleep } from "../testkit/waits";
import { kubectl } from "../sandbox/kube";

const CLUSTER: ClusterRef = { namespace: "default", name: "overload" };
const DEADLINE_MS = 300_000;
/** The kernel writes dirty pages back within this time. */
const WRITE_BACK_MS = 60_000;
const ROOT_CLIENT = `cd /etc/porpoise/secrets/root && export MYSQL_PWD="$(cat password)" &&
  exec mysql -S /run/mysqld/mysqld.sock -u "$(cat username)"`;

const LOADS: Record<"scale-out" | "large-commits", (primary: string) => Promise<void>> = {
  "scale-out": scaleOutAndIn,
  "large-commits": commitLargeTransactions,
};

async function scaleOutAndIn(): Promise<void> {
  for (const instances of [5, 3]) {
    await kubectl([
      "-n",
      CLUSTER.namespace,
      "scale",
      "mysqlcluster",
      CLUSTER.name,
      `--replicas=${instances}`,
    ]);
    await awaitHealthy(CLUSTER, { deadlineMs: DEADLINE_MS, instances });
  }
}

async function commitLargeTransactions(primary: string): Promise<void> {
  const insert = `INSERT INTO bulk.t (data)
    WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 400)
    SELECT REPEAT(RANDOM_BYTES(1000), 1000) FROM n;`;
  const sql = `DROP DATABASE IF EXISTS bulk; CREATE DATABASE bulk;
    CREATE TABLE bulk.t (id SERIAL PRIMARY KEY, data LONGBLOB); ${insert} ${insert}`;
  // A failover interrupts the client. The caller counts it.
  await kubectl(["-n", CLUSTER.namespace, "exec", "-i", `${primary}-0`, "--", "sh", "-c", ROOT_CLIENT], {
    input: sql,
    timeoutMs: DEADLINE_MS,
  }).catch((error: unknown) => note(String(error)));
  await sleep(WRITE_BACK_MS);
}

async function main(): Promise<void> {
  const runs = setting("N", 20);
  const load = choice("LOAD", "scale-out", LOADS);
  const readLeadership = async () => leadershipOf(await awaitHealthy(CLUSTER, { deadlineMs: DEADLINE_MS }));
  await install(step);
  await applyCluster(CLUSTER, { instances: 3, storage: { scaleIn: "delete" } });
  await readLeadership();
  const writers = await Writers.start(CLUSTER, { maxMs: runs * 2 * DEADLINE_MS });
  let disruptedRuns = 0;
  try {
    for (let run = 1; run <= runs; run++) {
      const before = await readLeadership();
      await LOADS[load](before.primary);
      const after = await readLeadership();
      if (after.term !== before.term) disruptedRuns += 1;
      note(
        `${run}/${runs}: ${before.primary} in term ${before.term} -> ${after.primary} in term ${after.term}`,
      );
    }
  } finally {
    await writers.stop();
  }
  const result = await verdict(CLUSTER, [{ run: writers.run, entries: writers.entries() }]);
  if (!isGood(result)) throw new Error(verdictText(result));
  done(`${load}: ${disruptedRuns} of ${runs} runs had an election; ${verdictText(result)}`);
  writers.forget();
  await deleteCluster(CLUSTER);
}

main().catch((cause: unknown) => fail(cause, LOOK));
