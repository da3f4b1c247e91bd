/**
 * The data of another cluster on a volume of this one, by remote CLONE: as its first data, or beside those in
 * use. Only what that cluster has committed stays.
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
  /** Of people, as user@host. */
  readonly accounts: readonly string[];
}

/** Fills the volume, or finds it filled. @throws Error with the reason; nothing is left then */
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

/** The donor tells its size when the copy has begun. A neighbour in use writes on meanwhile. */
async function withinRoom({ data, beside }: CloneConfig, progress: Progress): Promise<Progress> {
  const { bavail, blocks, bsize } = await statfs(data);
  const room = bsize * (bavail - (beside === true ? SPARE * blocks : 0));
  return {
    phase: (phase, totalBytes) => progress.phase(phase, totalBytes),
    add: (bytes) => progress.add(bytes),
    at(bytes, totalBytes = 0) {
      if (totalBytes > room)
        throw new Error(
          `it has ${formatQuantity(totalBytes)}, and the volume room for ${formatQuantity(Math.max(0, room))}. Use a larger one`,
        );
      progress.at(bytes, totalBytes);
    },
  };
}

/** A failover there takes a moment. */
const LOOKS = 15;

/** A replica executes commits before they are acknowledged, and a failover may take one back. @throws Error then */
async function assertCommitted(config: CloneConfig, gtids: GtidText, signal: AbortSignal): Promise<void> {
  const { primary: source, account, tls } = config;
  if (source === undefined) return;
  for (let look = 1; ; look += 1) {
    try {
      if (containsGtid((await readCommitted({ source, account, tls })).gtids, parseGtidSet(gtids))) return;
      throw new Error(`${config.source.instance} had transactions that its primary has not committed`);
    } catch (error) {
      if (look === LOOKS) throw error;
    }
    await sleep(1_000, undefined, { signal });
  }
}
