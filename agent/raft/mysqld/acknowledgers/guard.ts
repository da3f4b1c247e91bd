/**
 * Keeps external clients from acknowledging commits (I6). MySQL accepts acknowledgements from every account
 * with REPLICATION SLAVE, so the primary disconnects each external binary log client that it cannot show to
 * be asynchronous (docs/adr/0040).
 */
import { getErrorMessage } from "../../../../utils/errorMessage";
import type { ExternalAcknowledger } from "../../../../api/wire/memberStatus";
import type { ManagedMysqldOptions } from "../../../mysqld/options";
import {
  classifyDumpThreads,
  findUnclassifiedDumpThreads,
  isDumpThreadStreaming,
  EMPTY_DUMP_THREAD_CLASSIFICATION,
  type BinlogDumpThread,
  type DumpThreadSample,
  type DumpThreadVerdict,
} from "./classify";
import type { DumpThreadPort } from "./dumpThreads";
import type { LoginDelay } from "./loginDelays";
import {
  hasSurplusAcknowledger,
  isExternalClient,
  listExternalReplicas,
  listMemberAccountThreads,
  type ObservedThreads,
} from "./memberAccount";

/** An asynchronous client that does not register changes nothing that the monitor polls. */
const SAMPLE_INTERVAL_MS = 1_000;
const DELAY_LASTS_MS = { stagger: 10_000, throttle: 60_000 } as const;
const REPORT_LASTS_MS = 3_600_000;
const MAX_REPORTS = 10;

export interface SemiSyncClientsPoll {
  /** Changes whenever the semi-synchronous client count or the list of registered replicas does. */
  readonly fingerprint: string;
  /** Whether commits wait for acknowledgements. If they do not, an external acknowledgement is harmless. */
  readonly isEnforced: boolean;
}

type Client = Pick<BinlogDumpThread, "user" | "host">;

interface Offence extends Client {
  readonly uuid: string | undefined;
  /** Unix time. */
  readonly atMs: number;
}

const formatClient = ({ user, host }: Client): string => `${user}@${host}`;

export class ExternalSemiSyncGuard {
  private state = EMPTY_DUMP_THREAD_CLASSIFICATION;
  private memberAccountThreads: ObservedThreads = new Map();
  /** The UUIDs of the registered external replicas, newest first. */
  private externalReplicaUuids: readonly string[] = [];
  /** The last poll that left nothing to do. */
  private lastSettledPoll: (SemiSyncClientsPoll & { readonly atMs: number }) | undefined;
  private readonly evictedThreadIds = new Set<number>();
  /** The latest offence of each account and address, newest first. */
  private offences: readonly Offence[] = [];
  private delays: readonly LoginDelay[] = [];
  private isBusy = false;
  private resetCount = 0;

  constructor(
    private readonly mysqld: DumpThreadPort,
    private readonly log: ManagedMysqldOptions["log"],
  ) {}

  /** Clients that were disconnected recently and have not come back as asynchronous replicas. */
  get report(): readonly ExternalAcknowledger[] | undefined {
    const recent = this.offences.filter(({ atMs }) => Date.now() - atMs < REPORT_LASTS_MS);
    if (recent.length === 0) return undefined;
    return recent.map(({ user, host, atMs }) => ({ user, host, at: new Date(atMs).toISOString() }));
  }

  /** Forgets all connection IDs, which a restarted mysqld uses again. */
  reset(): void {
    this.state = EMPTY_DUMP_THREAD_CLASSIFICATION;
    this.memberAccountThreads = new Map();
    this.lastSettledPoll = undefined;
    this.evictedThreadIds.clear();
    this.resetCount += 1;
  }

  /** Never rejects. Whatever fails is tried again at the next poll. */
  async check(poll: SemiSyncClientsPoll): Promise<void> {
    if (this.isBusy || !this.isDue(poll)) return;
    this.isBusy = true;
    this.lastSettledPoll = undefined;
    try {
      if (await this.inspect(poll)) this.lastSettledPoll = { ...poll, atMs: performance.now() };
    } catch (error) {
      this.log("failed to check the binary log clients", { error: getErrorMessage(error) });
    } finally {
      this.isBusy = false;
    }
  }

  private isDue({ fingerprint, isEnforced }: SemiSyncClientsPoll): boolean {
    const { lastSettledPoll } = this;
    if (lastSettledPoll?.fingerprint !== fingerprint || lastSettledPoll.isEnforced !== isEnforced)
      return true;
    return performance.now() - lastSettledPoll.atMs >= SAMPLE_INTERVAL_MS;
  }

  /** Returns false if a thread is still starting or ending, so that the next poll has to sample again. */
  private async inspect({ isEnforced }: SemiSyncClientsPoll): Promise<boolean> {
    const { resetCount } = this;
    const sample = await this.mysqld.sample(this.state.baseline.threads);
    if (sample === undefined) return false;
    const ids = [
      ...findUnclassifiedDumpThreads(this.state, sample),
      ...listMemberAccountThreads(sample).filter(({ id }) => !this.memberAccountThreads.has(id)),
    ].map(({ id }) => id);
    const observed =
      ids.length === 0 ? undefined : await this.mysqld.readVerdicts(ids).catch(() => undefined);
    if (resetCount !== this.resetCount) return false;
    this.state = classifyDumpThreads(this.state, sample, observed);
    this.recordSample(sample, observed ? new Map(ids.map((id) => [id, observed.get(id)])) : new Map());

    let isSettled = sample.threads.every(isDumpThreadStreaming);
    for (const thread of sample.threads.filter(isDumpThreadStreaming)) {
      const verdict = this.findVerdict(thread, sample);
      // The request that stops a replica is itself asynchronous, under the replica's UUID and the agent's account.
      if (verdict?.mode === "async")
        this.clearOffences(verdict.uuid, thread.isExternal ? undefined : thread.user);
      else if (verdict !== undefined && isEnforced) {
        isSettled = false;
        await this.evict(thread, verdict);
      }
    }
    const hasStopped = isEnforced && (await this.stopSurplusAcknowledger(sample));
    return isSettled && !hasStopped;
  }

