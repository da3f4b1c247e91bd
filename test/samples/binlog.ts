/** Builds binary logs byte by byte, for cases that a real server cannot produce on demand. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseGtidSet } from "../../api/mysql/gtid";

export interface SampleBinlogSpec {
  readonly previousGtids?: string;
  readonly gtids: readonly string[];
  /** The size in bytes of the event that follows each GTID event. */
  readonly payloadBytes?: number;
}

function event(type: number, body: Buffer): Buffer {
  const header = Buffer.alloc(19);
  header.writeUInt8(type, 4);
  header.writeUInt32LE(19 + body.length + 4, 9);
  return Buffer.concat([header, body, Buffer.alloc(4)]);
}
export const encodeUuidBytes = (uuid: string): Buffer => Buffer.from(uuid.replaceAll("-", ""), "hex");
const u64 = (value: number): Buffer => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes;
};
function previousEvent(text: string): Buffer {
  const set = [...parseGtidSet(text)];
  const sources = set.map(([uuid, list]) =>
    Buffer.concat([
      encodeUuidBytes(uuid),
      u64(list.length),
      ...list.flatMap(([a, b]) => [u64(a), u64(b + 1)]),
    ]),
  );
  return event(35, Buffer.concat([u64(set.length), ...sources]));
}
export function buildSampleGtidEvent(gtid: string): Buffer {
  const [uuid = "", number = ""] = gtid.split(":");
  return event(
    33,
    Buffer.concat([Buffer.from([0]), encodeUuidBytes(uuid), u64(Number(number)), Buffer.alloc(20)]),
  );
}
export function buildSampleBinlog({
  previousGtids = "",
  gtids,
  payloadBytes = 50,
}: SampleBinlogSpec): Buffer {
  const description = Buffer.alloc(99);
  description.writeUInt8(1, 98); // CRC32.
  const transactions = gtids.flatMap((gtid) => [
    buildSampleGtidEvent(gtid),
    event(16, Buffer.alloc(payloadBytes)),
  ]);
  return Buffer.concat([
    Buffer.from("fe62696e", "hex"),
    event(15, description),
    previousEvent(previousGtids),
    ...transactions,
  ]);
}

/** Writes the log files and their index, and returns the index's path. */
export async function writeSampleBinlogs(
  directory: string,
  files: readonly (SampleBinlogSpec | Buffer)[],
  kind: "binlog" | "relay" = "binlog",
): Promise<string> {
  const names = files.map((_, at) => `${kind}.${String(at + 1).padStart(6, "0")}`);
  for (const [at, file] of files.entries())
    await writeFile(join(directory, names[at] ?? ""), Buffer.isBuffer(file) ? file : buildSampleBinlog(file));
  const index = join(directory, `${kind}.index`);
  await writeFile(index, names.map((name) => `./${name}\n`).join(""));
  return index;
}
