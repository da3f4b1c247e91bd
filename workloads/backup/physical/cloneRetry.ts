/** Makes a Job's clone give way to repairs and failovers, and start again afterwards (docs/adr/0067). */
import { setTimeout as sleep } from "node:timers/promises";
import type { Connection, RowDataPacket } from "mysql2/promise";
import { MARK_JOB_CLONE_SQL, selectCloneSessionIds } from "../../../lib/cloneSessions";
import { watchLiveness, type CloneDonor } from "./donor";
import type { JobProgressTracker } from "./progress";

const MAX_ATTEMPTS = 5;
const POLL_MS = 2_000;
/** Longer than a member waits before it retries a busy donor. */
const PAUSE_MS = 12_000;

interface CloneRetryInput {
  readonly donor: CloneDonor;
  readonly progress: JobProgressTracker;
  readonly signal: AbortSignal;
}

/** Runs `clone` whenever the donor is free. `clone` must stop and clean up if `interrupted` rejects. */
export async function retryInterruptedClone(
  input: CloneRetryInput,
  clone: (interrupted: Promise<never>) => Promise<void>,
): Promise<void> {
  const { donor, progress, signal } = input;
  for (let attempt = 1; !(await tryClone(input, clone)); attempt += 1) {
    if (attempt === MAX_ATTEMPTS)
      throw new Error(
        `the clone was interrupted ${attempt} times by repairs or failovers. Try again when the cluster is healthy`,
      );
    progress.phase("copying");
    progress.part?.("(interrupted by a repair or a failover)");
    await Promise.race([donor.gone, sleep(PAUSE_MS, undefined, { signal })]);
  }
}

/** Returns false if the marker connection was lost. */
async function tryClone(
  input: CloneRetryInput,
  clone: (interrupted: Promise<never>) => Promise<void>,
): Promise<boolean> {
  const marker = await input.donor.connect();
  const { gone, close } = watchLiveness(marker);
  try {
    await Promise.race([gone, markWhenDonorIsFree(marker, input)]);
    await clone(gone);
    return true;
  } catch (error) {
    const isMarked = await Promise.race([gone, marker.query("DO 0")]).then(
      () => true,
      () => false,
    );
    if (isMarked) throw error;
    return false;
  } finally {
    close();
  }
}

async function markWhenDonorIsFree(marker: Connection, { progress, signal }: CloneRetryInput): Promise<void> {
  for (const since = performance.now(); ; await sleep(POLL_MS, undefined, { signal })) {
    const [processlist] = await marker.query<RowDataPacket[]>("SHOW PROCESSLIST");
    if (selectCloneSessionIds(processlist).length === 0) break;
    // The text changes every minute, so the Job does not count as stalled while it waits.
    const minutes = Math.floor((performance.now() - since) / 60_000);
    progress.part?.(`(waiting for another clone of this instance, ${minutes} min so far)`);
  }
  progress.phase("copying");
  // The marker of a Job whose node is lost must not stay for hours.
  await marker.query("SET SESSION wait_timeout=300");
  await marker.query(MARK_JOB_CLONE_SQL);
}
