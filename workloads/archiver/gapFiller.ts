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
  private since: number | undefined;

  constructor(private readonly members: ArchiveMembersConfig) {}

  /**
   * @returns true if segments were stored, in which case the caller must read the archive's progress again
   * @throws Error while waiting for a member that has the missing transactions
   */
  async fill(
    options: Omit<ArchiveSessionOptions, "where" | "spool">,
    progress: ArchiveProgress,
    startPoint: ArchiveStartPoint,
  ): Promise<boolean> {
    const { lost, undone } = startPoint;
    const now = performance.now();
    const isGap = lost.size > 0 && undone.size === 0 && this.members.members !== undefined;
    this.since = isGap ? (this.since ?? now) : undefined;
    if (this.since === undefined || now - this.since > ARCHIVE_MEMBER_WAIT_MS) return false;
    const holder = await this.find(lost);
    if (!holder || (startPoint.isUnverified === true && containsGtidSet(holder.has, lost)))
      throw new Error(
        `the primary's binary logs are missing ${formatCount(countGtids(lost), "unarchived transaction")}. Waiting up to ${ARCHIVE_MEMBER_WAIT_MS / 60_000} minutes for a member that still has those binary logs`,
      );
    await archiveFromMember(holder, {
      options,
      standing: progress,
      beginning: startPoint,
      scratch: this.members.scratch,
    });
    return true;
  }

  /** Finds the member that has the most of the missing transactions. */
  private async find(lost: GtidSet): Promise<GapSource | undefined> {
    const endpoints = await resolveMemberEndpoints(this.members);
    // Failures are expected: a witness has no mysqld, and a member may be down.
    const results = await Promise.allSettled(endpoints.map((where) => inspectMember(where, lost)));
    const [best] = results
      .flatMap((one) => (one.status === "fulfilled" ? [one.value] : []))
      .sort((a, b) => countGtids(b.has) - countGtids(a.has));
    return best && best.has.size > 0 ? best : undefined;
  }
}

interface GapSource {
  readonly where: BinlogSourceEndpoint;
  readonly server: ServerGtidSnapshot;
  /** The part of the gap that is in this member's binary logs. */
  readonly has: GtidSet;
}

async function inspectMember(where: BinlogSourceEndpoint, lost: GtidSet): Promise<GapSource> {
  const server = await readServerGtidSnapshot(where);
  const held = subtractGtidSet(server.gtids, server.purged);
  return { where, server, has: subtractGtidSet(lost, subtractGtidSet(lost, held)) };
}

interface FillRequest {
  readonly options: Omit<ArchiveSessionOptions, "where" | "spool">;
  readonly standing: ArchiveProgress;
  readonly beginning: ArchiveStartPoint;
  readonly scratch: string;
}

async function archiveFromMember(
  { where, server, has }: GapSource,
  { options, standing: progress, beginning: { before, lost, previous }, scratch }: FillRequest,
): Promise<void> {
  const rest = {
    before,
    previous,
    lost: subtractGtidSet(lost, has),
    passed: subtractGtidSet(server.gtids, has),
  };
  const spool = await TransactionSpool.open(scratch);
  let session: ArchiveSession | undefined;
  try {
    session = await ArchiveSession.begin({ ...options, where, spool }, progress, rest);
    // The primary has executed these transactions too, so they are committed whatever else this member has.
    await session.archiveTransactions({ ...server, gtids: has });
  } finally {
    session?.close();
    await spool.close();
  }
}
