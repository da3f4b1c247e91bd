/** PUT /v1/intent: the desired state of a cluster, which the controller sends to every agent. */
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
    /**
     * A voter acknowledges commits and votes. A witness votes but holds no data. A learner only replicates.
     */
    role: oneOf("voter", "witness", "learner"),
    /** A learner's pool, which is served by Service `<c>-<pool>`. */
    pool: maybe(name),
    /** A learner's replication delay. A delayed learner is not in `<c>-replicas`. */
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
  /** The user who requested the fence, for display. */
  by: text,
  /** RFC 3339. */
  since: text,
});
export type FencedInstance = MessageOf<typeof FENCED_INSTANCE>;

/** The MySQL logs that a member prints, as one line of JSON per entry (`spec.logs`). */
const PRINTED_LOGS = fields({
  slow: maybe(flag),
  /** Every statement. */
  general: maybe(flag),
  /** A subset of the general log: connects, disconnects, and statements that change more than rows. */
  audit: maybe(flag),
  /** Prints statements with their literal values, which are omitted by default. */
  values: maybe(flag),
  /** Prints all of the pod's output as JSON. By default each line starts with the process name. */
  json: maybe(flag),
  /** MySQL's error log is not printed. */
  errorsOff: maybe(flag),
});
export type PrintedLogs = MessageOf<typeof PRINTED_LOGS>;

const TIMING = fields({
  heartbeatMs: count,
  /** Upper part of the election timeout's range; see agent/raft/timing.ts. */
  electionTimeoutMs: count,
});
export type Timing = MessageOf<typeof TIMING>;

/** Each agent keeps the highest (epoch, generation). */
export const INTENT = fields({
  /**
   * The MySQLCluster's creation time in milliseconds. It is needed because a cluster recreated on retained
   * volumes restarts at generation 1.
   */
  epoch: count,
  /** metadata.generation of the MySQLCluster. */
  generation: count,
  /** The UUID that the controller generated for this cluster. It is also the GTID source of the barriers. */
  clusterId: uuid,
  /** All desired members, including at least one voter. */
  members: pipe(
    listOf(WANTED_MEMBER),
    check((members) => members.some(({ role }) => role === "voter"), "has no voter"),
    check(
      (members) => namedTwice(members) === undefined,
      ({ input }) => `names ${namedTwice(input)} twice`,
    ),
  ),
  /** The cluster's IDs before quorum recoveries, oldest first. */
  formerClusterIds: listOf(uuid),
  /** True once the controller has seen the cluster with a primary: never bootstrap it again. */
  initialised: flag,
  timing: TIMING,
  /** `spec.failover.auto`. If false, only TimeoutNow or a command starts an election. */
  autoFailover: flag,
  /** `spec.failover.onDivergence: rebuild`. By default a diverged replica waits for an administrator. */
  rebuildDiverged: maybe(flag),
  /** `spec.failover.catchUpDelay`. By default the leader adapts the delay to the write load. */
  catchUpDelayMs: maybe(count),
  /** `spec.failover.drainDelay`. If absent, the agent's default applies. */
  drainDelayMs: maybe(count),
  /** `spec.bootstrap.restore`: only a member with the restored data may bootstrap the cluster. */
  restored: maybe(flag),
  /** `spec.stopped`: the leader stops accepting writes and steps down, and no member starts an election. */
  stopped: maybe(flag),
  /** `spec.readOnly`: any leader from now on rejects client writes. */
  readOnly: maybe(flag),
  /**
   * `spec.failover.zones`, and the zone of each instance whose zone is known. If absent, every voter
   * acknowledges commits.
   */
  zones: maybe(fields({ rule: oneOf("preferred", "required"), of: mapOf(name) })),
  /** Set for `spec.topology: async`, where commits wait for no replica. `waitMs` is `spec.failover.wait`. */
  lossy: maybe(fields({ waitMs: count })),
  /** `spec.group.consistency`. If absent, MySQL's default applies. */
  consistency: maybe(oneOf("eventual", "beforeOnPrimaryFailover", "before", "after", "beforeAndAfter")),
  /**
   * Set for `spec.group.multiPrimary`: whether `<c>-primary` routes to one member or to all. Absent in
   * single-primary mode.
   */
  writers: maybe(oneOf("one", "all")),
  /** The cluster's last observed GTID set, if any. A group is never bootstrapped with less. */
  published: maybe(gtids),
  /** `spec.replicaOf`: the source from which this cluster replicates or is about to replicate. */
  site: maybe(FOLLOWED_SITE),
  /** `spec.rootAccess: remote`: root may log in over the network. */
  remoteRoot: maybe(flag),
  /**
   * When a master key rotation was last requested (`MySQLOperation rotate`). Absent if never, or without
   * encryption.
   */
  keyRotation: maybe(name),
  /** The instances whose mysqld must stay stopped while their pods run. */
  fenced: maybe(listOf(FENCED_INSTANCE)),
  /**
   * Publishes EndpointSlices for both IPv4 and IPv6, because a Service is dual-stack or does not use the
   * pods' primary address family.
   */
  bothFamilies: maybe(flag),
  /** By default only the error log is printed, as text. */
  logs: maybe(PRINTED_LOGS),
  /** Replicas with more replication lag are removed from `<c>-replicas`. */
  maxLagMs: count,
  /** When the primary serves reads in `<c>-replicas` (`spec.services.replicas.usePrimary`). */
  usePrimary: oneOf("never", "fallback", "always"),
  /** The dynamic `[mysqld]` options, with values already rendered for SET GLOBAL. */
  onlineConfig: mapOf(text),
});
export type Intent = MessageOf<typeof INTENT>;

export const INTENT_ANSWER = fields({
  /** The generation the agent now holds. */
  generation: count,
});
export type IntentAnswer = MessageOf<typeof INTENT_ANSWER>;
