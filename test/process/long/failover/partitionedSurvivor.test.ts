/** The survivor of a quorum recovery was only cut off, and the other members resume (docs/adr/0154). */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readEndpointSliceFile } from "../../../../agent/routing/publish";
import type { QuorumRecoveryPlan } from "../../../../api/wire/recovery";
import { freezePod, startWritableCluster, waitForRoles } from "../../../kit/faults/stalls";
import type { LoopbackCluster, LoopbackInstance } from "../../../kit/process/cluster";
import { startGroupCluster, testInNamespace } from "../../../kit/process/groupCluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";

const recover = (survivor: LoopbackInstance, body: object) =>
  survivor.requestAgent("POST", "/v1/recover", body, 30_000);
const execute = (survivor: LoopbackInstance, { token }: QuorumRecoveryPlan) =>
  recover(survivor, { step: "execute", token, acceptDataLoss: true });
const readSlice = (cluster: LoopbackCluster) => readEndpointSliceFile(cluster.publishDirectory, "primary");

/** Stops all members but one replica, and returns that replica's recovery plan. */
async function loseMajority(cluster: LoopbackCluster) {
  const { primary, replicas } = await waitForRoles(cluster);
  const [survivor, ...rest] = replicas;
  const others = [primary, ...rest];
  await Promise.all(others.map((one) => one.kill()));
  let body = "";
  await waitUntil("a recovery plan", async () => {
    const response = await recover(survivor, { step: "plan" });
    body = response.body;
    return response.status === 200;
  });
  return { survivor, others, plan: JSON.parse(body) as QuorumRecoveryPlan };
}

/** Makes every write of the primary's EndpointSlice time out, until the returned function is called. */
async function blockSliceWrites(cluster: LoopbackCluster): Promise<() => Promise<void>> {
  const lock = join(cluster.publishDirectory, "primary.lock");
  let writing = writeFile(lock, "");
  const timer = setInterval(() => (writing = writing.then(() => writeFile(lock, ""))), 50);
  onTestFinished(() => clearInterval(timer));
  await writing;
  return async () => {
    clearInterval(timer);
    await writing;
    await rm(lock, { force: true });
  };
}

const waitUntilClosed = (members: readonly LoopbackInstance[]) =>
  waitUntil("the members to stay closed", async () => {
    const statuses = await Promise.all(members.map((one) => one.status().catch(() => undefined)));
    return statuses.every((status) => status?.closed === true);
  });

const startCluster = () => startWritableCluster({ subnet: 154, ...RELAXED_FAILOVER_TIMING });

test("a survivor that could not commit its recovery leaves the Service and later commits to the others", async () => {
  const cluster = await startCluster();
  const { survivor, others, plan } = await loseMajority(cluster);
  const unblock = await blockSliceWrites(cluster);
  const response = await execute(survivor, plan);
  const thaw = freezePod(survivor);
  await unblock();
  await Promise.all(others.map((one) => one.start()));
  const primary = await cluster.waitForPrimary({ ready: 2, limitMs: 120_000 });
  await primary.sql("INSERT INTO app.ids VALUES ('later')");

  thaw();
  await waitUntil("the survivor to close or to take over the Service", async () => {
    const { closed } = await survivor.status();
    return closed === true || (await cluster.endpoint())?.instance === survivor.name;
  });
  const routed = cluster.instance((await cluster.endpoint())?.instance ?? "");
  expect(await routed.sql("SELECT id FROM app.ids WHERE id = 'later'")).toEqual([{ id: "later" }]);
  expect(response).toMatchObject({ status: 503, body: expect.stringContaining("stays closed") });
  expect(await survivor.sql("SELECT @@super_read_only isReadOnly")).toEqual([{ isReadOnly: 1 }]);

  // The administrator keeps the other members' data.
  await survivor.wipe();
  await cluster.putIntent({});
  await cluster.waitForPrimary({ limitMs: 120_000 });
  expect(await survivor.sql("SELECT id FROM app.ids WHERE id = 'later'")).toEqual([{ id: "later" }]);
});

test("members that return after a committed recovery stay closed until its EndpointSlice is deleted", async () => {
  const cluster = await startCluster();
  const { survivor, others, plan } = await loseMajority(cluster);
  expect(await execute(survivor, plan)).toMatchObject({ status: 200 });
  expect((await readSlice(cluster))?.clusterId).toBe(plan.clusterId);
  await survivor.kill();
  await Promise.all(others.map((one) => one.start()));
  await waitUntilClosed(others);
  expect((await others[0].status()).phase).toMatch(/delete EndpointSlice shop-primary$/);

  await rm(join(cluster.publishDirectory, "primary.json"));
  const primary = await cluster.waitForPrimary({ ready: 2, limitMs: 120_000 });
  await primary.sql("INSERT INTO app.ids VALUES ('later')");
});

async function expectReturningMembersToStayClosed(cluster: LoopbackCluster): Promise<void> {
  const { survivor, others, plan } = await loseMajority(cluster);
  expect(await execute(survivor, plan)).toMatchObject({ status: 200 });
  await waitUntil("the survivor to open", async () => (await survivor.status()).ready);
  // Every read of the slice now fails, as it does without the API server.
  await writeFile(join(cluster.publishDirectory, "primary.json"), "{");
  await Promise.all(others.map((one) => one.start()));
  await waitUntil("the members to close or to elect a primary", async () => {
    const statuses = await Promise.all(others.map((one) => one.status().catch(() => undefined)));
    return statuses.some((one) => one?.ready) || statuses.every((one) => one?.closed);
  });
  for (const one of others) expect((await one.status()).phase).toContain(plan.clusterId);
  expect(await survivor.sql("SELECT @@super_read_only isReadOnly")).toEqual([{ isReadOnly: 0 }]);
  await rm(join(cluster.publishDirectory, "primary.json"));
}

test("members that return without the Kubernetes API learn of the recovery from the survivor", async () =>
  expectReturningMembersToStayClosed(await startCluster()));

testInNamespace("a group's members learn of the recovery from the survivor", async () =>
  expectReturningMembersToStayClosed((await startGroupCluster()).cluster),
);

testInNamespace("a group's survivor stays closed until an administrator commits its recovery", async () => {
  const { cluster } = await startGroupCluster();
  const { survivor, plan } = await loseMajority(cluster);
  const unblock = await blockSliceWrites(cluster);
  expect(await execute(survivor, plan)).toMatchObject({ status: 503 });
  await unblock();
  await waitUntilClosed([survivor]);
  expect(await survivor.sql("SELECT @@super_read_only isReadOnly")).toEqual([{ isReadOnly: 1 }]);
  expect((await readSlice(cluster))?.clusterId).toBe(cluster.intent.clusterId);

  const ids = { clusterId: plan.clusterId, formerClusterIds: [cluster.intent.clusterId] };
  await cluster.putIntent({ ...ids, members: [{ name: survivor.name, role: "voter" }] }, [survivor]);
  expect(await cluster.waitForPrimary({ ready: 1, limitMs: 120_000 })).toBe(survivor);
});
