/**
 * Polls every agent's status to check that terms never decrease and that no primary serves after a newer one.
 */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { FaultTestCluster } from "./cluster";
import { sleep } from "../../kit/waits";

/**
 * A status response, with the monotonic times in milliseconds of request (`askedAt`) and receipt (`hadAt`).
 */
export interface AgentStatusSample {
  readonly askedAt: number;
  readonly hadAt: number;
  readonly status: Pick<MemberStatus, "name" | "memberId" | "role" | "ready" | "term">;
}

/** Checks each sample against the earlier ones. */
export class LeadershipChecker {
  /** The highest term that each member ID has reported, and when that response arrived. */
  private readonly terms = new Map<string, { term: number; hadAt: number }>();
  /** The newest primary that has served, and when its first response arrived. */
  private newest: { term: number; name: string; hadAt: number } | undefined;

  /**
   * Returns the sample's violations of I3 and I7. A sample is compared only with responses that arrived
   * before its request was sent.
   */
  check({ askedAt, hadAt, status }: AgentStatusSample): string[] {
    const wrong: string[] = [];
    const { memberId, name, term } = status;
    const before = this.terms.get(memberId);
    if (before !== undefined && before.hadAt < askedAt && term < before.term)
      wrong.push(`the term of ${name} went back from ${before.term} to ${term}`);
    if (before === undefined || term > before.term) this.terms.set(memberId, { term, hadAt });
    return status.role === "primary" && status.ready
      ? [...wrong, ...this.checkPrimary(name, term, { askedAt, hadAt })]
      : wrong;
  }

  private checkPrimary(
    name: string,
    term: number,
    { askedAt, hadAt }: Pick<AgentStatusSample, "askedAt" | "hadAt">,
  ): string[] {
    const { newest } = this;
    if (newest === undefined || term > newest.term) {
      this.newest = { term, name, hadAt };
      return [];
    }
    if (newest.hadAt < askedAt && term < newest.term)
      return [`${name} serves as primary of term ${term} after ${newest.name} served in term ${newest.term}`];
    if (newest.term === term && newest.name !== name)
      return [`${name} and ${newest.name} both serve as primary of term ${term}`];
    return [];
  }
}

/** Polls all members until it is stopped. */
export class LeadershipMonitor {
  readonly wrong: string[] = [];
  /** The last status of each member. */
  readonly last = new Map<string, MemberStatus>();
  private readonly checker = new LeadershipChecker();
  private running = true;
  private readonly loops: Promise<unknown>;

  constructor(
    private readonly cluster: FaultTestCluster,
    private readonly everyMs = 150,
  ) {
    this.loops = Promise.all(cluster.members.map(({ name }) => this.pollMember(name)));
  }

  async stop(): Promise<void> {
    this.running = false;
    await this.loops;
  }

  private async pollMember(name: string): Promise<void> {
    const member = this.cluster.member(name);
    while (this.running) {
      const askedAt = performance.now();
      const status = await member.status(3_000).catch(() => undefined);
      if (status !== undefined) {
        this.wrong.push(...this.checker.check({ askedAt, hadAt: performance.now(), status }));
        this.last.set(name, status);
      }
      await sleep(this.everyMs);
    }
  }
}
