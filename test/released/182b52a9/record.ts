/**
 * Wrote the fixtures in this folder. It has to run against the release's own code: copy it to the same path
 * in a checkout of 182b52a9, and run it there with `node --import tsx`.
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { constants, zstdCompressSync } from "node:zlib";
import { containsGtid, parseGtidSet } from "../../../api/mysql/gtid";
import { backupPath } from "../../../api/wire/backups";
import { POD_ENV } from "../../../api/wire/paths";
import { Service } from "../../../testkit/applications/service";
import { Archive } from "../../../testkit/process/archiveJob";
import { backupConfig, startJob } from "../../../testkit/process/backupJob";
import { ACCOUNTS, Cluster, PORTS, type Instance } from "../../../testkit/process/cluster";
import { installMysqlPackage } from "../../../testkit/process/mysqlPackage";
import { PATIENT } from "../../../testkit/process/options";
import { waitUntil } from "../../../testkit/waits";
import { clientPrograms } from "../../dumps/clients";
import { IDS, LIMIT_MS, TwoSites } from "../../process/twoSites";
import { prepareTable } from "../../process/writers";

function save(file: string, content: Buffer): void {
  const params = { [constants.ZSTD_c_compressionLevel]: 15, [constants.ZSTD_c_windowLog]: 26 };
  writeFileSync(join(__dirname, `${file}.zst`), zstdCompressSync(content, { params }));
}

const saveFolder = (name: string, folder: string): void =>
  save(`${name}.tar`, execFileSync("tar", ["c", "-C", folder, "."], { maxBuffer: 1 << 30 }));

async function insert(primary: Instance, ...notes: string[]): Promise<void> {
  const connection = await primary.connect();
  await connection.query("CREATE TABLE IF NOT EXISTS entry (id SERIAL PRIMARY KEY, note TEXT)");
  for (const note of notes) await connection.query("INSERT INTO entry (note) VALUES (?)", [note]);
  await connection.end();
}

async function saveVolume(name: string, cluster: Cluster): Promise<void> {
  const [member] = cluster.instances;
  await cluster.putIntent({ stopped: true });
  await member.terminate();
  saveFolder(name, join(member.directory, "data"));
}

/** A copy of the files of a suspended mysqld stands in for the storage system's snapshot. */
async function takeSnapshot(source: Instance, target: string): Promise<void> {
  const pid = await source.mysqldPid();
  process.kill(pid, "SIGSTOP");
  execFileSync("cp", ["-a", join(source.directory, "data"), target]);
  process.kill(pid, "SIGCONT");
  saveFolder("snapshot", target);
}

async function recordStore(cluster: Cluster, primary: Instance): Promise<void> {
  const { directory } = cluster;
  const store = { kind: "directory", path: join(directory, "store") } as const;
  const backUp = async (command: string, uid: string, options: object): Promise<void> => {
    const config = { ...backupConfig(cluster, primary, { store, uid }), ...options };
    const source = { ...config.source, serves: "primary" };
    const { code, result } = await startJob(directory, command, { ...config, source }).ended;
    if (code !== 0) throw new Error(`${command} failed: ${JSON.stringify(result)}`);
  };
  const service = await Service.open(async () => ({ host: primary.host, port: PORTS.mysql }));
  const archive = Archive.start({
    directory: join(directory, "archive"),
    home: directory,
    port: service.port,
    clusterId: IDS.a,
    password: ACCOUNTS.system.password,
    tls: join(directory, "agent-tls"),
  });
  try {
    await archive.says("that it has started", ({ problem }) => problem === undefined);
    await backUp("backup", "11111111", {});
    await backUp("dump", "22222222", {
      path: backupPath(IDS.a, new Date(), "22222222", "dump"),
      clients: await clientPrograms(),
    });
    await insert(primary, "before the snapshot");
    const scratch = join(directory, "snapshot");
    await takeSnapshot(primary, scratch);
    await backUp("snapshot", "33333333", {
      path: backupPath(IDS.a, new Date(), "33333333", "snapshot"),
      snapshot: "monday",
      takenOf: primary.name,
      scratch,
    });
    await insert(primary, "only in the archive");
    const [{ gtids }] = await primary.sql("SELECT @@gtid_executed gtids");
    const isArchived = () =>
      containsGtid(parseGtidSet(archive.reached?.gtids ?? ""), parseGtidSet(String(gtids)));
    await waitUntil("the last row is archived", isArchived, LIMIT_MS);
  } finally {
    await archive.stop();
    service.close();
  }
  saveFolder("store", store.path);
}

async function recordSites(): Promise<void> {
  const sites = new TwoSites(182);
  try {
    await sites.start({ a: 1, b: 1 });
    const [source, replica] = [await sites.leader("a"), await sites.leader("b")];
    await insert(source, "first", "été 東京 😀");
    const hasRows = async () => (await replica.sql("SELECT * FROM app.entry")).length === 2;
    await waitUntil("the replica cluster has both rows", hasRows, LIMIT_MS);
    await saveVolume("volume-replica", sites.clusters.b);
    await recordStore(sites.clusters.a, source);
  } finally {
    await sites.close();
  }
}

async function recordGroup(): Promise<void> {
  const env = { ...PATIENT.env, [POD_ENV.topology]: "group" };
  // Group Replication accepts only an address that an interface has, here 127.0.0.1.
  const cluster = await Cluster.start({
    ...PATIENT,
    env,
    members: 1,
    net: 0,
    config: { admin_port: "33062" },
  });
  try {
    const primary = await cluster.settled({ limitMs: LIMIT_MS });
    await cluster.putIntent({ initialised: true });
    await prepareTable(cluster);
    await insert(primary, "first", "été 東京 😀");
    await saveVolume("volume-group", cluster);
  } finally {
    await cluster.close();
  }
}

async function main(): Promise<void> {
  await installMysqlPackage();
  const items = Object.entries(ACCOUNTS).map(([account, keys]) => ({
    kind: "Secret",
    metadata: { name: `shop-${account}` },
    data: Object.fromEntries(Object.entries(keys).map(([key, value]) => [key, btoa(value)])),
  }));
  save("objects.json", Buffer.from(JSON.stringify({ items })));
  await recordSites();
  await recordGroup();
}

void main();
