/**
 * Injects a failure at every step of the Jobs that restore a dump, a snapshot or a clone, or that load single
 * databases. Physical backups and the database swap are covered by restoreStepRetries.test.ts.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  buildBackupPath,
  type BackupJobConfig,
  type DatabaseRestoreConfig,
  type RestoredAccounts,
} from "../../../../api/wire/backups";
import { buildStagingDatabaseName } from "../../../../api/wire/stagingDatabases";
import { adoptSnapshotVolume } from "../../../../workloads/restore/adopt";
import { takePhysicalBackup } from "../../../../workloads/backup/physical";
import { cloneCluster } from "../../../../workloads/restore/cloneCluster";
import {
  COPIED_DATA_MYSQLD_OPTIONS,
  JobMysqld,
  buildJobMysqldConfig,
} from "../../../../workloads/job/mysqld";
import { getPartialDatadir } from "../../../../workloads/dataDirectory/restoreMarker";
import { restorePhysicalBackup } from "../../../../workloads/restore/physical";
import { verifySnapshotBackup } from "../../../../workloads/backup/snapshot";
import { resolveRestoreDestination } from "../../../../workloads/dataDirectory/target";
import { stageRestoredDatabases } from "../../../../workloads/databaseRestore/stageDatabases";
import { getRestoreRecordTable } from "../../../../workloads/databaseRestore/record";
import { takeLogicalBackup } from "../../../../workloads/dump/dump";
import { restoreLogicalBackup } from "../../../../workloads/dump/restore";
import { openBackupStore } from "../../../../workloads/store/open";
import type { BackupObjectStore, ByteRange } from "../../../../workloads/store/store";
import { LoopbackService } from "../../../kit/applications/service";
import { getDirectoryStore, prepareBackupJobConfig } from "../../../kit/backup/backupJob";
import { LoopbackCluster, LOOPBACK_PORTS, type LoopbackInstance } from "../../../kit/process/cluster";
import { resolveMysqlClientCommands } from "../../../kit/dumps/clients";
import { declareRestoreAccount } from "../../../kit/backup/restoreLogin";
import { freezeProcess } from "../../../kit/faults/freeze";
import type { BackupJobDependencies } from "../../../../workloads/job/dependencies";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

const ROWS = [{ id: 1 }, { id: 2 }];
const MAX_ATTEMPTS = 30;

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
let base: BackupJobConfig;
let realDependencies: BackupJobDependencies;
let clients: Awaited<ReturnType<typeof resolveMysqlClientCommands>>;

beforeAll(async () => {
  clients = await resolveMysqlClientCommands();
  cluster = await startRelaxedCluster({ subnet: 186, members: 1 });
  primary = await cluster.waitForPrimary({ ready: 1, limitMs: 300_000 });
  await cluster.putIntent({ initialised: true });
  await primary.sql("CREATE DATABASE shop");
  await primary.sql("CREATE TABLE shop.t (id INT PRIMARY KEY)");
  await primary.sql("INSERT INTO shop.t VALUES (1), (2)");
  await primary.sql("CREATE USER joe IDENTIFIED BY 'Swordfish-1'");
  const store = getDirectoryStore(cluster);
  base = prepareBackupJobConfig(cluster, primary, { store, uid: "11111111", clients });
  realDependencies = {
    store: await openBackupStore(store),
    signal: new AbortController().signal,
    progress: { startPhase() {}, addBytes() {}, setBytes() {} },
  };
});
afterAll(() => cluster?.close());

const newFolder = (): string => mkdtempSync(join(cluster.directory, "volume-"));

/** Fails the nth start of a program in an attempt, once for every n. Its arguments: folder, name, command. */
const FAIL_ONCE = `folder=$1; name=$2; shift 2
echo >> "$folder/starts/$name"
if mkdir "$folder/failed/$name $(wc -l < "$folder/starts/$name")" 2> /dev/null; then
  echo "[ERROR] injected" >&2; exit 1
fi
exec "$@"`;

