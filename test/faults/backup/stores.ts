/** A backup store with fault injection, backed by a volume or a real S3 server. */
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupStoreConfig } from "../../../api/wire/backups";
import { openBackupStore } from "../../../workloads/store/open";
import type { BackupObjectStore } from "../../../workloads/store/store";
import { startS3Server } from "../../kit/stores/servers";
import { HARNESS_BRIDGE_IP } from "../../kit/faults/network";
import { StoreFaultProxy, type StoreFault } from "./storeProxy";
import { TmpfsVolume } from "./volume";

export const TEST_STORE_KINDS = { volume: true, s3: true } as const;
export type TestStoreKind = keyof typeof TEST_STORE_KINDS;

export interface TestStore {
  /** The configuration that Jobs use. */
  readonly config: BackupStoreConfig;
  /** Direct access to the store for the harness, unaffected by faults. */
  readonly directAccess: BackupObjectStore;
  /** Resolves when the fault is in effect, with a function that undoes it. */
  injectFault(fault: StoreFault): Promise<() => Promise<void>>;
  close(): Promise<void>;
}

const MEGABYTES = 3_000;
/** A full store still has space for the first few objects. */
const FREE_BYTES_WHEN_FULL = 300_000;

export const openTestStore = (kind: TestStoreKind, directory: string): Promise<TestStore> =>
  kind === "s3" ? openS3TestStore(directory) : openVolumeTestStore(directory);

async function openS3TestStore(directory: string): Promise<TestStore> {
  const home = join(directory, "s3");
  const volume = await TmpfsVolume.mount(home, MEGABYTES);
  const server = await startS3Server(home);
  const proxy = await StoreFaultProxy.open(server.port, HARNESS_BRIDGE_IP);
  const own = server.config();
  return {
    config: { ...own, endpoint: `http://${HARNESS_BRIDGE_IP}:${proxy.port}` } as BackupStoreConfig,
    directAccess: await openBackupStore(own),
    injectFault(fault) {
      proxy.setFault(fault);
      return Promise.resolve(() => Promise.resolve(proxy.setFault(undefined)));
    },
    async close() {
      proxy.close();
      await server.child.stop();
      await volume.close();
    },
  };
}

/** Jobs reach the volume through a symlink, which is removed to emulate the loss of the volume's server. */
async function openVolumeTestStore(directory: string): Promise<TestStore> {
  const volume = await TmpfsVolume.mount(join(directory, "volume"), MEGABYTES);
  const real = join(volume.path, "data");
  const path = join(directory, "store");
  mkdirSync(real);
  symlinkSync(real, path);
  const makeUnavailable = (): Promise<() => Promise<void>> => {
    rmSync(path);
    writeFileSync(path, "");
    return Promise.resolve(() => {
      symlinkSync(real, `${path}.back`);
      renameSync(`${path}.back`, path);
      return Promise.resolve();
    });
  };
  const injectFault: TestStore["injectFault"] = async (fault) => {
    if (fault === "full") {
      await volume.fill(FREE_BYTES_WHEN_FULL);
      return () => volume.restoreSize();
    }
    if (fault === "read-only") {
      await volume.remountReadOnly();
      return () => volume.remountWritable();
    }
    return makeUnavailable();
  };
  return {
    config: { kind: "directory", path },
    directAccess: await openBackupStore({ kind: "directory", path: real }),
    injectFault,
    close: () => volume.close(),
  };
}
