/** Decides which sessions have exceeded a limit, and what to do about each (docs/adr/0159). Pure. */
import { resolveSessionUser } from "../../../api/mysql/binlogAccount";
import {
  DEFAULT_REPLICATION_BLOCK_SECONDS,
  TIME_LIMIT_NAMES,
  type AccountSessionLimits,
  type ClusterSessionLimits,
  type SessionLimitName,
  type TimeLimitName,
} from "../../../api/wire/sessionLimits";
import type { Session } from "../../../api/wire/sessions";
import { groupByKey } from "../../../utils/groupBy";
import { countSessionsWaitingForAcks } from "../../mysqld/clients/processlist";
import { APPLIER_USER } from "../../replicaCluster/blockingSessions";
import type { SessionDetails } from "../sessions/list";
import { USER_LOCK } from "../sessions/lockWaits";

export interface LimitedSession extends Session, SessionDetails {
  /** It has a prepared XA transaction, or belongs to an import or export. */
  readonly isSpared: boolean;
  /** Both InnoDB and the Performance Schema report an open transaction. */
  readonly isInTransaction: boolean;
}

export interface SessionLimits {
  readonly cluster: ClusterSessionLimits;
  /** By user name. */
  readonly accounts: ReadonlyMap<string, AccountSessionLimits>;
  readonly isVoter: boolean;
}

interface LimitRule {
  readonly limit: SessionLimitName;
  readonly seconds: number;
  readonly isReportOnly: boolean;
}

export interface LimitAction extends LimitRule {
  /** `cancel` ends the statement and keeps the connection and its transaction. */
  readonly effect: "cancel" | "disconnect";
  readonly session: LimitedSession;
  /** The same violation has the same key in every decision. */
  readonly key: string;
}

/** What one decision passes to the next. */
export interface LimitHistory {
  /** When each lasting lock wait was first seen, in monotonic milliseconds. MySQL does not report that. */
  readonly waitsSinceMs: ReadonlyMap<string, number>;
  /** The keys of the actions that have been carried out. */
  readonly handled: ReadonlySet<string>;
}

export interface LimitDecision extends Pick<LimitHistory, "waitsSinceMs"> {
  readonly actions: readonly LimitAction[];
  /** No session can reach a time limit sooner. Infinity without such limits. */
  readonly nextDueSeconds: number;
}

/** A shorter pause is probably between two statements of a transaction that is making progress. */
const MIN_IDLE_BLOCKER_SECONDS = 1;
/** These cannot be cancelled, or are not a client's statement. */
const UNLIMITED_STATEMENT = /\/(commit|rollback|xa_\w+|scheduler\/event)$/;
/** KILL QUERY does not interrupt a wait for the network. */
const WAITING_FOR_CLIENT = /^(Sending to|Receiving from) client/;

export function decideLimitActions(
  listed: readonly LimitedSession[],
  limits: SessionLimits,
  { waitsSinceMs, handled }: LimitHistory,
  nowMs: number,
): LimitDecision {
  const users = [...(limits.cluster.exemptAccounts ?? []), ...limits.accounts.keys()];
  const sessions = listed.map((one) => ({ ...one, user: resolveSessionUser(one.user, users) }));
  const seen = new Map<string, number>();
  const context: DecisionContext = {
    limits,
    byId: new Map(sessions.map((session) => [session.id, session])),
    hasLasted(key, { seconds }) {
      const sinceMs = waitsSinceMs.get(key) ?? nowMs;
      seen.set(key, sinceMs);
      return nowMs - sinceMs >= seconds * 1_000;
    },
  };
  const clocks = sessions.filter((one) => isLimited(one, limits)).flatMap((one) => listClocks(one, limits));
  const reached = clocks.filter(({ session, rule }) => session.seconds >= rule.seconds);
  const overdue = reached
    .filter(({ session }) => !isCommitting(session))
    .map(({ session, rule }) => buildTimeAction(rule, session, handled));
  // Waiters go first. Otherwise their statements would run as soon as their blocker had gone.
  const actions = [...overdue.reverse(), ...findDdlActions(context), ...findReplicationActions(context)];
  const remaining = clocks.map(({ session, rule }) => rule.seconds - session.seconds);
  // A stored program that is committing now may continue afterwards.
  const needsFollowUp = reached.length > overdue.length || actions.some(({ isReportOnly }) => !isReportOnly);
  const nextDueSeconds = remaining.reduce(
    (soonest, seconds) => (seconds > 0 ? Math.min(soonest, seconds) : soonest),
    needsFollowUp ? 0 : findShortestTimeLimit(limits),
  );
  return { actions, waitsSinceMs: seen, nextDueSeconds };
}