  private recordSample(sample: DumpThreadSample, observed: ObservedThreads): void {
    const find = (id: number) => sample.threads.find((thread) => thread.id === id);
    for (const id of this.evictedThreadIds) if (!find(id)) this.evictedThreadIds.delete(id);
    this.memberAccountThreads = new Map(
      [...this.memberAccountThreads, ...observed].filter(([id]) => find(id)?.isExternal === false),
    );
    const uuids = listExternalReplicas(sample).map(({ uuid }) => uuid);
    const earlier = this.externalReplicaUuids.filter((uuid) => uuids.includes(uuid));
    this.externalReplicaUuids = [...uuids.filter((uuid) => !earlier.includes(uuid)), ...earlier];
  }

  /** Returns undefined for a thread that may be a member's. */
  private findVerdict(thread: BinlogDumpThread, sample: DumpThreadSample): DumpThreadVerdict | undefined {
    if (thread.isExternal) return this.state.verdicts.get(thread.id);
    const verdict = this.memberAccountThreads.get(thread.id);
    return verdict && isExternalClient(verdict, sample) ? verdict : undefined;
  }

  /**
   * Without the Performance Schema no thread of the members' account may be killed, because it cannot be told from a
   * member's. A request under an external replica's UUID ends only that replica's stream.
   */
  private async stopSurplusAcknowledger(sample: DumpThreadSample): Promise<boolean> {
    const hidden = listMemberAccountThreads(sample).filter(({ id }) => !this.memberAccountThreads.get(id));
    const user = hidden[0]?.user;
    const hasSurplus = hasSurplusAcknowledger(sample, this.state.verdicts);
    if (user === undefined || hasSurplus === undefined) return false;
    const known = [...this.state.verdicts.values(), ...this.memberAccountThreads.values()];
    const suspects = this.externalReplicaUuids.filter(
      (uuid) => !known.some((verdict) => verdict?.uuid === uuid),
    );
    if (!hasSurplus) suspects.forEach((uuid) => this.clearOffences(uuid, user));
    const [uuid] = suspects;
    if (!hasSurplus || uuid === undefined) return false;
    const host = sample.replicas.find((replica) => replica.uuid === uuid)?.host || "unknown";
    this.recordOffence({ user, host }, uuid);
    await this.mysqld.stopReplica(uuid);
    return true;
  }

  /** @param user limits this to the offences of one account */
  private clearOffences(uuid: string | undefined, user?: string): void {
    if (uuid === undefined) return;
    this.offences = this.offences.filter((one) => one.uuid !== uuid || one.user !== (user ?? one.user));
  }

  private async evict(thread: BinlogDumpThread, { mode, uuid }: DumpThreadVerdict): Promise<void> {
    if (mode === "unknown") {
      const client = formatClient(thread);
      this.log("disconnecting a binary log client to find out whether it is semi-synchronous", { client });
      return this.disconnect(thread, "stagger");
    }
    if (this.evictedThreadIds.has(thread.id)) return this.disconnect(thread, "throttle");
    this.evictedThreadIds.add(thread.id);
    const isRepeated = this.recordOffence(thread, uuid);
    if (uuid === undefined) return this.disconnect(thread, "throttle");
    if (isRepeated) await this.delayLogins(thread, "throttle");
    await this.mysqld.stopReplica(uuid);
  }

  /** Returns whether the client has been disconnected within the last minute. */
  private recordOffence({ user, host }: Client, uuid: string | undefined): boolean {
    const client = formatClient({ user, host });
    this.log("disconnecting an external semi-synchronous replica: only members may acknowledge commits", {
      client,
      uuid,
    });
    const atMs = Date.now();
    const previous = this.offences.find((offence) => formatClient(offence) === client);
    const others = this.offences.filter((offence) => offence !== previous);
    this.offences = [{ user, host, uuid, atMs }, ...others].slice(0, MAX_REPORTS);
    return previous !== undefined && atMs - previous.atMs < DELAY_LASTS_MS.throttle;
  }

  private async disconnect(thread: BinlogDumpThread, kind: LoginDelay["kind"]): Promise<void> {
    await this.delayLogins(thread, kind);
    await this.mysqld.disconnect(thread.id);
  }

  private async delayLogins(thread: BinlogDumpThread, kind: LoginDelay["kind"]): Promise<void> {
    // The members' account has CONNECTION_ADMIN, so mysqld does not run init_connect for it.
    if (!thread.isExternal) return;
    const client = formatClient(thread);
    const delay = { client, kind, untilMs: Date.now() + DELAY_LASTS_MS[kind] };
    const others = this.delays.filter((other) => other.client !== client || other.kind !== kind);
    const expire = (): void => void this.setDelays(this.delays.filter((other) => other !== delay));
    setTimeout(expire, DELAY_LASTS_MS[kind]).unref();
    await this.setDelays(kind === "throttle" ? [delay, ...others] : [...others, delay]);
  }

  /** Never rejects: a client has to be disconnected even if its return cannot be delayed. */
  private async setDelays(delays: readonly LoginDelay[]): Promise<void> {
    this.delays = delays;
    await this.mysqld
      .delayLogins(delays)
      .catch((error: unknown) =>
        this.log("failed to set the login delays for binary log clients", { error: getErrorMessage(error) }),
      );
  }
}
