/**
 * Checks invariants I1-I13 (protocol.md) independently of the Raft core. The checker reads every disk,
 * records every acknowledged commit and runs at every step of the simulation.
 */
import { computeElectionQuorum } from "../../api/plan/quorum";
import { getInstanceName } from "../../api/kinds/names";
import type { RaftConfiguration, DurableRaftState, RaftMessage, RaftState } from "../../agent/raft/core";
import { isPartOfHistory, TransactionSet, type SimulatedTransaction } from "./gtids";
import type { SimulationGroundTruth } from "./truth";

export class InvariantViolation extends Error {}

interface ElectionWin {
  readonly clusterId: string;
  readonly term: number;
  readonly member: string;
  readonly memberId: string;
  readonly received: TransactionSet;
}
interface AcknowledgedCommit {
  readonly clusterId: string;
  readonly tx: SimulatedTransaction;
  readonly member: string;
  readonly memberId: string;
  /** The commit did not wait for a replica. It may be lost, but an event must then report it. */
  readonly isLossy: boolean;
}
interface GrantedVote {
  readonly candidate: string;
  readonly abstain: boolean;
  readonly lastTerm: number;
  readonly received: readonly SimulatedTransaction[];
}

interface WritableTerm {
  readonly term: number;
  readonly member: string;
}
const NONE: WritableTerm = { term: 0, member: "" };
/** Terms are unique within one cluster only. */
const toTermKey = (clusterId: string, term: number): string => `${clusterId}/${term}`;

export class InvariantChecker {
  readonly acknowledgedCommits: AcknowledgedCommit[] = [];
  readonly electionWins: ElectionWin[] = [];
  readonly writableTerms = new Map<string, string>();
  configChanges = 0;
  quorumRecoveries = 0;
  private readonly newestByCluster = new Map<string, WritableTerm>();
  /** The cluster and term in which each member's mysqld last became writable. */
  private readonly writableTermByMember = new Map<
    string,
    { readonly clusterId: string; readonly term: number }
  >();
  private readonly votes = new Map<string, string>();
  private readonly grantedVotes = new Map<string, GrantedVote>();
  /** The highest term for which each member disclosed its GTID set, by granting or requesting a vote. */
  private readonly disclosedTerms = new Map<string, number>();
  private readonly configByMember = new Map<string, RaftConfiguration>();
  readonly membersWithStoppedClock = new Set<string>();
  private readonly versionByMemberAndTerm = new Map<string, number>();
  private readonly excludedReplicas = new Set<string>();
  /** By source and removed member: the length of the source's binary log when the member was excluded. */
  private readonly exclusionPositions = new Map<string, number>();
  checkCount = 0;
  /** The number of commits that an asynchronous cluster had lost when it last settled. */
  lostCommits = 0;

  constructor(private readonly truth: SimulationGroundTruth) {}

  /** The newest term that became writable in the controller's cluster. */
  get newestWritableTerm(): WritableTerm {
    return this.newestByCluster.get(this.truth.clusterId()) ?? NONE;
  }

  private fail(invariant: string, what: string): never {
    throw new InvariantViolation(`${invariant}: ${what}`);
  }

  /** I3, I4: checks the state that is about to be written to `state.json`. */
  checkPersistedState(before: DurableRaftState, after: DurableRaftState): void {
    if (before.memberId !== after.memberId) return;
    this.checkTermAndVote(before, after);
    for (const { member } of before.removedVoters)
      if (!after.removedVoters.some((one) => one.member === member))
        this.recordExclusionPosition(before, member);
    this.checkStoredConfiguration(before, after);
  }

  private checkTermAndVote(before: DurableRaftState, after: DurableRaftState): void {
    this.checkCount++;
    if (after.term < before.term)
      this.fail("I3", `${after.memberId}: term ${before.term} -> ${after.term} on disk`);
    const changed = after.term === before.term && before.vote !== undefined && before.vote !== after.vote;
    if (changed)
      this.fail("I4", `${after.memberId}: vote of term ${after.term} ${before.vote} -> ${after.vote}`);
  }

  private checkStoredConfiguration(before: DurableRaftState, after: DurableRaftState): void {
    if (after.formerClusterIds.length > before.formerClusterIds.length) {
      if (after.config !== undefined) this.recordQuorumRecovery(before.clusterId, after);
      return; // The configurations of different clusters are not comparable.
    }
    const [old, config] = [before.config, after.config];
    if (config !== undefined) {
      this.configByMember.set(after.memberId, config);
      this.versionByMemberAndTerm.set(`${after.memberId} ${config.term}`, config.version);
    }
    if (old !== undefined && (config === undefined || isOlder(config, old)))
      this.fail("I12", `${after.memberId} reverted to an older configuration`);
  }

