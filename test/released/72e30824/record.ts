/**
 * Wrote the fixtures in this folder. It has to run against the release's own code: copy it to the same path
 * in a checkout of 72e30824, and run it there with Node.js 24 and `--import tsx`.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { constants, zstdCompressSync } from "node:zlib";
import { ACCOUNT_OWNER_ATTRIBUTE, SEALED_LOGIN_ATTRIBUTE } from "../../../agent/users/mysqlAccounts";
import { containsGtidSet, parseGtidSet } from "../../../api/mysql/gtid";
import { deriveLoginKey } from "../../../api/mysql/linkAccount";
import { hashMysqlPassword } from "../../../api/mysql/passwordHash";
import { sealLogin, type SharedLogin } from "../../../capabilities/accounts/users/sealedLogin";
import { ArchiverProcess } from "../../kit/process/archiveJob";
import { prepareBackupJobConfig, startBackupJobProcess } from "../../kit/process/backupJob";
import { LOOPBACK_PORTS, LoopbackCluster, TEST_MYSQL_ACCOUNTS } from "../../kit/process/cluster";
import { installMysqlPackage } from "../../kit/process/mysqlPackage";
import { RELAXED_FAILOVER_TIMING } from "../../kit/process/options";
import { waitUntil } from "../../kit/waits";
import { queryExecutedGtidText } from "../../process/checksums";

const LIMIT_MS = 300_000;

const saveJson = (name: string, value: object): void =>
  writeFileSync(join(__dirname, `${name}.json`), `${JSON.stringify(value, null, 2)}\n`);

function saveFolder(name: string, folder: string): void {
  const content = execFileSync("tar", ["c", "-C", folder, "."], { maxBuffer: 1 << 30 });
  const params = { [constants.ZSTD_c_compressionLevel]: 15, [constants.ZSTD_c_windowLog]: 26 };
  writeFileSync(join(__dirname, `${name}.tar.zst`), zstdCompressSync(content, { params }));
}

function recordSealedLogins(): void {
  const replicationPassword = "replication-pw";
  const loginKey = deriveLoginKey(replicationPassword) ?? "";
  const changedAt = "2026-12-30T02:30:00Z";
  const hashAll = (...passwords: string[]): string[] => passwords.map(hashMysqlPassword);
  const logins: Record<string, SharedLogin> = {
    settled: { password: "only-pw", record: { hashes: hashAll("only-pw"), changedAt }, isTrusted: true },
    rotating: {
      password: "current-pw",
      next: "next-pw",
      record: { hashes: hashAll("current-pw", "next-pw"), changedAt, next: true },
      isTrusted: true,
    },
    rotated: {
      password: "new-pw",
      record: { hashes: hashAll("new-pw", "old-pw"), changedAt, until: "2026-12-31T02:30:00Z" },
      isTrusted: false,
    },
  };
  const accounts = Object.entries(logins).map(([name, login]) => {
    const owner = `retail/${name}`;
    const sealed = sealLogin(loginKey, { owner, name }, login);
    return {
      name,
      attributes: { [ACCOUNT_OWNER_ATTRIBUTE]: owner, [SEALED_LOGIN_ATTRIBUTE]: sealed },
      login,
    };
  });
  saveJson("sealedLogins", { replicationPassword, loginKey, accounts });
}

/** The volume is rolled back between the two backups, so the differential backup belongs to timeline 2. */
async function recordStore(cluster: LoopbackCluster): Promise<void> {
  const primary = await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  await cluster.putIntent({ initialised: true });
  const { directory, intent } = cluster;
  const store = { kind: "directory", path: join(directory, "store") } as const;
  const [volume, copy] = [join(primary.directory, "data"), join(directory, "volume-copy")];

  const insert = (note: string) => primary.sql(`INSERT INTO shop.entry (note) VALUES ('${note}')`);
  const readExecuted = async () => parseGtidSet(await queryExecutedGtidText(primary));
  const backUp = async (uid: string, base?: string): Promise<string> => {
    const config = prepareBackupJobConfig(cluster, primary, { store, uid, base });
    const { result } = await startBackupJobProcess(directory, "backup", config).ended;
    assert("path" in result && result.base === base, JSON.stringify(result));
    return result.path;
  };
  const archiveAll = async () => {
    const startedAt = new Date().toISOString();
    const archiver = ArchiverProcess.start({
      directory: join(directory, "archive"),
      home: directory,
      port: LOOPBACK_PORTS.mysql,
      source: { host: primary.host, port: LOOPBACK_PORTS.mysql },
      clusterId: intent.clusterId,
      password: TEST_MYSQL_ACCOUNTS.system.password,
      tls: join(directory, "agent-tls"),
    });
    try {
      const state = await archiver.waitForState("that it works", ({ problem }) => problem === undefined);
      await waitUntil("everything is archived", () => (archiver.reached?.at ?? "") > startedAt, LIMIT_MS);
      return state;
    } finally {
      await archiver.stop();
    }
  };
  const whileStopped = async (work: () => void): Promise<void> => {
    await primary.terminate();
    work();
    await primary.start();
    await cluster.waitForPrimary({ limitMs: LIMIT_MS });
  };

  await primary.sql("CREATE DATABASE shop");
  await primary.sql("CREATE TABLE shop.entry (id SERIAL PRIMARY KEY, note TEXT)");
  await insert("first");
  await insert("été 東京 😀");
  const full = await backUp("11111111");
  await archiveAll();
  await whileStopped(() => cpSync(volume, copy, { recursive: true }));
  await insert("abandoned");
  const beforeRollback = new Date(Date.now() + 1).toISOString();
  await archiveAll();
  const abandoned = await readExecuted();

  await whileStopped(() => {
    rmSync(volume, { recursive: true });
    renameSync(copy, volume);
  });
  await insert("after the rollback");
  // Each of these statements uses a GTID and changes nothing.
  for (let n = 0; n < 20; n += 1) await primary.sql("CREATE DATABASE IF NOT EXISTS shop");
  assert(containsGtidSet(await readExecuted(), abandoned), "both timelines must use the same GTIDs");
  assert.deepEqual((await archiveAll()).gap?.fork, { timeline: 2, cause: "diverged" });
  const differential = await backUp("22222222", full);
  await insert("only in the archive");
  assert.equal((await archiveAll()).gap, undefined);

  saveFolder("store", store.path);
  saveJson("store", { clusterId: intent.clusterId, full, differential, beforeRollback });
}

async function main(): Promise<void> {
  recordSealedLogins();
  await installMysqlPackage();
  const cluster = await LoopbackCluster.start({ ...RELAXED_FAILOVER_TIMING, net: 184, members: 1 });
  try {
    await recordStore(cluster);
  } finally {
    await cluster.close();
  }
}

void main();
