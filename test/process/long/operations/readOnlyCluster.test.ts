/** With `spec.readOnly`, clients including root can only read, while the agents' writes still replicate. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { waitUntil } from "../../../kit/waits";
import { startFirstTerm } from "../../../kit/lab/firstTerm";
import { LAB_CLUSTER_ID, MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";

let lab: MysqldLab;
let a: LabMember;
let b: LabMember;

beforeAll(async () => {
  lab = await MysqldLab.open();
  const limits = { readOnlyTimeoutMs: 20_000 };
  a = await lab.memberWithData(1, { graceMs: 600_000, limits });
  b = await lab.memberWithData(2);
}, 300_000);
afterAll(() => lab.close());

async function write(account: (typeof LAB_SECRETS)["root"], byRoot = false): Promise<unknown> {
  const client = await a.connect(account, byRoot);
  try {
    await client.query("SELECT 1");
    return await client.query("CREATE TABLE IF NOT EXISTS app.t (id INT PRIMARY KEY)");
  } finally {
    client.destroy();
  }
}

test("the primary of a read-only cluster rejects client writes and replicates the agent's writes", async () => {
  a.mysql.setReadOnly(true);
  await startFirstTerm(a, [b]); // Creates the accounts, which the replica must acknowledge.
  await expect(write(LAB_SECRETS.app)).rejects.toThrow(/read-only/);
  await expect(write(LAB_SECRETS.root, true)).rejects.toThrow(/read-only/);
  await waitUntil("the status", () => a.mysql.snapshot().refusesWrites === true);
  expect(a.mysql.snapshot()).toMatchObject({ readOnly: false, offline: false });
});

test("clearing readOnly takes effect at the next promotion", async () => {
  a.mysql.setReadOnly(false);
  await expect(write(LAB_SECRETS.app)).rejects.toThrow(/read-only/);
  // Quiesce as in a switchover. Otherwise fencing has only 90 ms (I7) and kills mysqld on a busy machine.
  await a.run(1, { name: "quiesce" });
  expect(await a.run(2, { name: "fence" })).toEqual({ type: "fenced", term: 2, killed: false });
  const followAction = { leader: a.id, leaderUuid: await a.uuid(), clusterId: LAB_CLUSTER_ID };
  await a.run(2, { name: "drain" });
  await a.run(2, { name: "arm", requiredAcks: 1 });
  const electedSet = await a.executedGtids();
  await b.run(2, { name: "follow", ...followAction, electedSet, markers: "", acknowledge: true });
  await a.run(2, { name: "barrier", clusterId: LAB_CLUSTER_ID });
  await a.run(2, { name: "open" });
  await write(LAB_SECRETS.app);
  await waitUntil("the status", () => a.mysql.snapshot().refusesWrites === false);
});