  private recordExclusionPosition({ memberId }: DurableRaftState, left: string): void {
    const [name = ""] = this.truth.findMembersById([memberId]).map((one) => one.name);
    if (name !== "")
      this.exclusionPositions.set(`${name}/${left}`, this.truth.mysqld(name).volume.binlog.length);
  }

  /** The new cluster guarantees only the survivor's commits. An administrator accepted losing the rest. */
  private recordQuorumRecovery(old: string, { clusterId, memberId }: DurableRaftState): void {
    this.quorumRecoveries++;
    const [name = ""] = this.truth.findMembersById([memberId]).map((one) => one.name);
    const { received } = this.truth.mysqld(name);
    for (const commit of [...this.acknowledgedCommits])
      if (commit.clusterId === old && received.hasTransaction(commit.tx))
        this.acknowledgedCommits.push({ ...commit, clusterId });
  }

  /** I3, I4: checks an outgoing message. For a granted vote, `to` is the candidate. */
  checkSentMessage(member: string, message: RaftMessage, to: string | undefined): void {
    const disk = this.truth.durable(member);
    if ("term" in message && message.type !== "preVote" && message.term > disk.term)
      this.fail(
        "I3",
        `${member} sends ${message.type} of term ${message.term}, but its disk has ${disk.term}`,
      );
    if (message.type === "vote") this.disclosedTerms.set(disk.memberId, message.term);
    const term = getGrantedTerm(message);
    if (term === undefined || to === undefined) return;
    this.disclosedTerms.set(disk.memberId, term);
    if (disk.vote !== to || disk.term !== term)
      this.fail("I4", `${member} grants ${to} its vote in term ${term}, but its disk has vote ${disk.vote}`);
    this.countVote(disk, term, to);
    this.recordGrant(member, term, to);
  }

  private countVote({ memberId: voter, clusterId }: DurableRaftState, term: number, candidate: string): void {
    this.checkCount++;
    const key = `${voter}/${toTermKey(clusterId, term)}`;
    const before = this.votes.get(key);
    if (before !== undefined && before !== candidate)
      this.fail("I4", `${voter} voted for ${before} and ${candidate} in term ${term}`);
    this.votes.set(key, candidate);
  }

  private recordGrant(member: string, term: number, candidate: string): void {
    const { abstain, clusterId } = this.truth.durable(member);
    const { received } = this.truth.mysqld(member);
    const key = `${member}/${toTermKey(clusterId, term)}`;
    if (!this.grantedVotes.has(key))
      this.grantedVotes.set(key, {
        candidate,
        abstain,
        lastTerm: received.highestNumber(clusterId),
        // Local statements have no guarantee, and may be missing from the set on which the vote was based.
        received: [...received.byGtid.values()].filter(isPartOfHistory),
      });
  }

  /** Checks a step of the Raft core, including election wins and configuration changes. */
  checkStep(member: string, before: RaftState, after: RaftState): void {
    if (after.durable.term < before.durable.term) this.fail("I3", `${member}: term went back in memory`);
    if (after.durable.errantGtids !== "" && this.servesReads(member))
      this.fail("I9", `${member} serves reads though it holds ${after.durable.errantGtids}`);
    if (after.role.role === "leader" && before.role.role !== "leader")
      this.checkElectionWin(member, after, before);
    const [old, config] = [before.durable.config, after.durable.config];
    if (after.role.role === "leader" && before.role.role === "leader" && old !== config)
      this.checkConfigurationChange(member, before, after);
  }

  private servesReads(member: string): boolean {
    const { isUp, offline } = this.truth.mysqld(member);
    return isUp && !offline;
  }

