/**
 * `make bench-overload`: counts how often load alone changes the primary. LOAD=scale-out scales from 3 to 5
 * instances; LOAD=large-commits commits two transactions of 400 MB. Eight writers run throughout.
 */
import { applyCluster, deleteCluster } from "../kit/cluster/create";
import { ensureInstalledInSandbox } from "../kit/cluster/install";
import { waitForHealthyCluster, type ClusterRef } from "../kit/cluster/read";
import { isDataConsistent, checkDataConsistency, formatConsistencyReport } from "../kit/clients/consistency";
import { WriteLoadGenerator } from "../kit/clients/writers";
import { readChoiceFromEnv, readPositiveNumberFromEnv } from "../kit/command/environment";
import {
  printCompletedStep,
  reportCommandFailure,
  SANDBOX_TROUBLESHOOTING_HINTS,
  printProgressLine,
  runTimedStep,
} from "../kit/command/terminal";
import { getPrimaryAndTerm } from "../kit/faults/incident";
import { sleep } from "../kit/waits";
import { kubectl } from "../../sandbox/kube";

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
  const { namespace, name } = CLUSTER;
  for (const instances of [5, 3]) {
    await kubectl(["-n", namespace, "scale", "mysqlcluster", name, `--replicas=${instances}`]);
    await waitForHealthyCluster(CLUSTER, { deadlineMs: DEADLINE_MS, instances });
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
  }).catch((error: unknown) => printProgressLine(String(error)));
  await sleep(WRITE_BACK_MS);
}

async function main(): Promise<void> {
  const runs = readPositiveNumberFromEnv("N", 20);
  const load = readChoiceFromEnv("LOAD", "scale-out", LOADS);
  const readLeadership = async () =>
    getPrimaryAndTerm(await waitForHealthyCluster(CLUSTER, { deadlineMs: DEADLINE_MS }));
  await ensureInstalledInSandbox(runTimedStep);
  await applyCluster(CLUSTER, { instances: 3, storage: { scaleIn: "delete" } });
  await readLeadership();
  const writers = await WriteLoadGenerator.start(CLUSTER, { maxMs: runs * 2 * DEADLINE_MS });
  let disruptedRuns = 0;
  try {
    for (let run = 1; run <= runs; run++) {
      const before = await readLeadership();
      await LOADS[load](before.primary);
      const after = await readLeadership();
      if (after.term !== before.term) disruptedRuns += 1;
      printProgressLine(
        `${run}/${runs}: ${before.primary} in term ${before.term} -> ${after.primary} in term ${after.term}`,
      );
    }
  } finally {
    await writers.stop();
  }
  const result = await checkDataConsistency(CLUSTER, [{ run: writers.run, entries: writers.entries() }]);
  if (!isDataConsistent(result)) throw new Error(formatConsistencyReport(result));
  printCompletedStep(
    `${load}: ${disruptedRuns} of ${runs} runs had an election; ${formatConsistencyReport(result)}`,
  );
  writers.deleteLog();
  await deleteCluster(CLUSTER);
}

main().catch((cause: unknown) => reportCommandFailure(cause, SANDBOX_TROUBLESHOOTING_HINTS));
