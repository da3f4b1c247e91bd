/**
 * Tracks which transactions the other members and the primary's readers have, so that no binary log that they need
 * is purged early.
 */
import type { GtidText } from "../../../api/mysql/gtid";
import { isConsumerForgotten } from "../../../api/plan/binlogConsumers";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { ExternalReaders, MemberStatus } from "../../../api/wire/memberStatus";

/** How long a CDC client has to reconnect while there is a primary. Nothing shows whether it will. */
const RECONNECT_MS = 300_000;

/** What a member reports of its CDC clients and external replicas. */
export interface ReaderReport {
  readonly isPrimary: boolean;
  readonly readers?: ExternalReaders | undefined;
}

export interface ConsumerPositions {
  /** By instance name. */
  readonly members: Readonly<Record<string, GtidText>>;
  readonly readers: readonly GtidText[];
}

type Position = Pick<MemberStatus, "memberId" | "executed">;
type Status = Position & Partial<Pick<MemberStatus, "role" | "externalReaders">>;

export class MemberPositionTracker {
  private known = new Map<string, Position | undefined>();
  /** When each member last reported a position, or else when it was first asked. */
  private seenAt = new Map<string, number>();
  private connected = new Map<string, ExternalReaders | undefined>();
  private disconnected: { readonly gtids: GtidText; readonly at: number }[] = [];

  constructor(
    private readonly self: string,
    private readonly fetchStatus: (instance: string) => Promise<Status>,
    /** Monotonic ms. */
    private readonly now: () => number,
  ) {}

  /**
   * A member's position is its executed set, or the last one seen. Received transactions do not count, because even a
   * delayed replica fetches them again when its primary changes. An unknown set is empty, as is that of an instance
   * that is being rebuilt, possibly from an old backup. Never rejects.
   */
  async read(
    own: ReaderReport,
    {
      members = [],
      rebuilding = [],
      earlyPurge,
    }: Partial<Pick<ClusterIntent, "members" | "rebuilding" | "earlyPurge">> = {},
  ): Promise<ConsumerPositions> {
    const others = members.filter(({ name, role }) => name !== this.self && role !== "witness");
    const statuses = await Promise.all(
      others.map(async ({ name }) => [name, await this.fetchStatus(name).catch(() => undefined)] as const),
    );
    const at = this.now();
    this.known = new Map(
      statuses.map(([name, status]) => [
        name,
        rebuilding.includes(name) ? undefined : this.merge(name, status),
      ]),
    );
    const isPresent = (name: string, status?: Status) =>
      status?.executed !== undefined || rebuilding.includes(name);
    this.seenAt = new Map(
      statuses.map(([name, status]) => [name, isPresent(name, status) ? at : (this.seenAt.get(name) ?? at)]),
    );
    const positions = [...this.seenAt]
      .filter(([, seenAt]) => !isConsumerForgotten(at - seenAt, earlyPurge?.expiryMs))
      .map(([name]) => [name, this.known.get(name)?.executed ?? ""] as const);
    const reports = statuses.map(
      ([name, status]) =>
        [name, { isPrimary: status?.role === "primary", readers: status?.externalReaders }] as const,
    );
    return {
      members: Object.fromEntries(positions),
      readers: this.trackReaders([[this.self, own], ...reports], at),
    };
  }

  private merge(instance: string, current: Position | undefined): Position | undefined {
    const last = this.known.get(instance);
    if (current === undefined) return last;
    const { memberId, executed } = current;
    return { memberId, executed: executed ?? (last?.memberId === memberId ? last.executed : undefined) };
  }

  /** A report covers all of a member's readers, so its position is kept whenever one of them has left. */
  private trackReaders(reports: readonly (readonly [string, ReaderReport])[], at: number): GtidText[] {
    const connected = new Map(reports.map(([name, { readers }]) => [name, readers]));
    const hasPrimary = reports.some(([, { isPrimary }]) => isPrimary);
    this.disconnected = hasPrimary
      ? this.disconnected.filter((one) => at - one.at < RECONNECT_MS)
      : this.disconnected.map(({ gtids }) => ({ gtids, at }));
    for (const [name, before] of this.connected)
      if (before?.ids.some((id) => connected.get(name)?.ids.includes(id) !== true))
        this.disconnected.push({ gtids: before.gtids, at });
    this.connected = connected;
    return [...connected.values(), ...this.disconnected].flatMap((one) => one?.gtids ?? []);
  }
}