interface DecisionContext {
  readonly limits: SessionLimits;
  readonly byId: ReadonlyMap<number, LimitedSession>;
  /** Records that the wait exists now, and tells whether every decision has seen it for as long as the limit. */
  readonly hasLasted: (key: string, rule: LimitRule) => boolean;
}

const isCommitting = (session: LimitedSession): boolean => countSessionsWaitingForAcks([session]) > 0;

const mayEnd = (session: LimitedSession, limits: SessionLimits): boolean =>
  isLimited(session, limits) && !isCommitting(session);

const isLimited = (session: LimitedSession, { cluster, accounts }: SessionLimits): boolean =>
  !session.isProtected &&
  !session.isSpared &&
  session.command !== "Killed" &&
  accounts.get(session.user)?.exempt !== true &&
  cluster.exemptAccounts?.includes(session.user) !== true;

function findRule(limit: SessionLimitName, source: ClusterSessionLimits = {}): LimitRule | undefined {
  const seconds = source[limit];
  return seconds ? { limit, seconds, isReportOnly: source.reportOnly?.includes(limit) === true } : undefined;
}

export const findDdlQueueRule = ({ cluster }: SessionLimits): LimitRule | undefined =>
  findRule("ddlQueue", cluster);

export function findReplicationRule({ cluster, isVoter }: SessionLimits): LimitRule | undefined {
  const replicationBlock = cluster.replicationBlock ?? DEFAULT_REPLICATION_BLOCK_SECONDS;
  return isVoter ? findRule("replicationBlock", { ...cluster, replicationBlock }) : undefined;
}

/** Returns Infinity if neither the cluster nor any account has one. */
export const findShortestTimeLimit = ({ cluster, accounts }: SessionLimits): number =>
  [cluster, ...accounts.values()]
    .flatMap((source) => TIME_LIMIT_NAMES.map((limit) => source[limit] || Infinity))
    .reduce((shortest, seconds) => Math.min(shortest, seconds));

/** An account's value replaces the cluster's, unless it is only being tried or comes from a tenant. */
function listTimeRules(
  limit: TimeLimitName,
  user: string,
  { cluster, accounts }: SessionLimits,
): LimitRule[] {
  const account = accounts.get(user);
  const replacesCluster =
    account?.[limit] !== undefined && !account.isTenant && account.reportOnly?.includes(limit) !== true;
  const rules = [findRule(limit, account), replacesCluster ? undefined : findRule(limit, cluster)];
  return rules.filter((rule) => rule !== undefined);
}

/** Returns the time limits towards which the session's `seconds` count. */
function listClocks(session: LimitedSession, limits: SessionLimits) {
  const { command, isInTransaction, statementKind, user } = session;
  if (statementKind === undefined) return [];
  const isIdle = command === "Sleep";
  if (isIdle ? !isInTransaction : UNLIMITED_STATEMENT.test(statementKind)) return [];
  const rules = listTimeRules(isIdle ? "idleTransaction" : "statementTime", user, limits);
  return rules.map((rule) => ({ session, rule }));
}

