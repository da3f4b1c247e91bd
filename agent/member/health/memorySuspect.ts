/** Decides from samples of mysqld's memory whether one client explains its growth (docs/adr/0087). Pure. */
import type { MemorySuspect } from "../../../api/wire/memorySuspect";

export interface SessionMemory extends MemorySuspect {
  /** False for the threads of the server, of replication and of the agent. */
  readonly isClient: boolean;
  /** What the Performance Schema has counted, which for JSON values is a small part of the real usage. */
  readonly bytes: number;
}

export interface MemorySample {
  readonly residentBytes: number;
  /** The part of the buffer pool that holds pages. It becomes resident gradually after a start. */
  readonly bufferPoolBytes: number;
  /** The largest sessions, in descending order. */
  readonly sessions: readonly SessionMemory[];
}

export interface MemoryAssessment {
  /** The memory outside the buffer pool when no session last stood out. */
  readonly baselineBytes: number;
  readonly suspect?: MemorySuspect;
}

const MIB = 2 ** 20;
/** A session stands out if it is this many times larger than any session that does something else. */
const DOMINANCE_RATIO = 4;

/** Smaller changes of the resident memory are not worth a query. */
export const getMemoryStepBytes = (residentBytes: number): number => Math.max(8 * MIB, residentBytes / 128);

export const isSameSuspect = (a: MemorySuspect | undefined, b: MemorySuspect | undefined): boolean =>
  a?.account === b?.account && a?.digest === b?.digest;

/** Names a client only if it stands out, and mysqld has grown outside the buffer pool since it began to. */
export function assessMemory(
  { residentBytes, bufferPoolBytes, sessions }: MemorySample,
  previous: MemoryAssessment | undefined,
): MemoryAssessment {
  const otherBytes = residentBytes - bufferPoolBytes;
  const stepBytes = getMemoryStepBytes(residentBytes);
  const [largest] = sessions;
  const rivalBytes = sessions.find((session) => !isSameSuspect(session, largest))?.bytes ?? 0;
  if (!largest?.isClient || largest.bytes < Math.max(stepBytes / 4, DOMINANCE_RATIO * rivalBytes))
    return { baselineBytes: otherBytes };
  const baselineBytes = Math.min(otherBytes, previous?.baselineBytes ?? otherBytes - largest.bytes);
  if (otherBytes - baselineBytes < 2 * stepBytes) return { baselineBytes };
  const { account, digest, statement } = largest;
  return { baselineBytes, suspect: { account, digest, statement } };
}
