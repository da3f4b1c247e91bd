/** PUT /v1/intent: the desired state of a cluster, which the controller sends to every agent. */
import { check, pipe, transform } from "valibot";
import {
  countSchema,
  objectSchema,
  booleanSchema,
  gtidSetSchema,
  listSchema,
  mapSchema,
  maybe,
  nameSchema,
  enumSchema,
  stringSchema,
  type InferMessage,
  uuidSchema,
} from "./schema";
import { SUSPECT_PAGE_SCHEMA } from "./corruption";
import { CLUSTER_SESSION_LIMITS_SCHEMA } from "./sessionLimits";
import { SOURCE_CLUSTER_INTENT_SCHEMA } from "./site";

const DESIRED_MEMBER = pipe(
  objectSchema({
    /** Instance name, e.g. "shop-0". */
    name: nameSchema,
    /** A voter acknowledges commits and votes. A witness votes but holds no data. A learner only replicates. */
    role: enumSchema("voter", "witness", "learner"),
    /** A learner's pool, which is served by Service `<c>-<pool>`. */
    pool: maybe(nameSchema),
    /** A learner's replication delay. A delayed learner is not in `<c>-replicas`. */
    delayMs: maybe(
      pipe(
        countSchema,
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
export type DesiredMember = InferMessage<typeof DESIRED_MEMBER>;
export type DesiredMemberRole = DesiredMember["role"];

const findDuplicateName = (members: readonly DesiredMember[]): string | undefined =>
  members.find(({ name: one }, at) => members.findIndex((other) => other.name === one) !== at)?.name;

const FENCED_INSTANCE = objectSchema({
  name: nameSchema,
  /** The user who requested the fence, for display. */
  by: stringSchema,
  /** RFC 3339. */
  since: stringSchema,
});
export type FencedInstance = InferMessage<typeof FENCED_INSTANCE>;

/** The MySQL logs that a member prints, as one line of JSON per entry (`spec.logs`). */
const LOG_OUTPUT = objectSchema({
  slow: maybe(booleanSchema),
  /** Every statement. */
  general: maybe(booleanSchema),
  /** A subset of the general log: connects, disconnects, and statements that change more than rows. */
  audit: maybe(booleanSchema),
  /** The audit log also has all other statements of the sessions with these user names. */
  auditUsers: maybe(listSchema(stringSchema)),
  /** Prints statements with their literal values, which are omitted by default. */
  values: maybe(booleanSchema),
  /** Prints all of the pod's output as JSON. By default each line starts with the process name. */
  json: maybe(booleanSchema),
  /** MySQL's error log is not printed. */
  errorsOff: maybe(booleanSchema),
});
export type LogOutputSettings = InferMessage<typeof LOG_OUTPUT>;

const BINLOG_SIZE_LIMIT = objectSchema({
  maxBytes: countSchema,
  /** Only these transactions may be purged by size. Absent if the cluster has no archive. */
  archived: maybe(gtidSetSchema),
});

const EARLY_PURGE = objectSchema({
  /** The usage of its volume from which a member purges the binary logs that nobody needs. */
  usedPercent: countSchema,
  /** Absent if the cluster has no archive. */
  archived: maybe(gtidSetSchema),
  /** The transactions that each replica cluster has, by a name for messages. */
  replicaClusters: mapSchema(gtidSetSchema),
  /** The expiry of binary logs. A member that has been down for this long is no longer waited for. */
  expiryMs: maybe(countSchema),
});

const TIMING = objectSchema({
  heartbeatMs: countSchema,
  /** Upper part of the election timeout's range; see agent/raft/core/timing.ts. */
  electionTimeoutMs: countSchema,
});
export type RaftTimingSettings = InferMessage<typeof TIMING>;

/** Each agent keeps the highest (epoch, generation). */
export const CLUSTER_INTENT_SCHEMA = objectSchema({
  /**
   * The MySQLCluster's creation time in milliseconds. It is needed because a cluster recreated on retained
   * volumes restarts at generation 1.
   */
  epoch: countSchema,
  /** metadata.generation of the MySQLCluster. */
  generation: countSchema,
  /** The UUID that the controller generated for this cluster. It is also the GTID source of the barriers. */
  clusterId: uuidSchema,
  /** All desired members, including at least one voter. */
  members: pipe(
    listSchema(DESIRED_MEMBER),
    check((members) => members.some(({ role }) => role === "voter"), "has no voter"),
    check(
      (members) => findDuplicateName(members) === undefined,
      ({ input }) => `names ${findDuplicateName(input)} twice`,
    ),
  ),
  /** The cluster's IDs before quorum recoveries, oldest first. */
  formerClusterIds: listSchema(uuidSchema),
  /**
   * The ID that a data swap gives the cluster if it commits. It is sent with `stopped`. A later intent that does
   * not name this ID revokes it.
   */
  pendingClusterId: maybe(uuidSchema),
  /** The pending IDs that were never committed, oldest first. Each agent maintains this list on its volume. */
  revokedClusterIds: maybe(listSchema(uuidSchema)),
  /** True once the controller has seen the cluster with a primary: never bootstrap it again. */
  initialised: booleanSchema,
  timing: TIMING,
  /** `spec.failover.auto`. If false, only TimeoutNow or a command starts an election. */
  autoFailover: booleanSchema,
  /** `spec.failover.onDivergence: rebuild`. By default a diverged replica waits for an administrator. */
  rebuildDiverged: maybe(booleanSchema),
  /** `spec.failover.durability: process`. By default a voter flushes before it acknowledges. */
  durability: maybe(enumSchema("process")),
  /** `spec.failover.catchUpDelay`. By default the leader adapts the delay to the write load. */
  catchUpDelayMs: maybe(countSchema),
  /** `spec.failover.drainDelay`. If absent, the agent's default applies. */
  drainDelayMs: maybe(countSchema),
  /** `spec.bootstrap.restore`: only a member with the restored data may bootstrap the cluster. */
  restored: maybe(booleanSchema),
  /** `spec.stopped`: the leader stops accepting writes and steps down, and no member starts an election. */
  stopped: maybe(booleanSchema),
  /** `spec.readOnly`: any leader from now on rejects client writes. */
  readOnly: maybe(booleanSchema),
  /**
   * `spec.failover.zones`, and the zone of each instance whose zone is known. If absent, every voter
   * acknowledges commits.
   */
  zones: maybe(objectSchema({ rule: enumSchema("preferred", "required"), of: mapSchema(nameSchema) })),
  /** Set for `spec.topology: async`, where commits wait for no replica. `waitMs` is `spec.failover.wait`. */
  lossy: maybe(objectSchema({ waitMs: countSchema })),
  /** `spec.group.consistency`. If absent, MySQL's default applies. */
  consistency: maybe(enumSchema("eventual", "beforeOnPrimaryFailover", "before", "after", "beforeAndAfter")),
  /**
   * Set for `spec.group.multiPrimary`: whether `<c>-primary` routes to one member or to all. Absent in
   * single-primary mode.
   */
  writers: maybe(enumSchema("one", "all")),
  /** The cluster's last observed GTID set, if any. A group is never bootstrapped with less. */
  published: maybe(gtidSetSchema),
  /** `spec.replicaOf`: the source from which this cluster replicates or is about to replicate. */
  site: maybe(SOURCE_CLUSTER_INTENT_SCHEMA),
  /** `spec.rootAccess: remote`: root may log in over the network. */
  remoteRoot: maybe(booleanSchema),
  /**
   * When a master key rotation was last requested (`MySQLOperation rotate`). Absent if never, or without
   * encryption.
   */
  keyRotation: maybe(nameSchema),
  /** The primary enables the scheduled events that restores have put under these holds. */
  releasedHolds: maybe(listSchema(stringSchema)),
  /** The instances whose mysqld must stay stopped while their pods run. */
  fenced: maybe(listSchema(FENCED_INSTANCE)),
  /** The instances that are being rebuilt. On an empty volume, they clone instead of replaying binary logs. */
  rebuilding: maybe(listSchema(nameSchema)),
  /** For an instance that replaces a corrupt member: the verified instance that it must clone. */
  donors: maybe(mapSchema(nameSchema)),
  /** The page at which a member's last backup failed verification, by the member's server UUID. */
  suspectPages: maybe(mapSchema(SUSPECT_PAGE_SCHEMA)),
  /**
   * Publishes EndpointSlices for both IPv4 and IPv6, because a Service is dual-stack or does not use the
   * pods' primary address family.
   */
  bothFamilies: maybe(booleanSchema),
  /** `spec.limits`. By default only `replicationBlock` applies. */
  sessionLimits: maybe(CLUSTER_SESSION_LIMITS_SCHEMA),
  /** The ports other than 3306 of the Services "primary" and "replicas" and of the pools, by those names. */
  servicePorts: maybe(mapSchema(countSchema)),
  /** By default only the error log is printed, as text. */
  logs: maybe(LOG_OUTPUT),
  /** `spec.logs.binary.maxSize`. */
  binlogLimit: maybe(BINLOG_SIZE_LIMIT),
  /** Absent if the user has turned off the expiry of binary logs. */
  earlyPurge: maybe(EARLY_PURGE),
  /** Replicas with more replication lag are removed from `<c>-replicas`. */
  maxLagMs: countSchema,
  /** When the primary serves reads in `<c>-replicas` (`spec.services.replicas.usePrimary`). */
  usePrimary: enumSchema("never", "fallback", "always"),
  /** The number of proxy pods that each keep a pool of connections to this member. */
  poolingProxies: maybe(countSchema),
  /** InnoDB must not round this member's buffer pool up beyond this size. Absent without a memory limit. */
  maxPoolBytes: maybe(countSchema),
  /** The dynamic `[mysqld]` options, with values already rendered for SET GLOBAL. */
  onlineConfig: mapSchema(stringSchema),
});
export type ClusterIntent = InferMessage<typeof CLUSTER_INTENT_SCHEMA>;

/** Whether a pending ID is still pending, or has been committed. Otherwise the intent revokes it. */
export const namesClusterId = (
  intent: Pick<ClusterIntent, "clusterId" | "formerClusterIds" | "pendingClusterId">,
  id: string,
): boolean => [intent.clusterId, intent.pendingClusterId, ...intent.formerClusterIds].includes(id);

export const INTENT_RESPONSE_SCHEMA = objectSchema({
  /** The generation the agent now holds. */
  generation: countSchema,
});
export type IntentResponse = InferMessage<typeof INTENT_RESPONSE_SCHEMA>;
