/**
 * Tests clusters with fewer than three data members: failover with a witness, and quorum recovery that only
 * an administrator may start.
 */
import { readFile } from "node:fs/promises";
import * as path from "node:path";
import { afterEach, expect, test } from "vitest";
import type { Recovered, RecoverPlan } from "../../../api/wire/recovery";
import { Cluster, type ClusterOptions, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { sleep, waitUntil } from "../../../testkit/waits";
import { prepareTable, verdict, Writer } from "../writers";

let cluster: Cluster;
let writer: Writer | undefined;

afterEach(async () => {
  await writer?.stop();
  writer = undefined;
  await cluster.close();
});

async function start(options: ClusterOptions): Promise<Instance> {
  cluster = await Cluster.start({ ...options, template: true, ...PATIENT });
  const primary = await cluster.settled();
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
  writer = new Writer(cluster, "majority");
  await written(20);
  return primary;
}

async function written(more: number): Promise<void> {
  const from = writer?.acks.length ?? 0;
  await waitUntil("writes", () => (writer?.acks.length ?? 0) >= from + more);
}

const others = (but: Instance): Instance[] => cluster.instances.filter((each) => each !== but);

test("two instances and a witness resume writes after losing the primary, which later rejoins", async () => {
  const primary = await start({ net: 14, members: 2, witness: true });
  const [witness] = cluster.instances.filter(({ role }) => role === "witness");
  const [survivor] = others(primary).filter((each) => each !== witness);
  if (!witness || !survivor) throw new Error("no witness or no survivor");
  const small = await witness.status();
  expect(small).toMatchObject({ role: "witness", ready: true, mysqld: "down" });
  expect(small.phase).toMatch(/^witness; connected to shop-\d, the primary in term 1$/);
  expect(small.received).toBeUndefined();
  expect((await survivor.status()).configuration).toMatchObject({ witnesses: [small.memberId], k: 1 });
  expect([await witness.probe("/livez"), await witness.probe("/readyz")]).toEqual([200, 200]);
  expect([await witness.probe("/primary"), await witness.probe("/replica")]).toEqual([503, 503]);
  console.log(`witness: ${JSON.stringify(small.rssBytes)}`);
  expect((small.rssBytes?.agent ?? Infinity) / 2 ** 20).toBeLessThan(160);

  await primary.end(); // The whole pod.
  await cluster.configured([survivor.name, witness.name]);
  expect((await survivor.status()).configuration?.k).toBe(0);
  await written(20);

  await primary.start();
  await cluster.putIntent({}, [primary]);
  const again = await cluster.configured([primary, survivor, witness].map(({ name }) => name));
  expect(again.configuration?.k).toBe(1);
  await written(20);
  await writer?.stop();
  const leader = await cluster.settled();
  cluster.instances.splice(cluster.instances.indexOf(witness), 1); // It holds no data to compare.
  const { lost, divergent } = await verdict(cluster, leader, writer ? [writer] : []);
  cluster.instances.push(witness);
  expect([lost, divergent]).toEqual([{ [primary.name]: 0, [survivor.name]: 0 }, []]);
});

test("the survivor of two instances without a witness does not promote itself, and reports why", async () => {
  const primary = await start({ net: 28, members: 2 });
  const { term } = await primary.status();
  const [survivor] = others(primary);
  if (!survivor) throw new Error("no survivor");
  await primary.end();
  const alone =
    /^no primary is reachable; checking whether it could be elected in term \d+ \(1 of 2 votes\)$/;
  // A member that its leader needs for quorum waits four times as long before it starts an election.
  const asks = async (): Promise<boolean> => alone.test((await survivor.status()).phase);
  await waitUntil("the survivor to request votes", asks);
  const acknowledged = writer?.acks.length;
  await sleep(5_000);
  expect(await survivor.status()).toMatchObject({ term });
  expect([await survivor.probe("/primary"), writer?.acks.length]).toEqual([503, acknowledged]);

  await primary.start();
  await cluster.putIntent({}, [primary]);
  await written(20);
  await writer?.stop();
  const { lost, divergent } = await verdict(cluster, await cluster.settled(), writer ? [writer] : []);
  expect([Object.values(lost), divergent]).toEqual([[0, 0], []]);
});

test("quorum recovery needs a plan and a confirmation, and the lost members are rebuilt when they return", async () => {
  const primary = await start({ net: 15 });
  const [survivor, other] = others(primary);
  if (!survivor || !other) throw new Error("no replicas");
  const recover = async (body: object): Promise<{ status: number; body: string }> =>
    survivor.ask("POST", "/v1/recover", body, 20_000);
  // Nothing is lost yet.
  expect(await recover({ step: "plan" })).toMatchObject({ status: 409 });
  const { clusterId: former, term } = await survivor.status();
  await Promise.all([primary.end(), other.end()]);
  await writer?.stop();
  const acknowledged = writer?.acks.length ?? 0;

  let planned: { status: number; body: string } = { status: 0, body: "" };
  await waitUntil("a recovery plan", async () => {
    planned = await recover({ step: "plan" });
    return planned.status === 200;
  });
  const plan = JSON.parse(planned.body) as RecoverPlan;
  expect(plan.missing.map((id) => id.split(".")[0]).sort()).toEqual([primary.name, other.name].sort());
  expect(plan.mayBeLost).toContain(primary.name);
  expect((await survivor.status()).role).not.toBe("primary");
  expect((await recover({ step: "execute", token: plan.token })).status).toBe(400);
  const done = await recover({ step: "execute", token: plan.token, acceptDataLoss: true });
  expect([done.status, JSON.parse(done.body) as Recovered]).toEqual([200, { clusterId: plan.clusterId }]);

  await waitUntil("the survivor to become primary", async () => (await survivor.status()).role === "primary");
  const alone = await survivor.status();
  expect(alone).toMatchObject({ clusterId: plan.clusterId, formerClusterIds: [former] });
  expect(alone.term).toBeGreaterThan(term);
  const record = await readFile(path.join(survivor.directory, "data/agent/recoveries.jsonl"), "utf8");
  expect(record.trim().split("\n")).toHaveLength(4 - 1);
  expect(record).not.toContain(plan.token);
  expect((await cluster.events()).join("\n")).toContain("Recovered: ");

  // The controller adopts the new cluster ID, and the other members return with their old data.
  const { clusterId } = plan;
  await cluster.putIntent({ clusterId, formerClusterIds: [former ?? ""] }, [survivor]);
  await Promise.all([primary.start(), other.start()]);
  await cluster.putIntent({}, [primary, other]);
  await cluster.configured([primary, survivor, other].map(({ name }) => name));
  writer = new Writer(cluster, "after");
  await written(20);
  await writer.stop();
  const leader = await cluster.settled();
  const { lost, divergent } = await verdict(cluster, leader, [writer]);
  expect([Object.values(lost), divergent]).toEqual([[0, 0, 0], []]);
  const [row] = await leader.sql("SELECT COUNT(*) n FROM app.ids WHERE id LIKE 'majority-%'");
  console.log(
    `${acknowledged} rows acknowledged before the quorum loss, ${String(row?.["n"])} rows after recovery`,
  );
});
