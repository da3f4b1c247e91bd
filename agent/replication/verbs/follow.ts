/**
 * Points the receiver to the term's primary, or reports that this member has diverged.
 *
 * With both threads stopped, CHANGE REPLICATION SOURCE purges relay logs that were acknowledged (mysql.md,
 * Changing the source). It therefore runs either with the applier running or with nothing left to apply.
 */
import { isIP } from "node:net";
import { countGtid, parseGtidSet, type GtidText } from "../../../api/mysql/gtid";
import { computeBackoffMs } from "../../../lib/backoff";
import { sleep } from "../../sleep";
import { containsText } from "../../raft/logComparison";
import type { Verb } from "../../raft/types";
import { UNLIMITED } from "../commitLimit";
import { setDelay } from "../delay";
import type { Account } from "../../mysqld/options";
import { askPeerMysqld } from "../peerMysqld";
import {
  isPurged,
  ofMembers,
  READ_SETS,
  replicaStatus,
  runs,
  setsOf,
  withoutValues,
  type Server,
} from "../../mysqld/server";
import type { Row } from "../../mysqld/session";
import { errantOf, leftToApply, receivedOf } from "../gtidSets";
import {
  SET_APPLIER_OPTIONS,
  changeSource,
  RELAXED,
  replicationAccount,
  START_APPLIER,
  startReceiver,
  STOP_APPLIER,
  untilExecuted,
} from "../../mysqld/sql";
import type { Handler, VerbContext } from "./context";
import { disarm } from "./disarm";
import { drawLevel } from "./drawLevel";
import { closeGate } from "../../mysqld/gate";
import { leaveSiteIn, withoutOtherSites } from "./otherSite";
import { stopReplica } from "./stopReplica";

type FollowVerb = Extract<Verb, { verb: "follow" }>;

const POLL_MS = 5;
/**
 * This must fit within the time that the primary waits for members to repoint
 * (agent/raft/prepareSwitchover.ts).
 */
const SUCCESSOR_S = 0.3;
/**
 * A new primary disconnects its clients, including connections that are just logging in. mysqld would retry
 * only after a second (SOURCE_CONNECT_RETRY), while writers wait for this member's acknowledgement. The agent
 * retries sooner, starting with this delay and doubling it.
 */
const AGAIN_MS = 10;

/**
 * Clients keep reconnecting to a former primary until the nodes' proxies have switched, and a login hangs for
 * up to a second while semi-sync is being disabled (disarm.ts). The wait is a statement so that it can be
 * killed.
 */
const WAIT_AT_GATE = "DO SLEEP(0.3)";
/**
 * The switchover target rotates its binary log. A member missing the end of the old file would make it read
 * the whole file.
 */
const WAIT_FOR_NEW_LOG = "DO SLEEP(0.06)";

const STOP = [
  "STOP REPLICA IO_THREAD",
  ...READ_SETS,
  "SELECT @@global.super_read_only ro, @@global.rpl_semi_sync_source_enabled semi",
];

export const OPEN_FOR_READERS = "SET GLOBAL offline_mode=OFF";

export const follow: Handler<"follow"> = async (context, verb) => {
  await context.server.logins.turnAway();
  context.check();
  const stays = verb.isConnected === true && (await staysConnected(context, verb));
  if (stays) return { type: "followed", term: context.term };
  if (verb.unhurried === true && context.server.armedWith > 0) await context.query(WAIT_AT_GATE);
  if (verb.via !== undefined) await context.query(WAIT_FOR_NEW_LOG);
  return followAnew(context, verb);
};

const followAnew: Handler<"follow"> = async (context, verb) => {
  const { server, session, term } = context;
  const [, status = [], executed = [], [fence] = []] = await context.batch(STOP);
  await leaveSiteIn(context, status);
  // On a former primary, the applier would otherwise wait for acknowledgements forever.
  if (Number(fence?.["semi"]) !== 0) await disarm(context);
  const sets = setsOf([status, executed]);
  const received = receivedOf(sets);
  const errant = await withoutOtherSites(context, errantOf(received, { ...verb, term }), verb.leader);
  if (errant !== "") {
    // I9: a diverged member serves no reads and applies no more errant transactions.
    await closeGate(server, "follow", server.limits.readOnlyMs);
    context.check();
    await stopReplica(session, server.session("stopper"));
    context.check();
    return { type: "diverged", term, errant };
  }
  if (Number(fence?.["ro"]) !== 1)
    throw new Error("cannot start replication: mysqld is still writable and must be fenced first");
  if (await isBetterCloned(server, verb, received)) return { type: "receiverLost", term, purged: true };
  context.check();
  const channel = { status: ofMembers(status), leftOver: leftToApply(sets) };
  const ahead = verb.via === undefined ? undefined : await executedBy(context, verb.via, received);
  if (!(await connect(context, verb, channel))) return { type: "receiverLost", term, purged: true };
  // The source first scans its log up to this member's position, and then sends what arrived in the meantime.
  if (ahead !== undefined) await drawLevel(context, ahead);
  await letReadersIn(context);
  return { type: "followed", term };
};

/** @returns false when the source has purged what this member needs */
async function connect(context: VerbContext, verb: FollowVerb, channel: Channel): Promise<boolean> {
  const { server, session } = context;
  const source = verb.via ?? verb.leader;
  const relaxed = server.options.durability === "process";
  if (relaxed) await noteRelaxed(context);
  const start = starter(server, replicationAccount(await server.options.secrets()));
  await context.batch([
    SET_APPLIER_OPTIONS,
    ...point(server, source, channel),
    `SET GLOBAL rpl_semi_sync_replica_enabled=${verb.acknowledge ? "ON" : "OFF"}`,
    ...(relaxed ? RELAXED : []),
    UNLIMITED,
    start(),
    START_APPLIER,
  ]);
  server.source = source;
  server.foreignSince = undefined;
  const running = await connected(context, start);
  if (running === undefined) return false;
  await setDelay(session, server.delayMs, running);
  context.check();
  return true;
}

