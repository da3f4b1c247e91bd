/** A backup store with fault injection, backed by a volume or a real S3 server. */
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { StoreConfig } from "../../api/wire/backups";
import { openStore } from "../../backup/store/open";
import type { Store } from "../../backup/store/store";
import { s3Server } from "../../testkit/stores/servers";
import { CLIENTS } from "../faults/network";
import { StoreProxy, type Trouble } from "./storeProxy";
import { Volume } from "./volume";

export const STORES = { volume: true, s3: true } as const;
export type StoreKind = keyof typeof STORES;

export interface TestStore {
  /** The configuration that Jobs use. */
  readonly config: StoreConfig;
  /** Direct access to the store for the harness, unaffected by faults. */
  readonly eyes: Store;
  /** Resolves when the fault is in effect, with a function that undoes it. */
  befall(trouble: Trouble): Promise<() => Promise<void>>;
  close(): Promise<void>;
}

const MEGABYTES = 3_000;
/** A full store still has space for the first few objects. */
const LEFT_BYTES = 300_000;

export const openTestStore = (kind: StoreKind, directory: string): Promise<TestStore> =>
  kind === "s3" ? objectStore(directory) : volumeStore(directory);

async function objectStore(directory: string): Promise<TestStore> {
  const home = join(directory, "s3");
  const volume = await Volume.mount(home, MEGABYTES);
  const server = await s3Server(home);
  const proxy = await StoreProxy.open(server.port, CLIENTS);
  const own = server.config();
  return {
    config: { ...own, endpoint: `http://${CLIENTS}:${proxy.port}` } as StoreConfig,
    eyes: await openStore(own),
    befall(trouble) {
      proxy.has(trouble);
      return Promise.resolve(() => Promise.resolve(proxy.has(undefined)));
    },
    async close() {
      proxy.close();
      await server.child.stop();
      await volume.close();
    },
  };
}

/** Jobs reach the volume through a symlink, which is removed to emulate the loss of the volume's server. */
async function volumeStore(directory: string): Promise<TestStore> {
  const volume = await Volume.mount(join(directory, "volume"), MEGABYTES);
  const real = join(volume.path, "data");
  const path = join(directory, "store");
  mkdirSync(real);
  symlinkSync(real, path);
  const away = (): Promise<() => Promise<void>> => {
    rmSync(path);
    writeFileSync(path, "");
    return Promise.resolve(() => {
      symlinkSync(real, `${path}.back`);
      renameSync(`${path}.back`, path);
      return Promise.resolve();
    });
  };
  const befall: TestStore["befall"] = async (trouble) => {
    if (trouble === "full") {
      await volume.fill(LEFT_BYTES);
      return () => volume.empty();
    }
    if (trouble === "read-only") {
      await volume.readOnly();
      return () => volume.writable();
    }
    return away();
  };
  return {
    config: { kind: "directory", path },
    eyes: await openStore({ kind: "directory", path: real }),
    befall,
    close: () => volume.close(),
  };
}
