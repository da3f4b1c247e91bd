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
  readonly judge: Pick<InvariantChecker, "checkServingPrimary">;
  /** The primary's EndpointSlice. */
  readonly slice: { readonly member: string };
}

interface CommitProgress {
  at: number;
  committed: number;
  wires: number;
  progressAt: number;
}

export class SimulatedClients {
  ok = 0;
  unknown = 0;
  refused = 0;
  paused = false;

  constructor(
    private readonly sim: SimulatedClientsHost,
    everyMs: number,
  ) {
    for (let writer = 0; writer < WRITERS; writer++) sim.clock.after(500, () => this.runWriter(everyMs));
    for (const member of sim.members)
      sim.clock.after(80, () => this.nudge(member, { at: 0, committed: 0, wires: 0, progressAt: 0 }));
  }

  private runWriter(everyMs: number): void {
    const { random, clock } = this.sim;
    const pause = random.between(everyMs * 0.4, everyMs * 1.6);
    if (this.paused) return clock.after(pause, () => this.runWriter(everyMs));
    let over = false;
    const again = (): void => {
      if (over) return;
      over = true;
      clock.after(pause, () => this.runWriter(everyMs));
    };
    if (this.write(this.chooseMember(), again)) clock.after(COMMIT_TIMEOUT_MS, again);
    else again();
  }

  private chooseMember(): SimulatedMember {
    const { random, slice, members } = this.sim;
    const published = members.find(({ name }) => name === slice.member);
    return published !== undefined && random.odds(0.7) ? published : random.pick(members);
  }

  /** Returns false if the member does not accept writes. */
  write(member: SimulatedMember, then: () => void): boolean {
    const { mysqld } = member;
    if (!mysqld.openForWrites || mysqld.full || mysqld.stoppedUntil > this.sim.clock.now) {
      this.refused++;
      return false;
    }
    this.sim.judge.checkServingPrimary(member.name);
    mysqld.write("client", (outcome) => {
      if (outcome === "ok") this.ok++;
      else this.unknown++;
      then();
    });
    return true;
  }

  /**
   * If commits are stuck or a semi-sync replica has connected, writes a row whose acknowledgement releases
   * the waiting commits (mysql.md, Lost acknowledgements).
   */
  private nudge(member: SimulatedMember, last: CommitProgress): void {
    const { clock } = this.sim;
    const { mysqld, agent } = member;
    const { now } = clock;
    const seen: CommitProgress = {
      at: last.at,
      committed: mysqld.volume.committed,
      wires: mysqld.wires.size,
      progressAt: hasProgressed(mysqld, last) ? now : last.progressAt,
    };
    const canNudge = agent !== undefined && acceptsNudges(mysqld, now);
    const leads = agent?.state.role.role === "leader" && member.stalledUntil <= now;
    const stuck = mysqld.waiting > 0 && last.committed === seen.committed;
    const due = last.wires !== seen.wires || now - last.at > 300;
    if (canNudge && leads && stuck && due) {
      mysqld.write("nudge");
      seen.at = now;
    }
    if (canNudge && leads && now - seen.progressAt > STALLED_MS) {
      seen.progressAt = now;
      agent.post({ type: "stalled", term: agent.state.durable.term });
    }
    clock.after(90, () => this.nudge(member, seen));
  }
}

const acceptsNudges = (mysqld: SimulatedMember["mysqld"], now: number): boolean =>
  mysqld.up && !mysqld.full && !mysqld.superReadOnly && mysqld.semisync && mysqld.stoppedUntil <= now;

const hasProgressed = (mysqld: SimulatedMember["mysqld"], last: CommitProgress): boolean =>
  mysqld.waiting === 0 || last.committed !== mysqld.volume.committed;
