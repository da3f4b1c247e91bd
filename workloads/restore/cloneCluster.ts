/**
 * Clones another cluster's data onto a volume of this cluster, either as bootstrap data or alongside the live
 * data. The clone is kept only if the other cluster has committed all of its transactions.
 */
import { rm, statfs } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { formatQuantity } from "../../api/kinds/quantity";
import { containsGtidSet, parseGtidSet, type GtidText } from "../../api/mysql/gtid";
import { compareSeries, getMysqlSeriesName } from "../../api/mysql/versions";
import type { RestoredAccounts } from "../../api/wire/backups";
import type { CloneJobConfig } from "../../api/wire/clone";
import { readPrimaryGtidSnapshot } from "../binlog/source";
import { cloneIntoDirectory } from "../dataDirectory/clone";
import { connectToCloneDonor } from "../dataDirectory/donor";
import { buildJobMysqldConfig, readMysqldBinaryVersion } from "../job/mysqld";
import {
  commitRestoredDatadir,
  readRestoreMarker,
  reopenRestoredDatadir,
  getPartialDatadir,
} from "../dataDirectory/restoreMarker";
import { decideAccountLocks } from "../../api/plan/copiedAccounts";
import { chooseApplication } from "../dataDirectory/restoredApplication";
import { inspectDataDirectory } from "../dataDirectory/inspectData";
import { markCorruptTablespaces } from "../dataDirectory/verify";
import type { JobProgressTracker } from "../job/progress";
import {
  assertVolumeEmpty,
  RESERVED_VOLUME_FRACTION,
  resolveRestoreDestination,
} from "../dataDirectory/target";
import { readReplicationCredentials } from "../job/credentials";
import type { BackupJobDependencies } from "../job/dependencies";
import { findOptionDifferences, reviewRestoredData } from "../dataDirectory/reviewData";
import { reportFindings } from "../job/differences";
import { assertMayCopyFiles } from "../job/plainFiles";

export interface ClusterCloneResult extends RestoredAccounts {
  readonly path: string;
  readonly gtids: GtidText;
  /** The accounts that can still log in, as user@host. */
  readonly accounts: readonly string[];
}

/** Fills the volume unless an earlier attempt has done so. A failure leaves no data behind. */
export async function cloneCluster(
  config: CloneJobConfig,
  dependencies: Pick<BackupJobDependencies, "progress" | "signal">,
): Promise<ClusterCloneResult> {
  const { data, beside = false, clusterId } = config;
  const path = `cluster ${clusterId}`;
  const target = resolveRestoreDestination(config);
  if (beside) await reopenRestoredDatadir(target);
  const done = await readRestoreMarker(target, dependencies.progress);
  if (done?.path === path)
    return {
      path,
      gtids: done.gtids,
      accounts: done.accounts ?? [],
      locks: done.locks,
      application: done.application,
    };
  if (!beside) await assertVolumeEmpty(data);
  const partial = getPartialDatadir(target);
  const scratch = `${partial}.scratch`;
  const clear = () => Promise.all([partial, scratch].map((one) => rm(one, { recursive: true, force: true })));
  await clear();
  try {
    const mysqld = buildJobMysqldConfig(config, dependencies.signal, dependencies.progress);
    const account = await readReplicationCredentials(config.account);
    const progress = await withFreeSpaceCheck(config, dependencies.progress);
    const version = await readMysqldBinaryVersion(mysqld);
    const donor = await connectToCloneDonor(config, account);
    progress.startPhase("copying");
    const input = { mysqld, config: { ...config, scratch }, account, donor, progress };
    try {
      assertSameSeries(donor.version, version);
      assertMayCopyFiles({ name: "the source cluster", isEncrypted: donor.isEncrypted }, config);
      reportFindings(findOptionDifferences(donor.dataOptions, config), config, dependencies.progress);
      await cloneIntoDirectory(partial, input);
    } finally {
      donor.close();
    }
    progress.startPhase("checking");
    const { gtids, accounts, grants } = await inspectDataDirectory(
      mysqld,
      partial,
      donor.dataOptions,
      (server) =>
        reviewRestoredData(server, { ...config, isClone: true }, donor.dataOptions, dependencies.progress),
    );
    // A marked replica is never the donor. A primary may be marked, and another site's marks cannot be read.
    if (config.source.serves === "primary")
      await markCorruptTablespaces({ mysqld, datadir: partial, options: donor.dataOptions });
    await assertCommitted(config, gtids, dependencies.signal);
    const restored = {
      ...decideAccountLocks(config, { accounts, isLatest: true }),
      application: chooseApplication(grants, config.sourceApplication),
    };
    await commitRestoredDatadir(target, {
      path,
      clusterId,
      gtids,
      ...restored,
      warnings: dependencies.progress.warnings,
    });
    return { path, gtids, ...restored };
  } finally {
    await clear();
  }
}

/** The controller does not know the version of a source in another Kubernetes cluster. */
export function assertSameSeries(donorVersion: string, ownVersion: string): void {
  const [donor, own] = [getMysqlSeriesName(donorVersion), getMysqlSeriesName(ownVersion)];
  if (donor === own) return;
  const remedy =
    compareSeries(donor, own) > 0
      ? `Upgrade this cluster to ${donor} first`
      : `Complete the source's upgrade to ${own} first, or restore one of its backups`;
  throw new Error(`the source runs MySQL ${donor}, which ${own} cannot clone. ${remedy}`);
}

/**
 * Fails the clone if the data will not fit. The donor reports its size only after the clone starts. Space is
 * reserved for a live server on the same volume.
 */
async function withFreeSpaceCheck(
  { data, beside }: CloneJobConfig,
  progress: JobProgressTracker,
): Promise<JobProgressTracker> {
  const { bavail, blocks, bsize } = await statfs(data);
  const freeBytes = bsize * (bavail - (beside === true ? RESERVED_VOLUME_FRACTION * blocks : 0));
  return {
    startPhase: (phase, totalBytes) => progress.startPhase(phase, totalBytes),
    addBytes: (bytes) => progress.addBytes(bytes),
    setBytes(bytes, totalBytes = 0) {
      if (totalBytes > freeBytes)
        throw new Error(
          `the donor has ${formatQuantity(totalBytes)} of data, but the volume has space for only ${formatQuantity(Math.max(0, freeBytes))}. Use a larger volume`,
        );
      progress.setBytes(bytes, totalBytes);
    },
  };
}

/** Allows time for a failover in the source cluster. */
const MAX_COMMIT_CHECKS = 15;

/**
 * A replica applies transactions before they are acknowledged, and a failover may discard them. @throws Error
 * if the clone contains such a transaction
 */
async function assertCommitted(config: CloneJobConfig, gtids: GtidText, signal: AbortSignal): Promise<void> {
  const { primary: source, account, tls } = config;
  if (source === undefined) return;
  for (let attempt = 1; ; attempt += 1) {
    try {
      if (
        containsGtidSet((await readPrimaryGtidSnapshot({ source, account, tls })).gtids, parseGtidSet(gtids))
      )
        return;
      throw new Error(
        `the clone of ${config.source.instance} contains transactions that its primary has not committed`,
      );
    } catch (error) {
      if (attempt === MAX_COMMIT_CHECKS) throw error;
    }
    await sleep(1_000, undefined, { signal });
  }
}
