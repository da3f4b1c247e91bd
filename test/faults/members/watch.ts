/**
 * Polls every agent's status to check that terms never decrease and that no primary serves after a newer one.
 */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { FaultTestCluster } from "./cluster";
import { sleep } from "../../kit/waits";
import type { FaultTestMember } from "./member";

const POLL_INTERVAL_MS = 150;

/** A status response. The times are monotonic, in milliseconds. */
export interface AgentStatusSample {
  readonly requestedAt: number;
  readonly receivedAt: number;
  readonly status: Pick<MemberStatus, "name" | "memberId" | "role" | "ready" | "term">;
}

/** Checks each sample against the earlier ones. */
export class LeadershipChecker {
  /** The highest term that each member ID has reported, and when that response arrived. */
  private readonly highestTerms = new Map<string, { term: number; receivedAt: number }>();
  /** The newest primary that has served, and when its first response arrived. */
  private newestPrimary: { term: number; name: string; receivedAt: number } | undefined;

  /**
   * Returns the sample's violations of I3 and I7. A sample is compared only with responses that arrived
   * before its request was sent.
   */
  check({ requestedAt, receivedAt, status }: AgentStatusSample): string[] {
    const problems: string[] = [];
    const { memberId, name, term } = status;
    const before = this.highestTerms.get(memberId);
    if (before !== undefined && before.receivedAt < requestedAt && term < before.term)
      problems.push(`the term of ${name} went back from ${before.term} to ${term}`);
    if (before === undefined || term > before.term) this.highestTerms.set(memberId, { term, receivedAt });
    return status.role === "primary" && status.ready
      ? [...problems, ...this.checkPrimary(name, term, { requestedAt, receivedAt })]
      : problems;
  }

  private checkPrimary(
    name: string,
    term: number,
    { requestedAt, receivedAt }: Pick<AgentStatusSample, "requestedAt" | "receivedAt">,
  ): string[] {
    const { newestPrimary } = this;
    if (newestPrimary === undefined || term > newestPrimary.term) {
      this.newestPrimary = { term, name, receivedAt };
      return [];
    }
    if (newestPrimary.receivedAt < requestedAt && term < newestPrimary.term)
      return [
        `${name} serves as primary of term ${term} after ${newestPrimary.name} served in term ${newestPrimary.term}`,
      ];
    if (newestPrimary.term === term && newestPrimary.name !== name)
      return [`${name} and ${newestPrimary.name} both serve as primary of term ${term}`];
    return [];
  }
}

/** Polls all members until it is stopped. */
export class LeadershipMonitor {
  readonly problems: string[] = [];
  private readonly checker = new LeadershipChecker();
  private isRunning = true;
  private readonly loops: Promise<unknown>;

  constructor(cluster: FaultTestCluster) {
    this.loops = Promise.all(cluster.members.map((member) => this.pollMember(member)));
  }

  async stop(): Promise<void> {
    this.isRunning = false;
    await this.loops;
  }

  private async pollMember(member: FaultTestMember): Promise<void> {
    while (this.isRunning) {
      const requestedAt = performance.now();
      const status = await member.status(3_000).catch(() => undefined);
      if (status !== undefined)
        this.problems.push(...this.checker.check({ requestedAt, receivedAt: performance.now(), status }));
      await sleep(POLL_INTERVAL_MS);
    }
  }
}
