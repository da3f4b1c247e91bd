/**
 * Searches everything that a cluster writes for twenty supplied, generated, edited and rotated passwords, in
 * plain text, base64 and hex. This covers Kubernetes objects, the members' logs and files, and MySQL's
 * statement history.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Secret } from "../../../../lib/kube/objects";
import { LoopbackCluster, LOOPBACK_PORTS } from "../../../kit/process/cluster";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import { queryOnNewConnection } from "../../../kit/process/query";
import { sleep, waitUntil } from "../../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

const GIVEN = [
  "it's mine, 4711",
  'say "friend" twice',
  "back\\slash & blank",
  "%s %_ `tick`",
  "päßwörter ✓ 12",
];
const EDITED = [
  "edited: a'b\"c d",
  "edited; DROP USER x",
  "edited #$(id) |",
  "edited {json: 1}",
  "edited <xml/> 99",
];
const HOUR_MS = 3_600_000;

let cluster: LoopbackCluster;
let controller: LoopbackAccountsController;
let scratch: string;
/** Sampled running and completed statements, and the command lines of all processes. */
const seen = new Set<string>();
const passwords = new Set<string>();
let sampling: Promise<void> | undefined;
let isFinished = false;

const readPassword = (user: string): string => controller.readSecret(`${user}-mysql`)?.["password"] ?? "";
const changedAt = (name: string): unknown =>
  (controller.find("MySQLUser", name)?.status as { passwordChangedAt?: string } | undefined)
    ?.passwordChangedAt;

const STATEMENTS = [
  "SHOW FULL PROCESSLIST",
  "SELECT sql_text FROM performance_schema.events_statements_current",
  "SELECT sql_text FROM performance_schema.events_statements_history",
  "SELECT sql_text FROM performance_schema.events_statements_history_long",
  "SELECT digest_text, query_sample_text FROM performance_schema.events_statements_summary_by_digest",
];

async function sample(): Promise<void> {
  for (const instance of cluster.instances)
    for (const statement of STATEMENTS)
      for (const row of await instance.sql(statement).catch(() => [])) seen.add(JSON.stringify(row));
  for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name)))
    try {
      seen.add(readFileSync(`/proc/${pid}/cmdline`, "utf8"));
    } catch {
      // The process has exited.
    }
}

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "porpoise-secrecy-"));
  const config = { performance_schema_consumer_events_statements_history_long: "ON" };
  cluster = await startRelaxedCluster({ subnet: 146, config });
  await initialiseCluster(cluster, 300_000);
  controller = new LoopbackAccountsController(cluster);
  const keepSampling = async (): Promise<void> => {
    while (!isFinished) {
      await sample();
      await sleep(100);
    }
  };
  sampling = keepSampling();
});
afterAll(async () => {
  isFinished = true;
  await sampling;
  await controller?.close();
  await cluster?.close();
  rmSync(scratch, { recursive: true, force: true });
});

async function logIn(user: string): Promise<void> {
  const { host } = await cluster.waitForPrimary();
  const ssl = { rejectUnauthorized: false };
  await queryOnNewConnection(
    { host, port: LOOPBACK_PORTS.mysql, user, password: readPassword(user), ssl },
    "SELECT 1",
  );
}

test("twenty supplied, generated, edited and rotated passwords all work", async () => {
  const given = GIVEN.map((password, at) => ({ name: `given-${at}`, password }));
  const generated = EDITED.map((password, at) => ({ name: `made-${at}`, password }));
  for (const { name, password } of given) {
    controller.putSecret(`${name}-own`, { password }, name);
    controller.applyUser(name, { password: { secretName: `${name}-own` } });
  }
  for (const { name } of generated) controller.applyUser(name, { rotate: "1h" });
  const recordPasswords = async (names: readonly { readonly name: string }[]): Promise<void> => {
    for (const { name } of names) {
      await controller.waitUntilReady("MySQLUser", name);
      await logIn(name);
      passwords.add(readPassword(name));
    }
  };
  await recordPasswords([...given, ...generated]);
  const changePasswords = async (begin: () => void): Promise<void> => {
    const before = generated.map(({ name }) => changedAt(name));
    begin();
    await waitUntil(
      "new passwords",
      () => generated.every(({ name }, at) => changedAt(name) !== before[at]),
      300_000,
    );
    await recordPasswords(generated);
  };
  await changePasswords(() =>
    generated.forEach(({ name, password }) => controller.editSecret(`${name}-mysql`, { password })),
  );
  await changePasswords(() => void (controller.clockSkewMs += HOUR_MS));
  expect([...passwords]).toEqual(expect.arrayContaining([...GIVEN, ...EDITED]));
  expect(passwords.size).toBe(20);
});

