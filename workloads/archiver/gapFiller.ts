/**
 * Archives transactions from another member when the primary's binary logs do not contain them. A member that
 * was cloned shortly before it became the primary has no binary logs from before the clone.
 */
import { lookup } from "node:dns/promises";
import type { ArchiverConfig } from "../../api/wire/archive";
import { containsGtidSet, countGtids, subtractGtidSet, type GtidSet } from "../../api/mysql/gtid";
import { formatCount } from "../../utils/formatCount";
import type { ArchiveStartPoint } from "../repository/archive/startPoint";
import { ArchiveSession, type ArchiveSessionOptions } from "./session";
import { readServerGtidSnapshot, type ServerGtidSnapshot, type BinlogSourceEndpoint } from "../binlog/source";
import { TransactionSpool } from "../binlog/spool";
import type { ArchiveProgress } from "../repository/archive/archiveProgress";

export type ArchiveMembersConfig = BinlogSourceEndpoint & Pick<ArchiverConfig, "members" | "scratch">;

/** How long to wait for a member that may be restarting before a gap is recorded. */
export const ARCHIVE_MEMBER_WAIT_MS = 300_000;

/** The address of every member whose name resolves. */
export async function resolveMemberEndpoints({
  members = [],
  account,
  tls,
}: ArchiveMembersConfig): Promise<readonly BinlogSourceEndpoint[]> {
  const all = members.map(async ({ host, port }) =>
    (await lookup(host, { all: true })).map(({ address }): BinlogSourceEndpoint => ({
      account,
      tls,
      source: { host: address, port },
    })),
  );
  return (await Promise.allSettled(all)).flatMap((one) => (one.status === "fulfilled" ? one.value : []));
}

export class ArchiveGapFiller {
  private waitingSinceMs: number | undefined;

  constructor(private readonly config: ArchiveMembersConfig) {}

  /**
   * @returns true if segments were stored, in which case the caller must read the archive's progress again
   * @throws Error while waiting for a member that has the missing transactions
   */
  async fill(
    options: Omit<ArchiveSessionOptions, "endpoint" | "spool">,
    progress: ArchiveProgress,
    startPoint: ArchiveStartPoint,
  ): Promise<boolean> {
    const { lostGtids, rolledBackGtids } = startPoint;
    const now = performance.now();
    const isGap = lostGtids.size > 0 && rolledBackGtids.size === 0 && this.config.members !== undefined;
    this.waitingSinceMs = isGap ? (this.waitingSinceMs ?? now) : undefined;
    if (this.waitingSinceMs === undefined || now - this.waitingSinceMs > ARCHIVE_MEMBER_WAIT_MS) return false;
    const source = await this.findSource(lostGtids);
    if (!source || (startPoint.isUnverified === true && containsGtidSet(source.availableGtids, lostGtids)))
      throw new Error(
        `the primary's binary logs are missing ${formatCount(countGtids(lostGtids), "unarchived transaction")}. Waiting up to ${ARCHIVE_MEMBER_WAIT_MS / 60_000} minutes for a member that still has those binary logs`,
      );
    await archiveFromMember(source, { options, progress, startPoint, scratchFolder: this.config.scratch });
    return true;
  }

  /** Finds the member that has the most of the missing transactions. */
  private async findSource(lost: GtidSet): Promise<GapSource | undefined> {
    const endpoints = await resolveMemberEndpoints(this.config);
    // Failures are expected: a witness has no mysqld, and a member may be down.
    const results = await Promise.allSettled(endpoints.map((endpoint) => inspectMember(endpoint, lost)));
    const [best] = results
      .flatMap((one) => (one.status === "fulfilled" ? [one.value] : []))
      .sort((a, b) => countGtids(b.availableGtids) - countGtids(a.availableGtids));
    return best && best.availableGtids.size > 0 ? best : undefined;
  }
}

interface GapSource {
  readonly endpoint: BinlogSourceEndpoint;
  readonly snapshot: ServerGtidSnapshot;
  /** The part of the gap that is in this member's binary logs. */
  readonly availableGtids: GtidSet;
}

async function inspectMember(endpoint: BinlogSourceEndpoint, lost: GtidSet): Promise<GapSource> {
  const snapshot = await readServerGtidSnapshot(endpoint);
  const logged = subtractGtidSet(snapshot.gtids, snapshot.purged);
  return { endpoint, snapshot, availableGtids: subtractGtidSet(lost, subtractGtidSet(lost, logged)) };
}

interface FillRequest {
  readonly options: Omit<ArchiveSessionOptions, "endpoint" | "spool">;
  readonly progress: ArchiveProgress;
  readonly startPoint: ArchiveStartPoint;
  readonly scratchFolder: string;
}

async function archiveFromMember(
  { endpoint, snapshot, availableGtids }: GapSource,
  { options, progress, startPoint: { archivedGtids, lostGtids, previousCommit }, scratchFolder }: FillRequest,
): Promise<void> {
  const rest = {
    archivedGtids,
    previousCommit,
    lostGtids: subtractGtidSet(lostGtids, availableGtids),
    excludedGtids: subtractGtidSet(snapshot.gtids, availableGtids),
  };
  const spool = await TransactionSpool.open(scratchFolder);
  let session: ArchiveSession | undefined;
  try {
    session = await ArchiveSession.begin({ ...options, endpoint, spool }, progress, rest);
    // The primary has executed these transactions too, so they are committed whatever else this member has.
    await session.archiveTransactions({ ...snapshot, gtids: availableGtids });
  } finally {
    session?.close();
    await spool.close();
  }
}