type Programs = Pick<BackupJobConfig, "mysqld" | "clients">;
type Attempt<T> = (programs: Programs, dependencies: BackupJobDependencies) => Promise<T>;

/**
 * Repeats `attempt` until it succeeds. Each phase, each read of the store and each start of a MySQL program fails
 * once. @returns the steps that failed
 */
async function failEveryStep(attempt: Attempt<unknown>, afterFailure: () => unknown): Promise<string[]> {
  const folder = newFolder();
  mkdirSync(join(folder, "failed"));
  writeFileSync(join(folder, "fail.sh"), FAIL_ONCE);
  const failing = (name: string, command: readonly string[] = []) => [
    "sh",
    join(folder, "fail.sh"),
    folder,
    name,
    ...command,
  ];
  const programs = {
    mysqld: failing("mysqld", base.mysqld),
    clients: { mysql: failing("mysql", clients.mysql), mysqldump: failing("mysqldump", clients.mysqldump) },
  };
  const failed = new Set<string>();
  const failOnce = (step: string): void => {
    if (failed.has(step)) return;
    failed.add(step);
    throw new Error(`injected at ${step}`);
  };
  const { store, signal } = realDependencies;
  let phase = "";
  const transfer = (): void => failOnce(`during ${phase}`);
  const dependencies: BackupJobDependencies = {
    signal,
    progress: { startPhase: (name) => failOnce((phase = name)), addBytes: transfer, setBytes: transfer },
    store: {
      list: (prefix: string) => (failOnce(`list ${prefix}`), store.list(prefix)),
      get: async (key: string, range?: ByteRange) => (failOnce(`get ${key}`), store.get(key, range)),
    } as BackupObjectStore,
  };
  const steps = (): string[] => [...failed, ...readdirSync(join(folder, "failed"))];
  for (let count = 0; count < MAX_ATTEMPTS; count += 1) {
    rmSync(join(folder, "starts"), { recursive: true, force: true });
    mkdirSync(join(folder, "starts"));
    const before = steps();
    const outcome = await attempt(programs, dependencies).catch((error: unknown) => error);
    if (!(outcome instanceof Error)) {
      expect(steps(), "the successful attempt has ignored no failure").toEqual(before);
      return before;
    }
    expect(outcome.message).toContain("injected");
    await afterFailure();
  }
  throw new Error(`no success after failures at ${steps().join(", ")}`);
}

/** The volume is never marked as restored too early, and in the end it holds the rows. */
async function expectRestored(
  volume: { readonly data: string; readonly beside?: boolean },
  steps: readonly string[],
  attempt: Attempt<RestoredAccounts>,
  replaceVolume?: () => void,
): Promise<void> {
  const target = resolveRestoreDestination(volume);
  const failed = await failEveryStep(attempt, () => {
    expect(existsSync(target.markerPath)).toBe(false);
    if (replaceVolume) return replaceVolume();
    expect(existsSync(target.datadir)).toBe(false);
    // A Job that is killed does not clean up.
    mkdirSync(join(getPartialDatadir(target), "leftover"), { recursive: true });
  });
  expect(failed).toEqual(expect.arrayContaining([...steps]));
  expect(readdirSync(target.datadir)).not.toContain("leftover");
  // The last step renames the marker file.
  renameSync(target.markerPath, `${target.markerPath}.tmp`);
  expect(await attempt({}, realDependencies)).toMatchObject(
    volume.beside ? { accounts: ["joe@%"] } : { locks: "all" },
  );
  expect(existsSync(target.markerPath)).toBe(true);
  const server = await JobMysqld.start(
    buildJobMysqldConfig(base, realDependencies.signal),
    target.datadir,
    COPIED_DATA_MYSQLD_OPTIONS,
  );
  expect(await server.query("SELECT id FROM shop.t").finally(() => server.kill())).toEqual(ROWS);
}

