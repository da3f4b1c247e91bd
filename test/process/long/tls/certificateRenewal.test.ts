/** Tests certificate renewal on a running mysqld, which on its own reads the files only at startup. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MysqldAction } from "../../../../agent/raft/core/types";
import { renewLoopbackCertificate, readPresentedCommonName } from "../../../kit/lab/certificates";
import { MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { sleep, waitUntil } from "../../../kit/waits";
import { startFirstTerm } from "../../../kit/lab/firstTerm";

let lab: MysqldLab;
let files: string;
let leader: LabMember;
let follower: LabMember;
let followAction: MysqldAction;

beforeAll(async () => {
  lab = await MysqldLab.open();
  files = join(lab.directory, "tls");
  // Disable the write probe, so that any new transaction is caused by the renewal.
  const limits = { secretPollMs: 200, probeIntervalMs: 600_000 };
  leader = await lab.memberWithData(1, { limits });
  follower = await lab.memberWithData(2, { limits });
  followAction = await startFirstTerm(leader, [follower]);
}, 300_000);
afterAll(() => lab.close());

/** Returns the expiry of the certificate that mysqld has loaded. */
async function readCertificateExpiry(member: LabMember): Promise<string> {
  return String((await member.sql("SHOW GLOBAL STATUS LIKE 'Ssl_server_not_after'"))[0]?.["Value"]);
}

/** Changes the certificate files and waits until both members have reloaded them. */
async function changeAndAwaitReload(change: () => Promise<void>): Promise<void> {
  const members = [leader, follower];
  const before = await Promise.all(members.map(readCertificateExpiry));
  await change();
  await waitUntil("both load it", async () => {
    const now = await Promise.all(members.map(readCertificateExpiry));
    return now.every((until, at) => until !== before[at]);
  });
}

const listDumpThreads = async (): Promise<unknown[]> =>
  (await leader.sql("SHOW PROCESSLIST"))
    .filter((row) => row["Command"] === "Binlog Dump GTID")
    .map((row) => row["Id"]);

/** Reads the state that any transaction or dropped replication connection would change. */
async function readReplicationState(): Promise<unknown[]> {
  const readState = async (member: LabMember): Promise<unknown[]> => [
    await member.sql("SELECT @@global.gtid_executed e, @@global.super_read_only ro"),
    await member.sql("SHOW BINARY LOGS"),
  ];
  return [await listDumpThreads(), await readState(leader), await readState(follower)];
}

test("both members present a renewed certificate without a write or a replication reconnect", async () => {
  const before = await readReplicationState();
  await changeAndAwaitReload(() =>
    renewLoopbackCertificate(files, { commonName: "renewed", validityMs: 2 * 86_400_000 }),
  );
  expect([leader, follower].map(readPresentedCommonName)).toEqual(["renewed", "renewed"]);
  expect(await readReplicationState()).toEqual(before);
});

test("invalid certificate files are logged and leave the current certificate in effect", async () => {
  writeFileSync(join(files, "tls.crt"), "torn");
  const findLoadError = (): string | undefined =>
    leader.logLines.find((line) => line.startsWith("failed to load the server certificate"));
  await waitUntil("the load error to be logged", () => findLoadError() !== undefined);
  expect(findLoadError()).toContain("Unable to get certificate");
  expect(readPresentedCommonName(leader)).toBe("renewed");
  await changeAndAwaitReload(() => renewLoopbackCertificate(files, { commonName: "good again" }));
  expect(readPresentedCommonName(leader)).toBe("good again");
});

test("replication fails with an expired certificate and recovers after renewal without a restart", async () => {
  const endsAt = performance.now() + 10_000;
  await changeAndAwaitReload(() =>
    renewLoopbackCertificate(files, { commonName: "ends", validityMs: 10_000 }),
  );
  await sleep(endsAt + 1_000 - performance.now());
  const refused = await follower.tryRun(1, followAction);
  expect(refused).toMatchObject({ type: "failed", reason: expect.stringMatching(/certificate/) });
  await changeAndAwaitReload(() => renewLoopbackCertificate(files, { commonName: "next" }));
  expect(await follower.run(1, followAction)).toEqual({ type: "followed", term: 1 });
});
