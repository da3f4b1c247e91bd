/**
 * Uploads a stream to a store, as a backup pod does: `node put.js CONFIG KEY BYTES`, where CONFIG is the
 * store's configuration as JSON. Prints `sending` once several parts are in flight, and finally the peak
 * memory in MB.
 */
import { readFileSync } from "node:fs";
import { Readable } from "node:stream";
import type { BackupStoreConfig } from "../../../api/wire/backups";
import { openBackupStore } from "../../../workloads/store/open";

const CHUNK_BYTES = 64 * 1024;
const SEVERAL_PARTS_BYTES = 64 * 1024 * 1024;

function* generateChunks(size: number): Generator<Buffer> {
  for (let at = 0; at < size; at += CHUNK_BYTES) {
    if (at === SEVERAL_PARTS_BYTES) console.log("sending");
    yield Buffer.alloc(Math.min(CHUNK_BYTES, size - at), at / CHUNK_BYTES);
  }
}

async function main([config = "", key = "", size = ""]: readonly string[]): Promise<void> {
  const store = await openBackupStore(JSON.parse(config) as BackupStoreConfig);
  await store.put(key, Readable.from(generateChunks(Number(size))));
  const peak = /VmHWM:\s+(\d+) kB/.exec(readFileSync("/proc/self/status", "utf8"))?.[1];
  console.log(`peak ${Math.round(Number(peak) / 1024)}`);
}

void main(process.argv.slice(2));
