/**
 * Uploads a stream to a store, as a backup pod does: `node put.js CONFIG KEY BYTES`, where CONFIG is the
 * store's configuration as JSON. Prints `sending` once several parts are in flight, and finally the peak
 * memory in MB.
 */
import { readFileSync } from "node:fs";
import { Readable } from "node:stream";
import type { StoreConfig } from "../../api/wire/backups";
import { openStore } from "../../backup/store/open";

const CHUNK = 64 * 1024;
const SEVERAL_PARTS = 64 * 1024 * 1024;

function* bytes(size: number): Generator<Buffer> {
  for (let at = 0; at < size; at += CHUNK) {
    if (at === SEVERAL_PARTS) console.log("sending");
    yield Buffer.alloc(Math.min(CHUNK, size - at), at / CHUNK);
  }
}

async function main([config = "", key = "", size = ""]: readonly string[]): Promise<void> {
  const store = await openStore(JSON.parse(config) as StoreConfig);
  await store.put(key, Readable.from(bytes(Number(size))));
  const peak = /VmHWM:\s+(\d+) kB/.exec(readFileSync("/proc/self/status", "utf8"))?.[1];
  console.log(`peak ${Math.round(Number(peak) / 1024)}`);
}

void main(process.argv.slice(2));
