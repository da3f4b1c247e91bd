/**
 * Clones another cluster's data onto a volume of this cluster, either as bootstrap data or alongside the live
 * data. The clone is kept only if the other cluster has committed all of its transactions.
 */
import { rm, statfs } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { formatQuantity } from "../../api/kinds/quantity";
import { containsGtid, parseGtidSet, type GtidText } from "../../api/mysql/gtid";
import type { CloneConfig } from "../../api/wire/clone";
import { readCommitted } from "../binlogs/source";
import type { Surroundings } from "./backup";
import { cloneInto } from "./clone";
import { connectDonor, readAccount } from "./donor";
import { programOf } from "./mysqld";
import { conclude, noteOn, partialOf } from "./note";
import { openData } from "./opened";
import type { Progress } from "./progress";
import { assertEmpty, emptyBeside, SPARE, targetOf } from "./target";

export interface Cloned {
  readonly path: string;
  readonly gtids: GtidText;
  /** The user accounts, as user@host. */
  readonly accounts: readonly string[];
}

/** Fills the volume unless an earlier attempt has done so. A failure leaves no data behind. */
export async function cloneCluster(
  config: CloneConfig,
  around: Pick<Surroundings, "progress" | "signal">,
): Promise<Cloned> {
  const { data, beside = false, clusterId } = config;
  const path = `cluster ${clusterId}`;
  const target = targetOf(config);
  if (beside) await emptyBeside(target);
  const done = await noteOn(target);
  if (done?.path === path) return { path, gtids: done.gtids, accounts: done.accounts ?? [] };
  if (!beside) await assertEmpty(data);
  const partial = partialOf(target);
  const scratch = `${partial}.scratch`;
  const clear = () => Promise.all([partial, scratch].map((one) => rm(one, { recursive: true, force: true })));
  await clear();
  try {
    const program = programOf(config, around.signal);
    const account = await readAccount(config.account);
    const progress = await withinRoom(config, around.progress);
    const donor = await connectDonor(config, account);
    progress.phase("copying");
    const input = { program, config: { ...config, scratch }, account, donor, progress };
    await cloneInto(partial, input).finally(() => donor.close());
    progress.phase("checking");
    const { gtids, accounts } = await openData(program, partial, donor.options);
    await assertCommitted(config, gtids, around.signal);
    await conclude(target, { path, clusterId, gtids, accounts });
    return { path, gtids, accounts };
  } finally {
    await clear();
  }
}

/**
 * Fails the clone if the data will not fit. The donor reports its size only after the clone starts. Space is
 * reserved for a live server on the same volume.
 */
async function withinRoom({ data, beside }: CloneConfig, progress: Progress): Promise<Progress> {
  const { bavail, blocks, bsize } = await statfs(data);
  const room = bsize * (bavail - (beside === true ? SPARE * blocks : 0));
  return {
    phase: (phase, totalBytes) => progress.phase(phase, totalBytes),
    add: (bytes) => progress.add(bytes),
    at(bytes, totalBytes = 0) {
      if (totalBytes > room)
        throw new Error(
          `the donor has ${formatQuantity(totalBytes)} of data, but the volume has space for only ${formatQuantity(Math.max(0, room))}. Use a larger volume`,
        );
      progress.at(bytes, totalBytes);
    },
  };
}

/** Allows time for a failover in the source cluster. */
const LOOKS = 15;

/**
 * A replica applies transactions before they are acknowledged, and a failover may discard them. @throws Error
 * if the clone contains such a transaction
 */
async function assertCommitted(config: CloneConfig, gtids: GtidText, signal: AbortSignal): Promise<void> {
  const { primary: source, account, tls } = config;
  if (source === undefined) return;
  for (let look = 1; ; look += 1) {
    try {
      if (containsGtid((await readCommitted({ source, account, tls })).gtids, parseGtidSet(gtids))) return;
      throw new Error(
        `the clone of ${config.source.instance} contains transactions that its primary has not committed`,
      );
    } catch (error) {
      if (look === LOOKS) throw error;
    }
    await sleep(1_000, undefined, { signal });
  }
}