  /** I12: checks a leader's new configuration. */
  private checkConfigurationChange(
    member: string,
    { durable: before }: RaftState,
    { durable: after }: RaftState,
  ): void {
    const [old, config] = [before.config, after.config];
    if (old === undefined || config === undefined)
      return this.fail("I12", `${member} leads without a configuration`);
    this.checkCount++;
    this.configChanges++;
    const added = config.voters.filter((id) => !old.voters.includes(id));
    const gone = old.voters.filter((id) => !config.voters.includes(id));
    if (added.length + gone.length > 1)
      this.fail("I12", `${member} changes more than one voter: ${old.voters} -> ${config.voters}`);
    // A leader whose clock stood still cannot know that its voters have since stored a successor's configuration.
    const isUnaware = this.membersWithStoppedClock.has(member);
    const has = old.voters.filter(
      (id) => this.hasStored(id, old) || (isUnaware && this.hasEverStored(id, old)),
    );
    if (old.term !== after.term || has.length < computeElectionQuorum(old.voters.length))
      this.fail(
        "I12",
        `${member} replaces configuration ${old.term}.${old.version}, stored by ${has.length} of ${old.voters.length} voters`,
      );
    for (const commit of this.acknowledgedCommits)
      if (commit.clusterId === after.clusterId && !commit.isLossy)
        this.checkQuorumOverlap(commit.tx, config, `${member} changes the voters to ${config.voters}`);
  }

  /** A member that stored the configuration and then lost its volume counts, because it never votes again. */
  private hasStored(id: string, { term, version }: RaftConfiguration): boolean {
    const stored = this.configByMember.get(id);
    return stored !== undefined && stored.term === term && stored.version >= version;
  }

  private hasEverStored(id: string, { term, version }: RaftConfiguration): boolean {
    return (this.versionByMemberAndTerm.get(`${id} ${term}`) ?? -1) >= version;
  }

  /**
   * I12: every possible majority contains a member that has the transaction. `(holders) + (votes that need
   * data) > data voters`.
   */
  private checkQuorumOverlap(
    tx: SimulatedTransaction,
    { voters, witnesses }: RaftConfiguration,
    what: string,
  ): void {
    if (!this.truth.isDataIntact()) return; // After data loss, the abstention rule provides this guarantee.
    const data = this.truth.findMembersById(voters.filter((id) => !witnesses.includes(id)));
    const holders = data.filter(({ name }) => this.truth.mysqld(name).received.hasTransaction(tx)).length;
    if (holders + computeElectionQuorum(voters.length) - witnesses.length <= voters.length - witnesses.length)
      this.fail(
        "I12",
        `${what}: ${tx.gtid} is held by ${holders} of ${voters.length - witnesses.length} data voters`,
      );
  }

  private checkElectionWin(member: string, state: RaftState, before: RaftState): void {
    this.checkCount++;
    const { term, memberId, clusterId } = state.durable;
    const other = this.electionWins.find((win) => win.clusterId === clusterId && win.term === term);
    if (other?.member === member) this.fail("I3", `${member} leads term ${term} again after stepping down`);
    if (other !== undefined) this.fail("I4", `${other.member} and ${member} both won term ${term}`);
    this.countVote(state.durable, term, memberId);
    const { received } = this.truth.mysqld(member);
    const own = { lastTerm: received.highestNumber(clusterId), received };
    if (before.role.role === "candidate") {
      const voters = [...this.grantedVotes].filter(
        ([key, grant]) => key.endsWith(`/${toTermKey(clusterId, term)}`) && grant.candidate === memberId,
      );
      for (const [key, grant] of voters)
        this.checkWinnerUpToDate(own, grant, `${member} won term ${term} by the vote ${key}`);
    }
    this.electionWins.push({ clusterId, term, member, memberId, received: received.copy() });
  }

  private checkWinnerUpToDate(
    winner: { lastTerm: number; received: TransactionSet },
    grant: GrantedVote,
    who: string,
  ): void {
    if (grant.abstain || winner.lastTerm > grant.lastTerm) return;
    if (winner.lastTerm < grant.lastTerm)
      this.fail("I11", `${who}, which has a later barrier (${grant.lastTerm} > ${winner.lastTerm})`);
    const missing = grant.received.find((tx) => !winner.received.hasTransaction(tx));
    if (missing !== undefined) this.fail("I11", `${who}, which holds ${missing.gtid} that the winner lacks`);
  }

  /** I7: the primary's clients must not reach a mysqld that still serves as a replica. */
  checkPublication(member: string, term: number): void {
    this.checkCount++;
    const { isUp, offline } = this.truth.mysqld(member);
    if (isUp && !offline && this.writableTermByMember.get(member)?.term !== term)
      this.fail("I7", `${member} is published in term ${term} while it accepts readers`);
  }