function buildAction(rule: LimitRule, session: LimitedSession, effect: LimitAction["effect"]): LimitAction {
  // A reader that blocks replication may run any number of statements meanwhile.
  const statement = rule.limit === "replicationBlock" ? "" : session.statementStart;
  return { ...rule, session, effect, key: [rule.limit, rule.isReportOnly, session.id, statement].join(" ") };
}

function buildTimeAction(
  rule: LimitRule,
  session: LimitedSession,
  handled: ReadonlySet<string>,
): LimitAction {
  if (rule.limit === "idleTransaction") return buildAction(rule, session, "disconnect");
  const action = buildAction(rule, session, "cancel");
  const isStuck = handled.has(action.key) && WAITING_FOR_CLIENT.test(session.state);
  return isStuck ? { ...action, effect: "disconnect" } : action;
}

/** Follows each holder of the waiter's lock through its own waits, until `isEnd`. Undefined is an unknown holder. */
function findBlockers(
  waiter: LimitedSession,
  byId: DecisionContext["byId"],
  isEnd: (session: LimitedSession) => boolean,
): (LimitedSession | undefined)[] {
  const holders = waiter.lockHolders?.filter((id) => id !== waiter.id) ?? [];
  return (holders.length > 0 ? holders : [waiter.blockedBy]).map((id) => {
    const path = new Set<LimitedSession>();
    let session = byId.get(id ?? NaN);
    while (session?.waitsFor !== undefined && !isEnd(session) && !path.has(session)) {
      path.add(session);
      session = byId.get(session.blockedBy ?? NaN);
    }
    return session;
  });
}

function findDdlActions({ limits, byId, hasLasted }: DecisionContext): LimitAction[] {
  const rule = findDdlQueueRule(limits);
  if (!rule) return [];
  const sessions = [...byId.values()];
  const queueHeads = new Set(sessions.flatMap((one) => (one.isProtected ? [] : [one.blockedBy])));
  const waiting = sessions.filter(({ ddlTarget }) => ddlTarget !== undefined);
  // Statements that wait for the same table go together, because each would head the queue in turn.
  return [...groupByKey(waiting, ({ ddlTarget }) => `ddlQueue ${ddlTarget}`)].flatMap(([key, statements]) => {
    const head = statements.find(({ id }) => queueHeads.has(id));
    // Many brief statements on one table can look like a single lasting queue.
    if (!head || !hasLasted(key, rule) || head.seconds < rule.seconds) return [];
    // The holder of a user-level lock is idle on purpose, and its end would free no table.
    const blockers = [...new Set(findBlockers(head, byId, ({ waitsFor }) => waitsFor === USER_LOCK))];
    const idle = blockers.filter((one) => isIdleBlocker(one, limits));
    if (idle.length === blockers.length) return idle.map((one) => buildAction(rule, one, "disconnect"));
    return statements.filter((one) => mayEnd(one, limits)).map((one) => buildAction(rule, one, "cancel"));
  });
}

const isIdleBlocker = (
  session: LimitedSession | undefined,
  limits: SessionLimits,
): session is LimitedSession =>
  session?.command === "Sleep" && session.seconds >= MIN_IDLE_BLOCKER_SECONDS && mayEnd(session, limits);

function findReplicationActions({ limits, byId, hasLasted }: DecisionContext): LimitAction[] {
  const rule = findReplicationRule(limits);
  if (!rule) return [];
  const appliers = [...byId.values()].filter(({ user, waitsFor }) => user === APPLIER_USER && waitsFor);
  const blockers = appliers.flatMap((applier) => findBlockers(applier, byId, (one) => !one.isProtected));
  return [...new Set(blockers)]
    .filter((one) => one !== undefined)
    .filter(
      (one) => isLimited(one, limits) && hasLasted(`replicationBlock ${one.id}`, rule) && !isCommitting(one),
    )
    .map((one) => buildAction(rule, one, "disconnect"));
}
