/**
 * Simulated clients that write unique rows. They usually use the published primary, but often try other
 * members, because a stale primary must never return OK. Also writes the leader's nudge rows, as the agent
 * does.
 */
import type { SimulatedMember } from "./member";
import type { SimulatedClock } from "./clock";
import type { InvariantChecker } from "./invariants";
import type { SeededRandom } from "./random";

const WRITERS = 3;
/** After this time, a client abandons its commit and opens a new connection. */
const COMMIT_TIMEOUT_MS = 1_500;

/** Commits that wait this long trigger a switchover (protocol.md, Stalled primaries: 10 s). */
const STALLED_MS = 4_000;

export interface SimulatedClientsHost {
  readonly clock: SimulatedClock;
  readonly random: SeededRandom;
  readonly members: readonly SimulatedMember[];
  readonly checker: Pick<InvariantChecker, "checkServingPrimary">;
  /** The primary's EndpointSlice. */
  readonly endpointSlice: { readonly member: string };
}

interface CommitProgress {
  nudgedAt: number;
  committedCount: number;
  dumpThreadCount: number;
  progressAt: number;
}

export class SimulatedClients {
  okWrites = 0;
  unknownOutcomes = 0;
  rejectedWrites = 0;
  isPaused = false;

  constructor(
    private readonly sim: SimulatedClientsHost,
    intervalMs: number,
  ) {
    for (let writer = 0; writer < WRITERS; writer++)
      sim.clock.runAfter(500, () => this.runWriter(intervalMs));
    for (const member of sim.members)
      sim.clock.runAfter(80, () =>
        this.nudgeStuckCommits(member, { nudgedAt: 0, committedCount: 0, dumpThreadCount: 0, progressAt: 0 }),
      );
  }

  private runWriter(intervalMs: number): void {
    const { random, clock } = this.sim;
    const pause = random.between(intervalMs * 0.4, intervalMs * 1.6);
    if (this.isPaused) return clock.runAfter(pause, () => this.runWriter(intervalMs));
    let over = false;
    const again = (): void => {
      if (over) return;
      over = true;
      clock.runAfter(pause, () => this.runWriter(intervalMs));
    };
    if (this.write(this.chooseMember(), again)) clock.runAfter(COMMIT_TIMEOUT_MS, again);
    else again();
  }

  private chooseMember(): SimulatedMember {
    const { random, endpointSlice, members } = this.sim;
    const published = members.find(({ name }) => name === endpointSlice.member);
    return published !== undefined && random.chance(0.7) ? published : random.pick(members);
  }

  /** Returns false if the member does not accept writes. */
  write(member: SimulatedMember, then: () => void): boolean {
    const { mysqld } = member;
    if (!mysqld.openForWrites || mysqld.isDiskFull || mysqld.stoppedUntil > this.sim.clock.now) {
      this.rejectedWrites++;
      return false;
    }
    this.sim.checker.checkServingPrimary(member.name);
    mysqld.write("client", (outcome) => {
      if (outcome === "ok") this.okWrites++;
      else this.unknownOutcomes++;
      then();
    });
    return true;
  }

  /**
   * If commits are stuck or a semi-sync replica has connected, writes a row whose acknowledgement releases
   * the waiting commits (mysql.md, Lost acknowledgements).
   */
  private nudgeStuckCommits(member: SimulatedMember, last: CommitProgress): void {
    const { clock } = this.sim;
    const { mysqld, agent } = member;
    const { now } = clock;
    const seen: CommitProgress = {
      nudgedAt: last.nudgedAt,
      committedCount: mysqld.volume.committedCount,
      dumpThreadCount: mysqld.dumpThreads.size,
      progressAt: hasProgressed(mysqld, last) ? now : last.progressAt,
    };
    const canNudge = agent !== undefined && acceptsNudges(mysqld, now);
    const isLeader = agent?.state.role.role === "leader" && member.stalledUntil <= now;
    const stuck = mysqld.waitingCommits > 0 && last.committedCount === seen.committedCount;
    const due = last.dumpThreadCount !== seen.dumpThreadCount || now - last.nudgedAt > 300;
    if (canNudge && isLeader && stuck && due) {
      mysqld.write("nudge");
      seen.nudgedAt = now;
    }
    if (canNudge && isLeader && now - seen.progressAt > STALLED_MS) {
      seen.progressAt = now;
      agent.post({ type: "stalled", term: agent.state.durable.term });
    }
    clock.runAfter(90, () => this.nudgeStuckCommits(member, seen));
  }
}

const acceptsNudges = (mysqld: SimulatedMember["mysqld"], now: number): boolean =>
  mysqld.isUp && !mysqld.isDiskFull && !mysqld.superReadOnly && mysqld.semisync && mysqld.stoppedUntil <= now;

const hasProgressed = (mysqld: SimulatedMember["mysqld"], last: CommitProgress): boolean =>
  mysqld.waitingCommits === 0 || last.committedCount !== mysqld.volume.committedCount;
