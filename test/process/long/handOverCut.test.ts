/**
 * Members differ during a switchover: the former primary is missing the barrier, and replicas have applied
 * commits that are still waiting on their source. They must converge whichever step is interrupted.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { Cluster, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";
import { CLEAN, prepareTable, underWriters, verdict } from "../writers";

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start({ net: 216, template: true, ...PATIENT });
  await cluster.settled();
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
}, 300_000);
afterAll(() => cluster.close());

const SOURCE = "(SELECT host FROM performance_schema.replication_connection_configuration)";

/** For each step, the instance to query and a condition that holds from that step on. */
const STEPS: Record<string, (primary: Instance, successor: Instance, third: Instance) => [Instance, string]> =
  {
    "a replica is repointed": (_, successor, third) => [third, `${SOURCE} = '${successor.host}'`],
    "the primary is read-only": (primary) => [primary, "@@super_read_only"],
    "the target has enabled semi-sync": (_, successor) => [successor, "@@rpl_semi_sync_source_enabled"],
  };

test.each(Object.entries(STEPS))(
  "a switchover loses no data if all agents are killed once %s",
  async (label, step) => {
    const primary = await cluster.settled();
    const [successor, third] = cluster.instances.filter((one) => one !== primary) as [Instance, Instance];
    const [asked, condition] = step(primary, successor, third);
    const { term } = await primary.status();
    const agents = await Promise.all(cluster.instances.map((one) => one.agentPid()));
    const { writers } = await underWriters(
      cluster,
      label,
      async () => {
        const { status, body } = await primary.ask("POST", "/v1/transfer", {
          to: successor.name,
          reason: "cut",
        });
        expect(status, body).toBe(200);
        // Poll without a pause, because some steps last only milliseconds.
        const isReached = async () => Number((await asked.sql(`SELECT ${condition} yes`))[0]?.["yes"]) === 1;
        for (let looks = 0; !(await isReached().catch(() => false)); looks += 1)
          expect(looks, label).toBeLessThan(10_000);
        for (const pid of agents) process.kill(pid, "SIGKILL");
        await waitUntil("new agents", async () => !agents.includes(await primary.agentPid()));
        await cluster.settled({ above: term });
      },
      { pauseMs: 10 },
    );
    expect(await verdict(cluster, await cluster.settled(), writers)).toEqual(CLEAN);
  },
);
