/** Generates random cluster histories: transactions, archive segments with gaps, and backups. */
import type { ArchiveSegment, ArchiveCheckpoint } from "../../api/wire/archive";
import type { ArchiveGap } from "../../api/wire/archiveState";
import type { GtidText } from "../../api/mysql/gtid";
import type { BaseBackup } from "../../api/plan/recoveryWindow";
import type { RandomNumberSource } from "../kit/random";

const UUID = "aaaaaaaa-0000-0000-0000-000000000001";
const range = (from: number, to: number): GtidText => (to < from ? "" : `${UUID}:${from}-${to}`);

export const getSampleCommitTime = (number: number): string => new Date(number * 1_000).toISOString();

export interface SampleArchiveHistory {
  /** Transactions 1 to `transactionCount`. */
  readonly transactionCount: number;
  readonly segments: readonly ArchiveSegment[];
  readonly lastCheckpoint: ArchiveCheckpoint;
  readonly bases: readonly BaseBackup[];
}

export function generateArchiveHistory(next: RandomNumberSource): SampleArchiveHistory {
  const upTo = (max: number): number => Math.floor(next() * (max + 1));
  const end = 20 + upTo(40);
  const segments: ArchiveSegment[] = [];
  const gaps: ArchiveGap[] = [];
  for (let from = 1 + upTo(5), began = from - 1; from <= end;) {
    const number = segments.length + 1;
    const lost = segments.length > 0 && next() < 0.15 ? 1 + upTo(4) : 0;
    const first = from + lost;
    const last = Math.min(end, first + upTo(5));
    if (first > end) break;
    if (lost > 0)
      gaps.push({
        gtids: range(from, first - 1),
        after: getSampleCommitTime(from - 1),
        until: getSampleCommitTime(first),
        number,
      });
    segments.push({
      format: 1,
      number,
      data: "",
      bytes: 1,
      sha256: "",
      serverUuid: UUID,
      version: "9.7.4",
      before: range(1, began),
      gtids: range(first, last),
      ...(lost > 0 && { lost: range(from, first - 1) }),
      ...(gaps.length > 0 && { gaps: [...gaps] }),
      firstCommit: getSampleCommitTime(first),
      lastCommit: getSampleCommitTime(last),
    });
    began = last;
    from = last + 1;
  }
  const transactionCount = listTransactionNumbers(segments.at(-1)?.gtids).at(-1) ?? 0;
  const bases = Array.from({ length: upTo(4) }, () => 1 + upTo(transactionCount - 1))
    .sort((a, b) => a - b)
    // A backup finishes shortly after its last transaction.
    .map((held, at) => ({ path: `b${at}`, gtids: range(1, held), endedAt: getSampleCommitTime(held + 0.5) }));
  const { gtids, number } = { gtids: range(1, transactionCount), number: segments.length };
  return {
    transactionCount,
    segments,
    bases,
    lastCheckpoint: { format: 1, at: getSampleCommitTime(transactionCount + 0.9), gtids, number },
  };
}

const listTransactionNumbers = (text: GtidText = ""): number[] => {
  const [, from = 1, to = 0] = /:(\d+)-(\d+)$/.exec(text)?.map(Number) ?? [];
  return Array.from({ length: Math.max(0, to - from + 1) }, (_, at) => from + at);
};

/** Checks by brute force whether any backup can be rolled forward to transaction `number`. */
export function isTransactionRestorable(
  number: number,
  bases: readonly BaseBackup[],
  segments: readonly ArchiveSegment[],
): boolean {
  const archived = new Set(segments.flatMap(({ gtids }) => listTransactionNumbers(gtids)));
  return bases.some(({ gtids, endedAt }) => {
    const held = listTransactionNumbers(gtids).length;
    const after = Array.from({ length: Math.max(0, number - held) }, (_, at) => held + 1 + at);
    return endedAt <= getSampleCommitTime(number) && after.every((each) => archived.has(each));
  });
}
