/**
 * A publish target backed by a directory, for agents outside Kubernetes (process tests). It contains
 * `primary.json`, `replicas.json`, `role-<instance>.json` and `events.jsonl`. Several agents share the
 * directory, and a lock file makes the conditional write atomic.
 */
import { appendFile, mkdir, open, readFile, rm, stat } from "node:fs/promises";
import * as path from "node:path";
import { replaceFile } from "../../api/wire/replaceFile";
import type { PublishRequest } from "../../api/wire/publish";
import { sleep } from "../sleep";
import type { PublishTarget } from "./target";
import type { Service, SlicePort, StoredSlice } from "./conditionalWrite";

export interface SliceFile extends PublishRequest {
  readonly version: number;
}

/** A writer that is killed leaves its lock behind; no writer holds it for longer than this. */
const LOCK_STALE_MS = 1_000;

/** Creates `directory` if it is missing. */
export async function createFileTarget(directory: string, instance: string): Promise<PublishTarget> {
  await mkdir(directory, { recursive: true });
  return {
    syncMs: 0,
    lateMs: 1_500, // As on Kubernetes, clients see a change late.
    slices: fileSlices(directory),
    secondAddress: () => Promise.resolve(undefined),
    drainGraceMs: () => Promise.resolve(0),
    setRole: (role) => replace(path.join(directory, `role-${instance}.json`), { instance, role }),
    async recordEvent(note) {
      const line = JSON.stringify({ at: new Date().toISOString(), instance, ...note });
      await appendFile(path.join(directory, "events.jsonl"), `${line}\n`);
    },
    close: () => undefined,
  };
}

/** Returns undefined if the slice does not exist. */
export async function readSliceFile(directory: string, service: Service): Promise<SliceFile | undefined> {
  const text = await readFile(path.join(directory, `${service}.json`), "utf8").catch(() => undefined);
  return text === undefined ? undefined : (JSON.parse(text) as SliceFile);
}

function fileSlices(directory: string): SlicePort {
  return {
    async read(service) {
      const slice = await readSliceFile(directory, service);
      return slice && stored(slice);
    },
    async write(request, version) {
      return locked(path.join(directory, `${request.service}.lock`), async () => {
        const current = await readSliceFile(directory, request.service);
        if (current?.version.toString() !== version) return "conflict";
        const next: SliceFile = { ...request, version: (current?.version ?? 0) + 1 };
        await replace(path.join(directory, `${request.service}.json`), next);
        return stored(next);
      });
    },
  };
}

function stored({ term, clusterId, version, endpoints }: SliceFile): StoredSlice {
  return { term, clusterId, version: String(version), ips: endpoints.map(({ ip }) => ip) };
}

const replace = (file: string, content: object): Promise<void> =>
  replaceFile(file, JSON.stringify(content), {
    synced: "nothing",
    mode: 0o644,
    temporary: `${file}.${process.pid}.tmp`, // Members share the folder.
  });

async function locked<T>(file: string, work: () => Promise<T>): Promise<T> {
  const endsAt = performance.now() + 3 * LOCK_STALE_MS;
  while (!(await take(file))) {
    if (performance.now() > endsAt) throw new Error(`timed out waiting for the lock file ${file}`);
    await sleep(5);
  }
  try {
    return await work();
  } finally {
    await rm(file, { force: true });
  }
}

async function take(file: string): Promise<boolean> {
  try {
    await (await open(file, "wx")).close();
    return true;
  } catch {
    const age = Date.now() - (await stat(file).catch(() => ({ mtimeMs: Date.now() }))).mtimeMs;
    if (age > LOCK_STALE_MS) await rm(file, { force: true });
    return false;
  }
}