test("restores a dump after a failure at every step", async () => {
  const path = buildBackupPath(base.clusterId, new Date(), "22222222", "dump");
  const config = { ...base, path, data: newFolder() };
  const manifest = await takeLogicalBackup(config, realDependencies);
  await expectRestored(config, ["mysqld 2", "during loading", "mysql 3"], (programs, dependencies) =>
    restoreLogicalBackup({ path, manifest }, { ...config, ...programs }, dependencies),
  );
});

test("the successor of a terminated restore keeps the fetched data, even after mysqld has run on it", async () => {
  const path = buildBackupPath(base.clusterId, new Date(), "55555555");
  const config = { ...base, path, data: newFolder(), beside: true };
  await takePhysicalBackup(config, realDependencies);
  const termination = new AbortController();
  const progress = {
    ...realDependencies.progress,
    startPhase: (phase: string) => phase === "checking" && termination.abort(new Error("terminated")),
  };
  await expect(
    restorePhysicalBackup(config, { ...realDependencies, progress, signal: termination.signal }),
  ).rejects.toThrow("terminated");
  const { store } = realDependencies;
  const fetchedBytes: number[] = [];
  for (const attempt of [0, 1]) {
    fetchedBytes[attempt] = 0;
    const counting = {
      list: (prefix: string) => store.list(prefix),
      get(key: string, range?: ByteRange) {
        fetchedBytes[attempt] += range ? range.end - range.start : 0;
        return store.get(key, range);
      },
    } as BackupObjectStore;
    const { accounts } = await restorePhysicalBackup(config, { ...realDependencies, store: counting });
    expect(accounts).toContain("joe@%");
  }
  // The first successor needs only the end of the stream. The second one undoes what mysqld has written.
  expect(fetchedBytes[0]).toBeLessThan(1_000);
  expect(fetchedBytes[1]).toBeGreaterThan(1_000);
});

test("clones a cluster after a failure at every step", async () => {
  const config = { ...base, data: newFolder(), primary: base.source };
  await expectRestored(config, ["copying", "checking", "mysqld 3"], (programs, dependencies) =>
    cloneCluster({ ...config, ...programs }, dependencies),
  );
});

describe("a snapshot", () => {
  let taken = "";
  let path = "";

  /** The controller gives each retry a new volume from the snapshot. */
  function provision(volume = newFolder()): string {
    rmSync(volume, { recursive: true });
    execFileSync("cp", ["-a", taken, volume]);
    return volume;
  }

  beforeAll(async () => {
    taken = join(cluster.directory, "taken");
    await primary.sql("FLUSH LOCAL ENGINE LOGS");
    const pid = await primary.mysqldPid();
    await freezeProcess(pid);
    try {
      execFileSync("cp", ["-a", join(primary.directory, "data"), taken]);
    } finally {
      process.kill(pid, "SIGCONT");
    }
    path = buildBackupPath(base.clusterId, new Date(), "33333333", "snapshot");
    await verifySnapshotBackup(
      { ...base, path, scratch: provision(), snapshot: "monday", takenOf: primary.name },
      realDependencies,
    );
  });

  const JOBS = {
    "a MySQLBackup": (data: string) => (programs: Programs, dependencies: BackupJobDependencies) =>
      restorePhysicalBackup({ ...base, ...programs, path, data, snapshot: data }, dependencies),
    "spec.storage.dataSource": (data: string) => (programs: Programs, dependencies: BackupJobDependencies) =>
      adoptSnapshotVolume({ ...base, ...programs, data, snapshot: "monday", options: {} }, dependencies),
  };

  describe.each(Object.entries(JOBS))("of %s", (_, buildJob) => {
    test("is restored after a failure at every step", async () => {
      const data = provision();
      await expectRestored({ data }, ["checking", "mysqld 3"], buildJob(data), () => provision(data));
    });

    test("is refused, with the reason, on a volume that a killed Job has used", async () => {
      const data = provision();
      const target = resolveRestoreDestination({ data });
      renameSync(target.datadir, getPartialDatadir(target));
      for (let retry = 0; retry < 2; retry += 1)
        await expect(buildJob(data)({}, realDependencies)).rejects.toThrow(
          "has already modified this volume",
        );
      expect(existsSync(target.markerPath)).toBe(false);
    });
  });

  test("is staged alongside the active data after a failure at every step", async () => {
    const config = { ...base, path, data: newFolder(), beside: true, snapshot: provision() };
    await expectRestored(config, ["during copying", "checking", "mysqld 3"], (programs, dependencies) =>
      restorePhysicalBackup({ ...config, ...programs }, dependencies),
    );
  });
});

