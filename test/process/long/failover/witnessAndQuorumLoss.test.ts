/**
 * Tests clusters with fewer than three data members: failover with a witness, and quorum recovery that only
 * an administrator may start.
 */
import { readFile, rm } from "node:fs/promises";
import * as path from "node:path";
import { afterEach, expect, test } from "vitest";
import { readEndpointSliceFile } from "../../../../agent/routing/publish";
import type { QuorumRecoveryResult, QuorumRecoveryPlan } from "../../../../api/wire/recovery";
import {
  LoopbackCluster,
  type LoopbackClusterOptions,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { sleep, waitUntil } from "../../../kit/waits";
import { checkDataIntegrity, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
let writer: UniqueIdWriter | undefined;

afterEach(async () => {
  await writer?.stop();
  writer = undefined;
  await cluster.close();
});

async function start(options: LoopbackClusterOptions): Promise<LoopbackInstance> {
  cluster = await startRelaxedCluster(options);
  const primary = await initialiseForWriters(cluster);
  writer = new UniqueIdWriter(cluster, "majority");
  await waitForWrites(20);
  return primary;
}

async function waitForWrites(more: number): Promise<void> {
  const from = writer?.acks.length ?? 0;
  await waitUntil("writes", () => (writer?.acks.length ?? 0) >= from + more);
}

const others = (excluded: LoopbackInstance): LoopbackInstance[] =>
  cluster.instances.filter((each) => each !== excluded);

test("two instances and a witness resume writes after losing the primary, which later rejoins", async () => {
  const primary = await start({ subnet: 14, members: 2, witness: true });
  const [witness] = cluster.instances.filter(({ role }) => role === "witness");
  const [survivor] = others(primary).filter((each) => each !== witness);
  if (!witness || !survivor) throw new Error("no witness or no survivor");
  const witnessStatus = await witness.status();
  expect(witnessStatus).toMatchObject({ role: "witness", ready: true, mysqld: "down" });
  expect(witnessStatus.phase).toMatch(/^witness; connected to shop-\d, the primary in term 1$/);
  expect(witnessStatus.received).toBeUndefined();
  expect((await survivor.status()).configuration).toMatchObject({
    witnesses: [witnessStatus.memberId],
    k: 1,
  });
  expect([await witness.probe("/livez"), await witness.probe("/readyz")]).toEqual([200, 200]);
  expect([await witness.probe("/primary"), await witness.probe("/replica")]).toEqual([503, 503]);
  console.log(`witness: ${JSON.stringify(witnessStatus.rssBytes)}`);
  expect((witnessStatus.rssBytes?.agent ?? Infinity) / 2 ** 20).toBeLessThan(160);

  await primary.kill(); // The whole pod.
  await cluster.waitForVoters([survivor.name, witness.name]);
  expect((await survivor.status()).configuration?.k).toBe(0);
  await waitForWrites(20);

  await primary.start();
  await cluster.putIntent({}, [primary]);
  const again = await cluster.waitForVoters([primary, survivor, witness].map(({ name }) => name));
  expect(again.configuration?.k).toBe(1);
  await waitForWrites(20);
  await writer?.stop();
  const leader = await cluster.waitForPrimary();
  cluster.instances.splice(cluster.instances.indexOf(witness), 1); // It holds no data to compare.
  const { lostByInstance, divergentInstances } = await checkDataIntegrity(
    cluster,
    leader,
    writer ? [writer] : [],
  );
  cluster.instances.push(witness);
  expect([lostByInstance, divergentInstances]).toEqual([{ [primary.name]: 0, [survivor.name]: 0 }, []]);
});

test("the survivor of two instances without a witness does not promote itself, and reports why", async () => {
  const primary = await start({ subnet: 28, members: 2 });
  const { term } = await primary.status();
  const [survivor] = others(primary);
  if (!survivor) throw new Error("no survivor");
  await primary.kill();
  const alone =
    /^no primary is reachable; checking whether it could be elected in term \d+ \(1 of 2 votes\)$/;
  // A member that its leader needs for quorum waits four times as long before it starts an election.
  const isSeekingVotes = async (): Promise<boolean> => alone.test((await survivor.status()).phase);
  await waitUntil("the survivor to request votes", isSeekingVotes);
  const acknowledged = writer?.acks.length;
  await sleep(5_000);
  expect(await survivor.status()).toMatchObject({ term });
  expect([await survivor.probe("/primary"), writer?.acks.length]).toEqual([503, acknowledged]);

  await primary.start();
  await cluster.putIntent({}, [primary]);
  await waitForWrites(20);
  await writer?.stop();
  const { lostByInstance, divergentInstances } = await checkDataIntegrity(
    cluster,
    await cluster.waitForPrimary(),
    writer ? [writer] : [],
  );
  expect([Object.values(lostByInstance), divergentInstances]).toEqual([[0, 0], []]);
});

test("quorum recovery needs a plan and a confirmation, and the lost members are rebuilt when they return", async () => {
  const primary = await start({ subnet: 15 });
  const [survivor, other] = others(primary);
  if (!survivor || !other) throw new Error("no replicas");
  const recover = async (body: object): Promise<{ status: number; body: string }> =>
    survivor.requestAgent("POST", "/v1/recover", body, 20_000);
  // Nothing is lost yet.
  expect(await recover({ step: "plan" })).toMatchObject({ status: 409 });
  const { clusterId: former, term } = await survivor.status();
  await Promise.all([primary.kill(), other.kill()]);
  await writer?.stop();
  const acknowledged = writer?.acks.length ?? 0;

  let planned: { status: number; body: string } = { status: 0, body: "" };
  await waitUntil("a recovery plan", async () => {
    planned = await recover({ step: "plan" });
    return planned.status === 200;
  });
  const plan = JSON.parse(planned.body) as QuorumRecoveryPlan;
  expect(plan.missing.map((id) => id.split(".")[0]).sort()).toEqual([primary.name, other.name].sort());
  expect(plan.mayBeLost).toContain(primary.name);
  expect((await survivor.status()).role).not.toBe("primary");
  expect((await recover({ step: "execute", token: plan.token })).status).toBe(400);
  const done = await recover({ step: "execute", token: plan.token, acceptDataLoss: true });
  expect([done.status, JSON.parse(done.body) as QuorumRecoveryResult]).toEqual([
    200,
    { clusterId: plan.clusterId },
  ]);

  await waitUntil("the survivor to become primary", async () => (await survivor.status()).role === "primary");
  const alone = await survivor.status();
  expect(alone).toMatchObject({ clusterId: plan.clusterId, formerClusterIds: [former] });
  expect(alone.term).toBeGreaterThan(term);
  const record = await readFile(path.join(survivor.directory, "data/agent/recoveries.jsonl"), "utf8");
  expect(record.trim().split("\n")).toHaveLength(4 - 1);
  expect(record).not.toContain(plan.token);
  expect((await cluster.events()).join("\n")).toContain("Recovered: ");

  // A restarted survivor opens without the controller only if the EndpointSlice records the recovery.
  await waitUntil(
    "the survivor to be published",
    async () =>
      (await readEndpointSliceFile(cluster.publishDirectory, "primary"))?.clusterId === plan.clusterId,
  );
  for (const isCommitted of [true, false]) {
    await survivor.kill();
    if (!isCommitted) await rm(path.join(cluster.publishDirectory, "primary.json"));
    await survivor.start();
    await waitUntil(
      `the survivor to be ${isCommitted ? "open" : "closed"}`,
      async () => {
        const { role, closed } = (await survivor.status().catch(() => undefined)) ?? {};
        return isCommitted ? role === "primary" : closed === true;
      },
      120_000,
    );
  }

  // The controller adopts the new cluster ID, and the other members return with their old data.
  const { clusterId } = plan;
  await cluster.putIntent({ clusterId, formerClusterIds: [former ?? ""] }, [survivor]);
  await Promise.all([primary.start(), other.start()]);
  await cluster.putIntent({}, [primary, other]);
  await cluster.waitForVoters([primary, survivor, other].map(({ name }) => name));
  writer = new UniqueIdWriter(cluster, "after");
  await waitForWrites(20);
  await writer.stop();
  const leader = await cluster.waitForPrimary();
  const { lostByInstance, divergentInstances } = await checkDataIntegrity(cluster, leader, [writer]);
  expect([Object.values(lostByInstance), divergentInstances]).toEqual([[0, 0, 0], []]);
  const [row] = await leader.sql("SELECT COUNT(*) n FROM app.ids WHERE id LIKE 'majority-%'");
  console.log(
    `${acknowledged} rows acknowledged before the quorum loss, ${String(row?.["n"])} rows after recovery`,
  );
});
