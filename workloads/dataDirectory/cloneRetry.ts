/** Makes a Job's clone give way to repairs and failovers, and start again afterwards (docs/adr/0067). */
import { setTimeout as sleep } from "node:timers/promises";
import type { Connection, RowDataPacket } from "mysql2/promise";
import { isDonorBusyError, MARK_JOB_CLONE_SQL, selectCloneSessionIds } from "../../utils/cloneSessions";
import { watchLiveness, type CloneDonor } from "./donor";
import type { JobProgressTracker } from "../job/progress";

const MAX_INTERRUPTIONS = 5;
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
  let interruptions = 0;
  for (;;) {
    const outcome = await tryClone(input, clone);
    if (outcome === "cloned") return;
    if (outcome === "interrupted") interruptions += 1;
    if (interruptions === MAX_INTERRUPTIONS)
      throw new Error(
        `the clone was interrupted ${interruptions} times by repairs or failovers. Try again when the cluster is healthy`,
      );
    progress.startPhase("copying");
    progress.describeStep?.(
      outcome === "busy"
        ? "(waiting for another clone of this instance)"
        : "(interrupted by a repair or a failover)",
    );
    await Promise.race([donor.whenUnavailable, sleep(PAUSE_MS, undefined, { signal })]);
  }
}

/**
 * The clone was interrupted if the marker connection is lost. A donor that seemed free can still be busy: another
 * clone may begin while the Job starts its mysqld, and the process list hides those of other accounts.
 */
async function tryClone(
  input: CloneRetryInput,
  clone: (interrupted: Promise<never>) => Promise<void>,
): Promise<"cloned" | "busy" | "interrupted"> {
  const marker = await input.donor.connect();
  const { whenUnavailable, close } = watchLiveness(marker);
  try {
    await Promise.race([whenUnavailable, markWhenDonorIsFree(marker, input)]);
    await clone(whenUnavailable);
    return "cloned";
  } catch (error) {
    if (isDonorBusyError(error)) return "busy";
    const isMarked = await Promise.race([whenUnavailable, marker.query("DO 0")]).then(
      () => true,
      () => false,
    );
    if (isMarked) throw error;
    return "interrupted";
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
    progress.describeStep?.(`(waiting for another clone of this instance, ${minutes} min so far)`);
  }
  progress.startPhase("copying");
  // The marker of a Job whose node is lost must not stay for hours.
  await marker.query("SET SESSION wait_timeout=300");
  await marker.query(MARK_JOB_CLONE_SQL);
}