/** Returns the password as plain text, JSON, hex and base64 at each of the three alignments. */
function listEncodings(password: string): string[] {
  const bytes = Buffer.from(password);
  const shifted = [0, 1, 2].map((shift) => {
    const text = Buffer.concat([Buffer.alloc(shift), bytes])
      .toString("base64")
      .replace(/=+$/, "");
    return text.slice(shift === 0 ? 0 : shift + 1, -1); // The outer characters depend on adjacent bytes.
  });
  const hex = bytes.toString("hex");
  return [password, JSON.stringify(password).slice(1, -1), hex, hex.toUpperCase(), ...shifted];
}

async function findFilesContaining(texts: readonly string[], folder: string): Promise<string[]> {
  const needles = join(scratch, "needles");
  writeFileSync(needles, texts.join("\n"));
  const search = promisify(execFile)("grep", ["-raFl", "-f", needles, folder], {
    env: { LC_ALL: "C", PATH: process.env["PATH"] },
  });
  // grep exits non-zero when nothing matches or a file disappears during the search.
  const { stdout } = await search.catch((error: { stdout: string }) => error);
  return stdout.split("\n").filter((line) => line !== "");
}

test("no password appears outside its own Secret", async () => {
  await sample();
  const all = [...passwords].flatMap(listEncodings);
  const isOwn = ({ kind, metadata }: { kind: string; metadata: { name: string } }): boolean =>
    kind === "Secret" && /^(given|made)-\d-(own|mysql)$/.test(metadata.name);
  const objects = [...controller.kube.objects.values()].filter((object) => !isOwn(object));
  const kinds = new Set(objects.map(({ kind }) => kind));
  expect([...kinds].sort()).toEqual(["Event", "MySQLCluster", "MySQLUser", "Secret"]);
  const outputs = [...objects.map((object) => JSON.stringify(object)), ...controller.logLines, ...seen];
  expect(all.filter((form) => outputs.some((text) => text.includes(form)))).toEqual([]);
  expect(outputs.join("\n")).toContain("ALTER USER"); // Proves that sampling caught the statements.
  // Logs, data, redo, binary and relay logs of all members.
  const names = await findFilesContaining(["given-3", "event loop", "mysqld"], cluster.directory);
  for (const kind of [/binlog\.\d+$/, /relay/, /\.log$/, /#innodb_redo/, /mysql\.ibd$/])
    expect(
      names.some((file) => kind.test(file)),
      `${kind} was read`,
    ).toBe(true);
  expect(await findFilesContaining(all, cluster.directory)).toEqual([]);
  console.log(
    `${passwords.size} passwords in ${all.length} forms: in none of ${outputs.length} texts, nor in a file`,
  );
});

test("the Secret contains the password and mysql.user contains only hashes", async () => {
  const own = controller.kube
    .all("Secret")
    .find(({ metadata }) => metadata.name === "made-1-mysql") as Secret;
  expect(listEncodings(readPassword("made-1")).some((form) => JSON.stringify(own).includes(form))).toBe(true);
  const rows = await (
    await cluster.waitForPrimary()
  ).sql(
    "SELECT authentication_string hash, user_attributes more FROM mysql.user WHERE user LIKE 'given%' OR user LIKE 'made%'",
  );
  expect(rows).toHaveLength(10);
  for (const { hash, more } of rows) {
    expect(String(hash)).toMatch(/^\$A\$005\$/);
    expect(JSON.stringify(more)).not.toMatch(/password":"(?!\$A\$005\$)/);
  }
});
