/**
 * The backups, dumps, archives and volumes that release 0.2.0 wrote, plain and encrypted, open with the
 * current code and contain the same data.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { RestoreJobConfig } from "../../api/wire/backups";
import { COPIED_DATA_MYSQLD_OPTIONS, JobMysqld } from "../../workloads/job/mysqld";
import { bundlePodPrograms } from "../../scripts/images/bundle";
import {
  listLeftoverFiles,
  writeMysqldWrapperScript,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../kit/backup/backupJob";
import { prepareMysqlPackage } from "../kit/process/mysqlPackage";
import { resolveMysqlClientCommands } from "../kit/dumps/clients";
import { ReleasedMember, type RunStatement, type ReleasedMemberOptions } from "./member";
import { ReleaseFixtures } from "./fixtures";
import { sampleVariants } from "../kit/variants";

const fixtures = new ReleaseFixtures("c43395c4");
const mysqlPackage = prepareMysqlPackage();
let directory = "";
let clients: RestoreJobConfig["clients"];
beforeAll(async () => {
  await bundlePodPrograms();
  clients = await resolveMysqlClientCommands();
  directory = mkdtempSync(join(tmpdir(), "porpoise-released-"));
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const entry = (id: number, note: string, overrides: object = {}) => ({
  id,
  note,
  d: null,
  t: null,
  j: null,
  ...overrides,
});
const BEFORE = entry(1, "before", { d: 0.1, t: "1797933600.123", j: '{"a": 1}' });
const NON_ASCII_ENTRY = entry(2, "été 東京 😀", { d: -1e300 });
const [CALLED, AFTER] = [entry(3, "by a procedure"), entry(4, "after the backup")];
const LATEST = [NON_ASCII_ENTRY, CALLED, AFTER, entry(5, "after the mistake")];

/** Checks the rows, the view over them, and the procedure that inserts another row. */
async function expectEntries(
  runStatement: RunStatement,
  entries: readonly { readonly id: number }[],
): Promise<void> {
  const last = entries.at(-1)?.id ?? 0;
  const read = "SELECT id, note, d, UNIX_TIMESTAMP(t) t, CAST(j AS CHAR) j FROM app.entry ORDER BY id";
  expect(await runStatement(read)).toEqual(entries);
  expect(await runStatement("SELECT * FROM app.latest")).toEqual([{ m: last }]);
  await runStatement("CALL app.add_one()");
  expect(await runStatement(read)).toEqual([...entries, entry(last + 1, "by a procedure")]);
}

describe.each([
  { name: "plain", cluster: "99123d8c-e26a-401b-84d1-39678e7f444d" },
  { name: "sealed", cluster: "85f914c0-3802-4a37-a906-b243ff1e5a5c", secret: "rel-key" },
])("the store $name", ({ name, cluster, secret }) => {
  let found: Pick<RestoreJobConfig, "store" | "key">;
  beforeAll(() => {
    const store = { kind: "directory", path: fixtures.unpack(name, join(directory, name)) } as const;
    const key = join(directory, `${name}.key`);
    if (secret !== undefined) writeFileSync(key, fixtures.secret(secret).key ?? "");
    found = { store, ...(secret !== undefined && { key }) };
  });

  const [base, dump] = [`${cluster}/base`, `${cluster}/dump`];
  const restores: [string, Pick<RestoreJobConfig, "path" | "to">, readonly { readonly id: number }[]][] = [
    ["restores the physical backup", { path: base }, [BEFORE, NON_ASCII_ENTRY]],
    ["restores the dump", { path: dump }, [BEFORE, NON_ASCII_ENTRY]],
    [
      "restores to a point in time",
      { path: cluster, to: { time: "2026-12-22T13:22:47Z" } },
      [BEFORE, NON_ASCII_ENTRY, CALLED, AFTER],
    ],
    ["restores to the latest transaction", { path: cluster, to: { latest: true } }, LATEST],
  ];
  // A quick run takes every second restore. With the order reversed for one store, it still tries each kind.
  test.each(sampleVariants(secret === undefined ? restores.toReversed() : restores, 2))(
    "%s",
    async (_, { path = "", to }, entries) => {
      const [only = ""] = path === cluster ? [""] : listLeftoverFiles(join(directory, name, path));
      const data = join(directory, "volume");
      rmSync(data, { recursive: true, force: true });
      const config = { ...found, ...(to && { to }), path: join(path, only), data, clients };
      const { exit } = startBackupJobProcess(
        directory,
        "restore",
        prepareRestoreJobConfig({ directory, mysqlPackage }, config),
      );
      const { code, result } = await exit;
      expect({ code, result }).toMatchObject({ code: 0 });
      const program = {
        command: [writeMysqldWrapperScript(directory, mysqlPackage)],
        signal: new AbortController().signal,
      };
      const server = await JobMysqld.start(program, join(data, "mysql"), COPIED_DATA_MYSQLD_OPTIONS);
      try {
        await expectEntries((statement) => server.query(statement), entries);
      } finally {
        await server.kill();
      }
    },
  );
});

describe("opens the data volume", () => {
  const start = (
    name: string,
    overrides: Pick<ReleasedMemberOptions, "host" | "encryptionKey">,
  ): Promise<ReleasedMember> => {
    const own = { name, volume: `volume-${name}`, directory: join(directory, `cluster-${name}`) };
    return ReleasedMember.start({ fixtures, ...own, ...overrides });
  };

  test("of a plain cluster", async () => {
    const member = await start("plain", { host: "127.0.99.1" });
    await member
      .withSession((runStatement) => expectEntries(runStatement, LATEST))
      .finally(() => member.close());
  });

  test("of an encrypted cluster", async () => {
    const encryptionKey = fixtures.secret("vault-key").key ?? "";
    const member = await start("vault", { host: "127.0.99.2", encryptionKey });
    const rows = member
      .withSession((runStatement) => runStatement("SELECT * FROM entry ORDER BY id"))
      .finally(() => member.close());
    expect(await rows).toEqual(
      ["before", "été 東京 😀", "sealed at rest"].map((note, at) => ({ id: at + 1, note })),
    );
  });
});
