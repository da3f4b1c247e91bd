/** PUT /v1/intent: what the controller wants of a cluster. Sent to every agent. */
import { check, pipe, transform } from "valibot";
import {
  count,
  fields,
  flag,
  gtids,
  listOf,
  mapOf,
  matching,
  maybe,
  name,
  oneOf,
  text,
  type MessageOf,
} from "./schema";
import { FOLLOWED_SITE } from "./site";

const uuid = matching(/^[0-9a-f-]{36}$/i, "a UUID");

const WANTED_MEMBER = pipe(
  fields({
    /** Instance name, e.g. "shop-0". */
    name,
    /** voter: acknowledges and votes. witness: votes, holds no data. learner: replicates, does neither. */
    role: oneOf("voter", "witness", "learner"),
    /** Of a learner: its pool, whose Service `<c>-<pool>` leads to it. */
    pool: maybe(name),
    /**
     * Of a learner: it applies what the primary committed this long ago; such a one is not in `<c>-replicas`.
     */
    delayMs: maybe(
      pipe(
        count,
        transform((ms) => ms || undefined),
      ),
    ),
  }),
  check(
    ({ role, pool }) => role === "learner" || pool === undefined,
    "has a pool, which is for learners only",
  ),
  check(
    ({ role, delayMs }) => role === "learner" || delayMs === undefined,
    "has a delayMs, which is for learners only",
  ),
);
export type WantedMember = MessageOf<typeof WANTED_MEMBER>;
export type WantedRole = WantedMember["role"];

const namedTwice = (members: readonly WantedMember[]): string | undefined =>
  members.find(({ name: one }, at) => members.findIndex((other) => other.name === one) !== at)?.name;

const FENCED_INSTANCE = fields({
  name,
  /** Who asked for it, for people. */
  by: text,
  /** RFC 3339. */
  since: text,
});
export type FencedInstance = MessageOf<typeof FENCED_INSTANCE>;

/** What a member prints of MySQL's logs, a line of JSON for each entry (`spec.logs`). */
const PRINTED_LOGS = fields({
  slow: maybe(flag),
  /** Every statement. */
  general: maybe(flag),
  /** Of the general log: who came and went, and what changed more than rows. */
  audit: maybe(flag),
  /** Statements as they were sent. Absent = without their values. */
  values: maybe(flag),
  /** All that the pod prints is JSON. Absent = each line begins with the name of the program. */
  json: maybe(flag),
  /** MySQL's error log is not printed. */
  errorsOff: maybe(flag),
});
export type PrintedLogs = MessageOf<typeof PRINTED_LOGS>;

/** All in milliseconds. */
const TIMING = fields({
  heartbeatMs: count,
  /** Upper part of the election timeout's range; see agent/raft/timing.ts. */
  electionTimeoutMs: count,
});
export type Timing = MessageOf<typeof TIMING>;

/** Each agent keeps the highest (epoch, generation). */
export const INTENT = fields({
  /**
   * metadata.creationTimestamp of the MySQLCluster in ms: one made anew over kept volumes counts from 1
   * again.
   */
  epoch: count,
  /** metadata.generation of the MySQLCluster. */
  generation: count,
  /** UUID the controller made for this cluster; GTID source of the barriers. */
  clusterId: uuid,
  /** Every instance the cluster is to have. At least one voter. */
  members: pipe(
    listOf(WANTED_MEMBER),
    check((members) => members.some(({ role }) => role === "voter"), "has no voter"),
    check(
      (members) => namedTwice(members) === undefined,
      ({ input }) => `names ${namedTwice(input)} twice`,
    ),
  ),
  /** Cluster ids that this cluster had before a recovery after loss of the majority, oldest first. */
  formerClusterIds: listOf(uuid),
  /** True once the controller has seen the cluster with a primary: never bootstrap it again. */
  initialised: flag,
  timing: TIMING,
  /** `spec.failover.auto`: false = elections only by TimeoutNow or command. */
  autoFailover: flag,
  /** `spec.failover.onDivergence: rebuild`; absent = false: a diverged replica waits for a person. */
  rebuildDiverged: maybe(flag),
  /** `spec.failover.catchUpDelay`; absent = as the leader finds that writers bear it. */
  catchUpDelayMs: maybe(count),
  /** `spec.failover.drainDelay`; absent = the agent's default. */
  drainDelayMs: maybe(count),
  /** `spec.bootstrap.restore`: nobody founds the cluster without the data of its backup. Absent = false. */
  restored: maybe(flag),
  /** `spec.stopped`: the leader closes its gate and gives up leadership, nobody stands. Absent = false. */
  stopped: maybe(flag),
  /** `spec.readOnly`: who leads from now on lets nobody write. Absent = false. */
  readOnly: maybe(flag),
  /**
   * `spec.failover.zones`, and where each instance is, by name; one that is not named is where nobody knows.
   * Absent = whoever votes acknowledges.
   */
  zones: maybe(fields({ rule: oneOf("preferred", "required"), of: mapOf(name) })),
  /**
   * `spec.topology: async`: commits wait for no replica. `waitMs`: `spec.failover.wait`. Absent = raft.
   */
  lossy: maybe(fields({ waitMs: count })),
  /** `spec.group.consistency`: what a read in the group may miss. Absent = MySQL's default. */
  consistency: maybe(oneOf("eventual", "beforeOnPrimaryFailover", "before", "after", "beforeAndAfter")),
  /**
   * `spec.group.multiPrimary`: every member takes writes, and `<c>-primary` leads to one or all of them.
   * Absent = one member alone takes them.
   */
  writers: maybe(oneOf("one", "all")),
  /**
   * What the cluster was last seen to hold: a group does not begin with less. Absent = nobody has seen it.
   */
  published: maybe(gtids),
  /** `spec.replicaOf`: another cluster whose data this one follows, or is about to. Absent = none. */
  site: maybe(FOLLOWED_SITE),
  /** `spec.rootAccess: remote`: root may log in from the network. Absent = false. */
  remoteRoot: maybe(flag),
  /**
   * When new master keys were last asked for (`MySQLOperation rotate`); absent = never, or the data are not
   * encrypted.
   */
  keyRotation: maybe(name),
  /** Whose mysqld is to be off while its pod runs; absent = nobody's. */
  fenced: maybe(listOf(FENCED_INSTANCE)),
  /**
   * A Service has IPv4 and IPv6, or not the family of the pods' own address: each has a slice for both.
   * Absent = false.
   */
  bothFamilies: maybe(flag),
  /** Absent = the error log alone, as text. */
  logs: maybe(PRINTED_LOGS),
  /** Replicas that lag by more are taken out of `<c>-replicas`. */
  maxLagMs: count,
  /** When the primary serves reads in `<c>-replicas` (`spec.services.replicas.usePrimary`). */
  usePrimary: oneOf("never", "fallback", "always"),
  /** `[mysqld]` options that MySQL takes online: name → value, already rendered (SET GLOBAL). */
  onlineConfig: mapOf(text),
});
export type Intent = MessageOf<typeof INTENT>;

export const INTENT_ANSWER = fields({
  /** The generation the agent now holds. */
  generation: count,
});
export type IntentAnswer = MessageOf<typeof INTENT_ANSWER>;