/**
 * A member that repoints to the switchover target acknowledges for it before the usual divergence check can
 * run, so it must never be ahead of the target (I9). Returns the target's executed set.
 * @throws Error if the target does not catch up in time
 */
async function executedBy(context: VerbContext, successor: string, received: GtidText): Promise<GtidText> {
  const waiting = untilExecuted(received, SUCCESSOR_S);
  const { executed } = await askPeerMysqld(context.server.options, successor, waiting);
  context.check();
  if (!containsText(executed, received))
    throw new Error("the switchover target has not yet applied all of this member's transactions");
  return executed;
}

async function staysConnected(context: VerbContext, verb: FollowVerb): Promise<boolean> {
  const answers = await context.batch(READ_SETS);
  const isRunning = context.server.source === verb.leader && runs(ofMembers(answers[0] ?? []));
  return isRunning && errantOf(receivedOf(setsOf(answers)), { ...verb, term: context.term }) === "";
}

/** A former primary accepts readers only later (see MysqldLimits.lateMs). */
async function letReadersIn(context: VerbContext): Promise<void> {
  if (context.server.lateMs === 0) await context.query(OPEN_FOR_READERS);
}

/**
 * Whether this member is empty and a clone would be faster than replaying the primary's history. A wiped
 * replica replays 30,000 transactions in 72 s under load and is of no use until it has caught up. Group
 * Replication makes the same decision with group_replication_clone_threshold.
 *
 * A member that must acknowledge is not cloned, because its vote may be needed meanwhile. Nor is a delayed
 * replica, which would start with data that it should hold back.
 */
async function isBetterCloned(
  { options, limits, delayMs }: Server,
  { leader, replay, acknowledge }: FollowVerb,
  received: GtidText,
): Promise<boolean> {
  if (received !== "" || replay === true || acknowledge || delayMs > 0) return false;
  // If the primary is unreachable, the receiver will report it.
  const { executed } = await askPeerMysqld(options, leader).catch(() => ({ executed: "" }));
  return countGtid(parseGtidSet(executed)) > limits.replayTransactions;
}

/**
 * Returns a function that builds START REPLICA, alternating between the current and the previous password.
 * The primary applies a changed Secret only once its own pod has received it.
 */
function starter(server: Server, account: Account): () => string {
  let passwords = [account.password, account.previousPassword ?? account.password] as const;
  return () => {
    const [password, other] = passwords;
    passwords = [other, password];
    server.receiverPassword = password;
    return startReceiver({ ...account, password });
  };
}

interface Channel {
  readonly status: Row | undefined;
  /** Some received transactions have not been applied yet. */
  readonly leftOver: boolean;
}

/** @throws Error if changing the source would discard received transactions */
function point({ options, delayMs }: Server, leader: string, { status, leftOver }: Channel): string[] {
  const autoPosition = Number(status?.["Auto_Position"] ?? 0) !== 1;
  if (autoPosition && leftOver)
    throw new Error("cannot enable SOURCE_AUTO_POSITION while the relay log contains unapplied transactions");
  const bind = isIP(options.address) === 0 ? undefined : options.address;
  const tls = options.paths.agentTls;
  // A new channel starts with its delay. On a channel with unapplied transactions, the delay is set once the
  // receiver is running.
  const source = { ...options.locate(leader), tls, bind, autoPosition, delayMs: autoPosition ? delayMs : 0 };
  const applier = leftOver ? [START_APPLIER] : autoPosition && status !== undefined ? [STOP_APPLIER] : [];
  return [...applier, changeSource(source)];
}

/**
 * This must be on disk first, because from here on a power loss can lose executed or acknowledged
 * transactions.
 */
async function noteRelaxed({ server, check }: VerbContext): Promise<void> {
  const { host } = server.options;
  if (!host.host.relaxed) await host.saveHost({ ...host.host, relaxed: true });
  check();
}

/**
 * Returns the channel's status once the receiver is connected, or undefined if the source has purged binary
 * logs that it needs.
 * @throws Error after `followMs`, having stopped the receiver
 */
async function connected(context: VerbContext, start: () => string): Promise<Row | undefined> {
  const until = performance.now() + context.server.limits.followMs;
  let again = { count: 0, at: 0 };
  for (;;) {
    const status = await replicaStatus(context.session);
    context.check();
    const now = performance.now();
    if (runs(status)) return status;
    if (isPurged(status)) return undefined;
    if (now > until) {
      await context.query("STOP REPLICA IO_THREAD");
      throw new Error(`the replication receiver failed to connect: ${reason(status)}`);
    }
    if (Number(status?.["Last_IO_Errno"] ?? 0) !== 0 && now >= again.at) {
      await context.batch(["STOP REPLICA IO_THREAD", start()]);
      const delayMs = computeBackoffMs({ initialMs: AGAIN_MS, maxMs: Infinity }, again.count);
      again = { count: again.count + 1, at: now + delayMs };
    }
    await sleep(POLL_MS);
  }
}

function reason(status: Row | undefined): string {
  const texts = ["Last_IO_Error", "Last_SQL_Error", "Replica_IO_State"].map((name) => status?.[name]);
  return (
    texts.filter((text) => typeof text === "string" && text !== "").map(withoutValues)[0] ??
    "MySQL reported no error"
  );
}