  /** I1, I5: called just before the primary of `term` disables offline_mode. */
  checkPrimaryOpening(member: string, term: number): void {
    this.checkCount++;
    const mysqld = this.truth.mysqld(member);
    const { config, clusterId } = this.truth.durable(member);
    const other = this.writableTerms.get(toTermKey(clusterId, term));
    if (other !== undefined && other !== member)
      this.fail("I4", `${other} and ${member} both opened term ${term}`);
    this.writableTerms.set(toTermKey(clusterId, term), member);
    this.writableTermByMember.set(member, { clusterId, term });
    const executed = TransactionSet.fromList(mysqld.volume.binlog.slice(0, mysqld.volume.committedCount));
    const lost = this.acknowledgedCommits.find(
      (one) => one.clusterId === clusterId && !one.isLossy && !executed.hasTransaction(one.tx),
    );
    if (lost !== undefined)
      this.fail("I1", `${member} opens term ${term} without ${lost.tx.gtid}, acknowledged on ${lost.member}`);
    const { k } = config ?? { k: 0 };
    if (!executed.hasGtid(`${clusterId}:${term}`))
      this.fail("I5", `${member} opens term ${term} without its barrier`);
    if (mysqld.semisync !== k > 0 || mysqld.requiredAcks !== k)
      this.fail("I5", `${member} opens with k=${mysqld.requiredAcks}, semi-sync ${mysqld.semisync}`);
    if (mysqld.volume.isFlushRelaxed) this.fail("I5", `${member} opens with relaxed flushes`);
    if (term > (this.newestByCluster.get(clusterId) ?? NONE).term)
      this.newestByCluster.set(clusterId, { term, member });
  }

  /** Called when a member returns OK to a client. */
  checkAcknowledgedCommit(member: string, tx: SimulatedTransaction, ackers: readonly string[]): void {
    this.checkCount++;
    const durable = this.truth.durable(member);
    // The member may just have learned of a quorum recovery. The commit still belongs to the old cluster.
    const { term, clusterId } = this.writableTermByMember.get(member) ?? {
      ...NONE,
      clusterId: durable.clusterId,
    };
    const config = durable.clusterId === clusterId ? durable.config : undefined;
    const isLossy = config?.lossy === true;
    this.acknowledgedCommits.push({ clusterId, tx, member, memberId: durable.memberId, isLossy });
    const k = config?.k ?? 0;
    if (ackers.length < k)
      this.fail("I5", `${member} returns OK for ${tx.gtid} with ${ackers.length} of ${k} acknowledgements`);
    if (isLossy) return;
    if (k > 0) this.checkTwoZones(member, tx, ackers);
    if (config !== undefined) this.checkQuorumOverlap(tx, config, `${member} returns OK`);
    for (const win of this.electionWins)
      if (win.clusterId === clusterId && win.term > term && !win.received.hasTransaction(tx))
        this.fail(
          "I2",
          `${member} returns OK for ${tx.gtid} in term ${term}; ${win.member} won term ${win.term} without it`,
        );
  }

  private checkTwoZones(member: string, tx: SimulatedTransaction, ackers: readonly string[]): void {
    const zones = this.truth.getGuaranteedZones(member);
    if (zones && ackers.every((name) => zones[name] === zones[member]))
      this.fail("I13", `${member} returns OK for ${tx.gtid}, which only ${zones[member]} has: ${ackers}`);
  }

  /** Records that a source has stopped (`out`) or resumed reading the member's acknowledgements. */
  recordExclusion(source: string, member: string, out: boolean): void {
    const key = `${source}/${getInstanceName(member)}`;
    if (out) this.excludedReplicas.add(key);
    else this.excludedReplicas.delete(key);
  }

  /**
   * I6: a source may count acknowledgements only from a voter, or from a removed member that it is still
   * excluding.
   */
  checkReplicaAcknowledgement(source: string, voter: string, upTo: number): void {
    this.checkCount++;
    if (!this.truth.mysqld(source).semisync) return;
    const { config, removedVoters } = this.truth.durable(source);
    if (this.excludedReplicas.has(`${source}/${getInstanceName(voter)}`))
      this.fail("I6", `${source} counts an acknowledgement from ${voter}, which it had excluded`);
    if (removedVoters.some(({ member }) => member === voter)) return;
    // The acknowledgement was sent before the exclusion, so it covers nothing after the next marker.
    if (upTo <= (this.exclusionPositions.get(`${source}/${voter}`) ?? -1)) return;
    if (config !== undefined && (!config.voters.includes(voter) || config.witnesses.includes(voter)))
      this.fail("I6", `${source} counts an acknowledgement from ${voter}, which is not a data voter`);
  }

  /** I8: called before a replica writes transactions from the leader of `term` to its relay log. */
  checkRelayLogWrite(member: string, term: number): void {
    const shown = this.disclosedTerms.get(this.truth.durable(member).memberId) ?? 0;
    if (term < shown)
      this.fail(
        "I8",
        `${member} receives from term ${term} after it disclosed its GTID set for term ${shown}`,
      );
  }