describe("loading single databases", () => {
  let service: LoopbackService;
  let login = "";

  beforeAll(async () => {
    service = await LoopbackService.open(async () => ({ host: primary.host, port: LOOPBACK_PORTS.mysql }));
    login = await declareRestoreAccount(cluster, service.port);
    await takePhysicalBackup(base, realDependencies);
  });
  afterAll(() => service?.close());

  /** Restores the newest backup. Every Job has a new scratch volume. */
  const buildConfig = (id: string): DatabaseRestoreConfig => ({
    ...base,
    path: base.clusterId,
    id,
    login,
    databases: ["shop"],
    data: newFolder(),
  });
  const stagingName = (id: string): string => buildStagingDatabaseName(id, "restored", "shop");
  const listStagedTables = (id: string) =>
    primary.sql(
      `SELECT table_name name FROM information_schema.tables WHERE CONCAT(table_schema, table_name) LIKE '%${id}%' ORDER BY 1`,
    );

  async function expectLoaded(id: string): Promise<void> {
    expect(await listStagedTables(id)).toEqual([{ name: `restore_${id}_ready` }, { name: "t" }]);
    expect(await primary.sql(`SELECT id FROM ${stagingName(id)}.t`)).toEqual(ROWS);
    expect(await primary.sql(`SELECT id FROM ${getRestoreRecordTable(id, "ready")}`)).toHaveLength(1);
  }

  test("leaves nothing after a failure at any step, and then completes", async () => {
    const id = "aaaaaaaa";
    const failed = await failEveryStep(
      (programs, dependencies) => stageRestoredDatabases({ ...buildConfig(id), ...programs }, dependencies),
      async () => {
        expect(await listStagedTables(id)).toEqual([]);
        expect(await primary.sql("SELECT id FROM shop.t")).toEqual(ROWS);
      },
    );
    expect(failed).toEqual(expect.arrayContaining(["mysqld 3", "during loading", "mysql 1", "mysqldump 1"]));
    await expectLoaded(id);
  });

  test("keeps nothing that a killed Job had loaded from an older backup", async () => {
    const id = "bbbbbbbb";
    await primary.sql(`CREATE DATABASE ${stagingName(id)}`);
    for (const table of ["t", "dropped_since"]) {
      await primary.sql(`CREATE TABLE ${stagingName(id)}.${table} (id INT PRIMARY KEY)`);
      await primary.sql(`INSERT INTO ${stagingName(id)}.${table} VALUES (9)`);
    }
    await primary.sql(
      `CREATE TABLE ${getRestoreRecordTable(id, "ready")} (id TINYINT PRIMARY KEY, text LONGTEXT)`,
    );
    await stageRestoredDatabases(buildConfig(id), realDependencies);
    await expectLoaded(id);
  });

  test("reports what was loaded when the Job is repeated after a newer backup", async () => {
    const id = "cccccccc";
    const { path, gtids } = await stageRestoredDatabases(buildConfig(id), realDependencies);
    await takePhysicalBackup(
      { ...base, path: buildBackupPath(base.clusterId, new Date(), "44444444") },
      realDependencies,
    );
    expect(await stageRestoredDatabases(buildConfig(id), realDependencies)).toMatchObject({ path, gtids });
    await expectLoaded(id);
  });
});
