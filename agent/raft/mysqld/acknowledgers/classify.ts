/**
 * Decides which external binary log clients use semi-synchronous replication, without the Performance Schema.
 * MySQL publishes only the number of such clients. A dump thread never changes its mode, so the change of that
 * number between two samples bounds how many of the new threads acknowledge (docs/adr/0040). Pure.
 */
import { isBinlogDumpThread, type ProcesslistRow } from "../../../mysqld/clients/processlist";

export interface BinlogDumpThread {
  readonly id: number;
  readonly user: string;
  readonly host: string;
  /** Whether it logged in with an account that is not Porpoise's. memberAccount.ts examines the others. */
  readonly isExternal: boolean;
  /** A semi-synchronous thread is certain to be in the client count only while it is streaming. */
  readonly phase: "starting" | "streaming" | "ending";
}

/** A row of SHOW REPLICAS. The UUID is empty if the client sent none. */
export interface RegisteredReplica {
  readonly serverId: number;
  readonly uuid: string;
  /** The replica's `report_host`, which may be empty. */
  readonly host?: string;
  /** Absent if it is not a member. Every member outside the read pools counts as a voter. */
  readonly memberRole?: "voter" | "learner";
}

export interface DumpThreadSample {
  /** Rpl_semi_sync_source_clients. */
  readonly semiSyncClients: number;
  readonly threads: readonly BinlogDumpThread[];
  readonly replicas: readonly RegisteredReplica[];
}

export interface DumpThreadVerdict {
  readonly mode: "async" | "semiSync" | "unknown";
  /** The client's server UUID, if it is known. */
  readonly uuid?: string;
  /** Whether the session has the user variables of a member's receiver. Only the Performance Schema shows them. */
  readonly resemblesMember?: boolean;
}

export interface DumpThreadClassification {
  readonly baseline: DumpThreadSample;
  /** Replicas that have registered, but whose dump thread has not been seen yet. */
  readonly unmatchedReplicas: readonly RegisteredReplica[];
  /** For each external thread that has begun streaming, by connection ID. */
  readonly verdicts: ReadonlyMap<number, DumpThreadVerdict>;
}

export const EMPTY_DUMP_THREAD_CLASSIFICATION: DumpThreadClassification = {
  baseline: { semiSyncClients: 0, threads: [], replicas: [] },
  unmatchedReplicas: [],
  verdicts: new Map(),
};

const STREAMING = /^sending|^finished reading|has sent all binlog/i;
const ENDING = /finalize termination/i;

/** A killed connection no longer shows its command, so it is recognised by its ID or its state. */
export function findDumpThreads(
  sessions: readonly ProcesslistRow[],
  ownUsers: readonly string[],
  previous: readonly BinlogDumpThread[],
): BinlogDumpThread[] {
  return sessions.flatMap((session) => {
    const { id, user, host, state } = session;
    const isDump = isBinlogDumpThread(session);
    const isEnding = ENDING.test(state) || (!isDump && previous.some((thread) => thread.id === id));
    if (!isDump && !isEnding) return [];
    const phase = isEnding ? "ending" : STREAMING.test(state) ? "streaming" : "starting";
    return [{ id, user, host, isExternal: !ownUsers.includes(user), phase }];
  });
}

export const isDumpThreadStreaming = ({ phase }: BinlogDumpThread): boolean => phase === "streaming";

export const findUnclassifiedDumpThreads = (
  { verdicts }: DumpThreadClassification,
  { threads }: DumpThreadSample,
): BinlogDumpThread[] =>
  threads.filter((thread) => thread.isExternal && isDumpThreadStreaming(thread) && !verdicts.has(thread.id));

/** @param observed verdicts read from the Performance Schema, which take precedence over counting */
export function classifyDumpThreads(
  state: DumpThreadClassification,
  sample: DumpThreadSample,
  observed: ReadonlyMap<number, DumpThreadVerdict> = new Map(),
): DumpThreadClassification {
  const arrivals = findUnclassifiedDumpThreads(state, sample);
  const isStarting = sample.threads.some(({ isExternal, phase }) => isExternal && phase === "starting");
  // A baseline that contains a starting thread could not prove that thread asynchronous.
  if (isStarting && arrivals.length === 0) return state;

  const { baseline } = state;
  const unmatched = sample.replicas.filter(
    (replica) => isAmong(state.unmatchedReplicas, replica) || !isAmong(baseline.replicas, replica),
  );
  const newThreads = sample.threads.filter(({ id }) => !baseline.threads.some((old) => old.id === id));
  // SHOW REPLICAS has no connection ID. A row can be attributed only to a thread that arrived alone.
  const isAlone = newThreads.length === 1 && arrivals.length === 1 && newThreads[0] === arrivals[0];
  const uuid = isAlone && unmatched.length === 1 ? unmatched[0]?.uuid || undefined : undefined;
  const mode = inferMode(state, sample, arrivals);

  const verdicts = new Map([...state.verdicts].filter(([id]) => sample.threads.some((one) => one.id === id)));
  for (const { id } of arrivals) verdicts.set(id, observed.get(id) ?? { mode, uuid });
  return { baseline: sample, unmatchedReplicas: newThreads.length === 0 ? unmatched : [], verdicts };
}

const isAmong = (replicas: readonly RegisteredReplica[], { serverId, uuid }: RegisteredReplica): boolean =>
  replicas.some((replica) => replica.serverId === serverId && replica.uuid === uuid);

/** Threads that stream in both samples cancel out. Each of the others may or may not have been counted. */
function inferMode(
  { baseline, verdicts }: DumpThreadClassification,
  sample: DumpThreadSample,
  arrivals: readonly BinlogDumpThread[],
): DumpThreadVerdict["mode"] {
  const isStable = (id: number): boolean =>
    [baseline, sample].every(({ threads }) =>
      threads.some((one) => one.id === id && isDumpThreadStreaming(one)),
    );
  const countUncertain = ({ threads }: DumpThreadSample): number =>
    threads.filter(({ id }) => !isStable(id) && verdicts.get(id)?.mode !== "async").length;
  const increase = sample.semiSyncClients - baseline.semiSyncClients;
  if (sample.semiSyncClients === 0 || increase + countUncertain(baseline) === 0) return "async";
  const atLeast = increase - (countUncertain(sample) - arrivals.length);
  return atLeast === arrivals.length ? "semiSync" : "unknown";
}