  /** I8, I9: called when a member starts replicating from the leader of `term`. */
  checkReplicationStart(member: string, leader: string, term: number): void {
    this.checkCount++;
    if (term < this.truth.durable(member).term)
      this.fail("I8", `${member} resumes receiving from term ${term}`);
    const [mysqld, source] = [this.truth.mysqld(member), this.truth.mysqld(leader)];
    if (mysqld.semisync || !mysqld.superReadOnly) this.fail("I7", `${member} follows while it is not fenced`);
    const { clusterId } = this.truth.durable(member);
    const win = this.electionWins.find((one) => one.clusterId === clusterId && one.term === term);
    if (win?.member !== leader)
      this.fail("I8", `${member} follows ${leader} in term ${term}, won by ${win?.member}`);
    // The leader has lost its data since the election.
    if (this.truth.durable(leader).memberId !== win.memberId || source.volume.wasEmptied) return;
    const theirs = new Set(source.volume.binlog);
    for (const tx of mysqld.received.byGtid.values())
      if (tx.kind !== "flush" && !win.received.hasTransaction(tx) && !theirs.has(tx))
        this.fail("I9", `${member} follows ${leader} though it holds ${tx.gtid} that ${leader} lacks`);
  }

  /** I7: called when a member serves a client as the primary. */
  checkServingPrimary(member: string): void {
    this.checkCount++;
    const { term, clusterId } = this.writableTermByMember.get(member) ?? { ...NONE, clusterId: "" };
    if (this.truth.clocksJumped()) return;
    const late = this.truth.now() - this.truth.leaseUntil(member);
    if (late > this.truth.fenceMs)
      this.fail("I7", `${member} serves ${late.toFixed(0)} ms after its lease expired (term ${term})`);
    const newest = this.newestByCluster.get(clusterId) ?? NONE;
    if (term < newest.term)
      this.fail("I7", `${member} serves in term ${term} though ${newest.member} opened ${newest.term}`);
  }

  /** I10: in a settled cluster all members are equal and have every acknowledged commit. */
  checkSettledCluster(members: readonly string[], leader: string): void {
    const reference = this.truth.mysqld(leader).received;
    const gone = this.acknowledgedCommits.filter(
      ({ tx, clusterId }) => clusterId === this.truth.clusterId() && !reference.hasTransaction(tx),
    );
    this.lostCommits = gone.length;
    for (const { tx, member, memberId, isLossy } of gone) {
      if (!isLossy) this.fail("I1", `${tx.gtid}, acknowledged on ${member}, is missing after settling`);
      // A member that was removed together with its volume has nothing left to report.
      const hasVolume = this.truth.durable(member).memberId === memberId;
      if (hasVolume && !this.truth.isReportedDiscarded(tx))
        this.fail("I1", `${tx.gtid}, acknowledged on ${member}, was lost, but no event reports it`);
    }
    for (const member of members) {
      const { received } = this.truth.mysqld(member);
      const extra = [...received.byGtid.values()].find((tx) => !reference.hasTransaction(tx));
      if (extra !== undefined)
        this.fail(
          "I10",
          `after settling, ${member} holds ${extra.gtid}, which is missing or different on ${leader}`,
        );
      if (received.size !== reference.size)
        this.fail("I10", `after settling, ${member} has ${received.size} of ${reference.size} transactions`);
      this.checkExecutionOrder(member, leader);
    }
  }

  /** I10: the same transactions in another order can give different data. */
  private checkExecutionOrder(member: string, leader: string): void {
    // A write on a replica that is elected before it is noticed reaches the other members later.
    const listOrdered = (name: string) => this.truth.mysqld(name).volume.binlog.filter(isPartOfHistory);
    const history = listOrdered(leader);
    const misplaced = listOrdered(member).find((tx, at) => tx !== history[at]);
    if (misplaced !== undefined) this.fail("I10", `${member} executed ${misplaced.gtid} out of order`);
  }
}

function getGrantedTerm(message: RaftMessage): number | undefined {
  if (message.type === "timeoutNow" && message.votedIf !== undefined) return message.term + 1;
  return message.type === "voteReply" && message.granted ? message.term : undefined;
}

const isOlder = (a: RaftConfiguration, b: RaftConfiguration): boolean =>
  a.term < b.term || (a.term === b.term && a.version < b.version);

export const describeRaftPhase = (state: RaftState): string =>
  state.role.role === "leader" ? state.role.phase : state.role.role;
