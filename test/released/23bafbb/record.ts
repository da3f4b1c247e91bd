/**
 * Wrote the fixtures in this folder. It has to run against the release's own code: copy it to the same path in a
 * checkout of 23bafbb, and run it there with `node --import tsx`.
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { constants, zstdCompressSync } from "node:zlib";
import { ACCOUNTS, Cluster, connectApp } from "../../process/cluster";
import { PATIENT } from "../../process/common";
import { prepareTable } from "../../process/writers";

function save(file: string, content: Buffer): void {
  const params = { [constants.ZSTD_c_compressionLevel]: 15, [constants.ZSTD_c_windowLog]: 26 };
  writeFileSync(join(__dirname, `${file}.zst`), zstdCompressSync(content, { params }));
}

async function record(cluster: Cluster): Promise<void> {
  const primary = await cluster.settled({ limitMs: 280_000 });
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster);
  const connection = await connectApp(primary.host, 10_000);
  await connection.query("CREATE TABLE entry (id SERIAL PRIMARY KEY, note TEXT)");
  await connection.query("INSERT INTO entry (note) VALUES ('first'), ('été 東京 😀')");
  await connection.end();
  await cluster.putIntent({ stopped: true });
  await primary.terminate();
  save(
    "volume.tar",
    execFileSync("tar", ["c", "-C", join(primary.directory, "data"), "."], { maxBuffer: 1 << 30 }),
  );
}

async function main(): Promise<void> {
  const items = Object.entries(ACCOUNTS).map(([account, keys]) => ({
    kind: "Secret",
    metadata: { name: `shop-${account}` },
    data: Object.fromEntries(Object.entries(keys).map(([key, value]) => [key, btoa(value)])),
  }));
  save("objects.json", Buffer.from(JSON.stringify({ items })));
  const cluster = await Cluster.start({ net: 186, members: 1, ...PATIENT });
  await record(cluster).finally(() => cluster.close());
}

void main();
