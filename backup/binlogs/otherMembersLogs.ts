/**
 * Archives transactions from another member when the primary's binary logs do not contain them. A member that
 * was cloned shortly before it became the primary has no binary logs from before the clone.
 */
import { lookup } from "node:dns/promises";
import type { ArchiveConfig } from "../../api/wire/archive";
import { containsGtid, countGtid, subtractGtid, type GtidSet } from "../../api/mysql/gtid";
import { formatCount } from "../../lib/formatCount";
import type { Beginning } from "./beginning";
import { Session, type SessionOptions } from "./session";
import { readServer, type Committed, type Where } from "./source";
import { Spool } from "./spool";
import type { ArchiveProgress } from "./archiveProgress";

export type Members = Where & Pick<ArchiveConfig, "members" | "scratch">;

/** How long to wait for a member that may be restarting before a gap is recorded. */
export const MEMBER_WAIT_MS = 300_000;

/** The address of every member whose name resolves. */
export async function resolveMembers({ members = [], account, tls }: Members): Promise<readonly Where[]> {
  const all = members.map(async ({ host, port }) =>
    (await lookup(host, { all: true })).map(({ address }): Where => ({
      account,
      tls,
      source: { host: address, port },
    })),
  );
  return (await Promise.allSettled(all)).flatMap((one) => (one.status === "fulfilled" ? one.value : []));
}

export class OtherMembersLogs {
  private since: number | undefined;

  constructor(private readonly members: Members) {}

  /**
   * @returns true if segments were stored, in which case the caller must read the archive's progress again
   * @throws Error while waiting for a member that has the missing transactions
   */
  async fill(
    options: Omit<SessionOptions, "where" | "spool">,
    standing: ArchiveProgress,
    beginning: Beginning,
  ): Promise<boolean> {
    const { lost, undone } = beginning;
    const now = performance.now();
    const isHole = lost.size > 0 && undone.size === 0 && this.members.members !== undefined;
    this.since = isHole ? (this.since ?? now) : undefined;
    if (this.since === undefined || now - this.since > MEMBER_WAIT_MS) return false;
    const holder = await this.find(lost);
    if (!holder || (beginning.isUnverified === true && containsGtid(holder.has, lost)))
      throw new Error(
        `the primary's binary logs are missing ${formatCount(countGtid(lost), "unarchived transaction")}. Waiting up to ${MEMBER_WAIT_MS / 60_000} minutes for a member that still has those binary logs`,
      );
    await takeFrom(holder, { options, standing, beginning, scratch: this.members.scratch });
    return true;
  }

  /** Finds the member that has the most of the missing transactions. */
  private async find(lost: GtidSet): Promise<Holder | undefined> {
    const places = await resolveMembers(this.members);
    // Failures are expected: a witness has no mysqld, and a member may be down.
    const asked = await Promise.allSettled(places.map((where) => holderAt(where, lost)));
    const [best] = asked
      .flatMap((one) => (one.status === "fulfilled" ? [one.value] : []))
      .sort((a, b) => countGtid(b.has) - countGtid(a.has));
    return best && best.has.size > 0 ? best : undefined;
  }
}

interface Holder {
  readonly where: Where;
  readonly server: Committed;
  /** The part of the gap that is in this member's binary logs. */
  readonly has: GtidSet;
}

async function holderAt(where: Where, lost: GtidSet): Promise<Holder> {
  const server = await readServer(where);
  const held = subtractGtid(server.gtids, server.purged);
  return { where, server, has: subtractGtid(lost, subtractGtid(lost, held)) };
}

interface Taking {
  readonly options: Omit<SessionOptions, "where" | "spool">;
  readonly standing: ArchiveProgress;
  readonly beginning: Beginning;
  readonly scratch: string;
}

async function takeFrom(
  { where, server, has }: Holder,
  { options, standing, beginning: { before, lost, previous }, scratch }: Taking,
): Promise<void> {
  const rest = { before, previous, lost: subtractGtid(lost, has), passed: subtractGtid(server.gtids, has) };
  const spool = await Spool.open(scratch);
  let session: Session | undefined;
  try {
    session = await Session.begin({ ...options, where, spool }, standing, rest);
    // The primary has executed these transactions too, so they are committed whatever else this member has.
    await session.take({ ...server, gtids: has });
  } finally {
    session?.close();
    await spool.close();
  }
}
