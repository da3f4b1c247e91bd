/**
 * Waits until a replica could take over from the primary without blocking writes for long.
 *
 * Reported lag is not enough, because a replica that has just begun a long transaction shows almost none.
 * The primary therefore notes what it has executed, and measures how long a replica takes to execute the
 * same.
 */
import { containsGtidSet, parseGtidSet, type GtidText } from "../../../api/mysql/gtid";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { stripGtidWhitespace } from "../../mysqld/server";
import type { SqlBatchRunner } from "../../member/control";
import { sleep } from "../../runtime/sleep";

/** Replicas without a backlog report the last commit after a few of these polls. */
const FIRST_POLL_MS = 100;
const BACKLOG_POLL_MS = 500;
const PREFERRED_WAIT_MS = 600;
/** A replica without a backlog reports a commit within this time. */
const REPORT_DELAY_MS = 1_000;
const QUERY_TIMEOUT_MS = 2_000;

/** A voter that has data. */
export interface SuccessorCandidate {
  readonly instance: string;
  readonly lagMs: number;
  /** It is responding, receiving and applying, and is not shutting down. */
  readonly canCatchUp: boolean;
}

export interface ExecutedGtidsReader {
  /** Returns this member's set, including its latest commit. @throws if mysqld does not respond */
  readLocal(): Promise<GtidText>;
  /** Returns another member's set, which may be slightly out of date. @throws if it does not respond */
  readPeer(instance: string): Promise<GtidText>;
}

export function createExecutedGtidsReader(
  mysqld: SqlBatchRunner,
  fetchStatus: (instance: string) => Promise<Pick<MemberStatus, "executed">>,
): ExecutedGtidsReader {
  return {
    async readLocal() {
      const [rows] = await mysqld.runBatch(["SELECT @@global.gtid_executed executed"], QUERY_TIMEOUT_MS);
      return stripGtidWhitespace(rows?.[0]?.["executed"]);
    },
    readPeer: async (instance) => (await fetchStatus(instance)).executed ?? "",
  };
}

/** Checks that a replica has no backlog. @throws if it or the local mysqld does not respond */
export async function hasAppliedCommits(
  instance: string,
  gtidsReader: ExecutedGtidsReader,
  now: () => number,
): Promise<boolean> {
  const gtids = parseGtidSet(await gtidsReader.readLocal());
  for (const until = now() + REPORT_DELAY_MS; now() < until; await sleep(FIRST_POLL_MS))
    if (containsGtidSet(parseGtidSet(await gtidsReader.readPeer(instance)), gtids)) return true;
  return false;
}

export interface SuccessorWaitDependencies {
  readonly listCandidates: () => readonly SuccessorCandidate[];
  readonly gtidsReader: ExecutedGtidsReader;
  /**
   * The replica to choose if several have caught up. It is given longer than the others to report that,
   * because its readers have already left.
   */
  readonly preferredInstance?: string;
  /** A replica that needs longer than this to execute the primary's transactions has not caught up. */
  readonly maxLagMs: number;
  readonly shouldContinue: () => boolean;
  /** Called repeatedly with the replicas that are being waited for, once it is clear that they all lag. */
  readonly onWaiting: (instances: readonly string[]) => void;
  /** Monotonic ms. */
  readonly now: () => number;
}

/**
 * Resolves when a replica has caught up, when none can, or when the wait is no longer wanted. Returns that
 * replica if the choice matters, because another one has not caught up. Never rejects.
 */
export async function waitForSuccessor(dependencies: SuccessorWaitDependencies): Promise<string | undefined> {
  const { listCandidates, gtidsReader, maxLagMs, now } = dependencies;
  while (listAwaited(dependencies).length > 0) {
    const gtids = await gtidsReader.readLocal().catch(() => undefined);
    if (gtids === undefined) break;
    const since = now();
    const caughtUp = await waitUntilExecuted(gtids, dependencies);
    // After a long wait, the commits made in the meantime may be another backlog.
    if (now() - since <= maxLagMs) return caughtUp.length < listCandidates().length ? caughtUp[0] : undefined;
  }
  return undefined;
}

/** Lists the replicas that are worth waiting for, starting with the least lag. */
function listAwaited({ listCandidates, shouldContinue }: SuccessorWaitDependencies): SuccessorCandidate[] {
  if (!shouldContinue()) return [];
  return listCandidates()
    .filter(({ canCatchUp }) => canCatchUp)
    .sort((a, b) => a.lagMs - b.lagMs);
}

/**
 * Returns the first replicas to execute `gtids` with little lag, or none if there is nothing to wait
 * for.
 */
async function waitUntilExecuted(
  gtids: GtidText,
  dependencies: SuccessorWaitDependencies,
): Promise<string[]> {
  const { gtidsReader, preferredInstance, maxLagMs, onWaiting, now } = dependencies;
  const since = now();
  const hasCaughtUp = async ({ instance, lagMs }: SuccessorCandidate): Promise<boolean> =>
    lagMs <= maxLagMs &&
    containsGtidSet(parseGtidSet(await gtidsReader.readPeer(instance)), parseGtidSet(gtids));
  for (let awaited = listAwaited(dependencies); awaited.length > 0; awaited = listAwaited(dependencies)) {
    const instances = awaited.map(({ instance }) => instance);
    const results = await Promise.all(awaited.map((one) => hasCaughtUp(one).catch(() => false)));
    const caughtUp = instances.filter((_, at) => results[at]);
    if (preferredInstance !== undefined && caughtUp.includes(preferredInstance)) return [preferredInstance];
    const awaitsPreferred =
      instances.some((one) => one === preferredInstance) && now() - since < PREFERRED_WAIT_MS;
    if (caughtUp.length > 0 && !awaitsPreferred) return caughtUp;
    const hasBacklog = now() - since > maxLagMs || awaited.every(({ lagMs }) => lagMs > maxLagMs);
    if (hasBacklog) onWaiting(instances);
    await sleep(hasBacklog ? BACKLOG_POLL_MS : FIRST_POLL_MS);
  }
  return [];
}
