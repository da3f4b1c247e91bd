/** The response to GET /v1/status: a member's state as its own agent sees it. */
import { fallback } from "valibot";
import { BINLOG_ACCOUNTS_SCHEMA } from "./binlogAccounts";
import { LOCKED_ACCOUNTS_SCHEMA } from "./lockedAccounts";
import { CORRUPTION_SCHEMA } from "./corruption";
import { DISK_PROBE_SCHEMA, MEMBER_LOAD_SCHEMA, WRITE_PROBE_SCHEMA } from "./diskProbe";
import type { DesiredMemberRole } from "./intent";
import { MEMORY_SUSPECT_SCHEMA } from "./memorySuspect";
import { REPLICA_CLUSTER_ANNOUNCEMENT_SCHEMA } from "./replicaClusters";
import { SITE_STATUS_SCHEMA } from "./site";
import {
  objectSchema,
  booleanSchema,
  listSchema,
  mapSchema,
  trueOrAbsentSchema,
  maybe,
  numberSchema,
  enumSchema,
  stringSchema,
  openEnumSchema,
  type InferMessage,
} from "./schema";
import { ROOT_BLOCKER_SCHEMA } from "./sessions";

export type MysqldState = "initialising" | "down" | "starting" | "running" | "rewinding" | "cloning";

/** A number of tables, and the first few of them as `database.table`. */
const TABLE_SAMPLE = objectSchema({ count: numberSchema, examples: listSchema(stringSchema) });
export type TableSample = InferMessage<typeof TABLE_SAMPLE>;

/** The scheduled events that one restore holds, and the first few of them as `database.event`. */
const EVENT_HOLD = objectSchema({
  hold: stringSchema,
  count: numberSchema,
  examples: listSchema(stringSchema),
});
export type EventHold = InferMessage<typeof EVENT_HOLD>;

const UNWRITABLE_TABLES = objectSchema({
  /** Tables with neither a primary key nor a unique key that can serve as one. */
  withoutKey: maybe(TABLE_SAMPLE),
  /** In multi-primary mode: tables that have a cascading foreign key. */
  withCascade: maybe(TABLE_SAMPLE),
  /** In multi-primary mode: the other parents and children of those tables. */
  linkedToCascade: maybe(TABLE_SAMPLE),
});
export type UnwritableTables = InferMessage<typeof UNWRITABLE_TABLES>;

const TABLESPACE_ENCRYPTION = objectSchema({
  /** The number of tablespaces that hold tables in plain text. */
  plain: numberSchema,
  /** The names of the first few. */
  examples: listSchema(stringSchema),
  /** Why the agent could not encrypt one of them, if it tried. */
  error: maybe(stringSchema),
});
export type TablespaceEncryption = InferMessage<typeof TABLESPACE_ENCRYPTION>;

/** The state of a member's master keys, which are encrypted with the user's key. */
const KEYRING_STATUS = objectSchema({
  /** The fingerprint of the user's key, equal on every member. Absent until the keyring has been opened. */
  closedBy: maybe(stringSchema),
  /** When that key replaced another one (RFC 3339). */
  keyChangedAt: maybe(stringSchema),
  /** The key looks like text that a program wrote by accident. */
  hasSuspectKey: trueOrAbsentSchema,
  /**
   * The last request for a master key rotation that the member received, identified by its time (RFC 3339).
   */
  asked: maybe(stringSchema),
  /** The last rotation request that was completed. */
  rotation: maybe(stringSchema),
  /** Why this running member would fail to restart. */
  problem: maybe(stringSchema),
  /** Absent until the agent has checked them. */
  tablespaces: maybe(TABLESPACE_ENCRYPTION),
});
export type KeyringStatus = InferMessage<typeof KEYRING_STATUS>;

const DYNAMIC_OPTIONS_STATUS = objectSchema({
  /** The options are being applied. */
  pending: maybe(booleanSchema),
  /** MySQL's error for each option whose value it rejected. */
  refused: maybe(mapSchema(stringSchema)),
});
export type DynamicOptionsStatus = InferMessage<typeof DYNAMIC_OPTIONS_STATUS>;

/** A voter that is being added or removed. */
const MEMBERSHIP_CHANGE = objectSchema({
  kind: openEnumSchema<"add" | "remove">(),
  /** Member id. */
  member: stringSchema,
  stage: stringSchema,
  /** RFC 3339. */
  since: stringSchema,
  waitsFor: stringSchema,
});
export type MembershipChange = InferMessage<typeof MEMBERSHIP_CHANGE>;

/** A member as its leader sees it. */
const PEER_STATUS = objectSchema({
  memberId: stringSchema,
  name: stringSchema,
  role: openEnumSchema<DesiredMemberRole>(),
  /** The time since the member's last response. Absent if it has not responded in this term. */
  answeredMsAgo: maybe(numberSchema),
  /** The member replicates from this leader. */
  receiving: booleanSchema,
  /** The member could take part in an election now. */
  canVote: maybe(booleanSchema),
  lagMs: maybe(numberSchema),
});
export type PeerStatus = InferMessage<typeof PEER_STATUS>;

/** The serialised values of `ZoneDurabilityStatus.is`. */
export const ZONE_DURABILITY = {
  /** Every commit is stored in two zones. */
  enforced: "kept",
  /** Enforcement is starting, and `members` can still acknowledge. */
  starting: "begins",
  /** Writes are waiting for one of `members`. */
  waiting: "waits",
  /** Writes continue without `members`. */
  suspended: "suspended",
  /** No voter is known to be in another zone. */
  impossible: "impossible",
} as const;

/** Whether the primary currently satisfies `spec.failover.zones`. */
const ZONE_DURABILITY_STATUS = objectSchema({
  is: openEnumSchema<(typeof ZONE_DURABILITY)[keyof typeof ZONE_DURABILITY]>(),
  /** Instance names. */
  members: listSchema(stringSchema),
});
export type ZoneDurabilityStatus = InferMessage<typeof ZONE_DURABILITY_STATUS>;

/** Recorded by the newly elected leader. Times are RFC 3339. */
const FAILOVER_RECORD = objectSchema({
  at: stringSchema,
  term: numberSchema,
  /** The last primary that was open for writes. It may be the same member as `to`. */
  from: maybe(stringSchema),
  /** The term in which `from` was open. */
  fromTerm: maybe(numberSchema),
  to: stringSchema,
  reason: openEnumSchema<
    "bootstrap" | "mysqld-died" | "stalled" | "leader-silent" | "transfer" | "restart"
  >(),
  /** The duration of each phase, from the start of the election until the primary accepted writes. */
  phasesMs: mapSchema(numberSchema),
  /** The time since this member last knew of a primary. Absent if it knew none. */
  outageMs: maybe(numberSchema),
  /** Writes may have stopped before the period that `outageMs` covers. */
  outageIsMinimum: trueOrAbsentSchema,
});
export type FailoverRecord = InferMessage<typeof FAILOVER_RECORD>;

/** A client outside the cluster that was disconnected because it acknowledged commits. `at` is RFC 3339. */
const EXTERNAL_ACKNOWLEDGER = objectSchema({ user: stringSchema, host: stringSchema, at: stringSchema });
export type ExternalAcknowledger = InferMessage<typeof EXTERNAL_ACKNOWLEDGER>;

/** The progress of a clone on its recipient. It is empty if the Performance Schema is off. */
const MEMBER_CLONE_STATUS = objectSchema({
  /** The stage in `performance_schema.clone_progress`, such as "FILE COPY". */
  stage: maybe(stringSchema),
  copiedBytes: maybe(numberSchema),
  /** MySQL's estimate, which grows with each stage. */
  totalBytes: maybe(numberSchema),
  /** The recent rate. */
  bytesPerSecond: maybe(numberSchema),
  remainingSeconds: maybe(numberSchema),
});
export type MemberCloneStatus = InferMessage<typeof MEMBER_CLONE_STATUS>;

/** The values of `binlogsKeptFor` that name neither an instance nor a replica cluster. */
export const ARCHIVE_CONSUMER = "the archive";
export const READER_CONSUMER = "a connected reader";
export const CDC_CONSUMER = "a CDC client or external replica";

/** The connection IDs of the CDC clients and external replicas, and the transactions that all of them have. */
const EXTERNAL_READERS = objectSchema({ ids: listSchema(numberSchema), gtids: stringSchema });
export type ExternalReaders = InferMessage<typeof EXTERNAL_READERS>;

export const MEMBER_STATUS_SCHEMA = objectSchema({
  /** Instance name, e.g. "shop-0". */
  name: stringSchema,
  memberId: stringSchema,
  agentVersion: maybe(stringSchema),
  /** The generation of the agent's current intent, or 0 if it has none yet. */
  generation: numberSchema,
  epoch: maybe(numberSchema),
  /** Whether the intent forbids electing a primary, and this member accepts no writes. */
  closed: maybe(booleanSchema),
  /** The cluster that the volume belongs to. Absent until the member has joined one. */
  clusterId: maybe(stringSchema),
  /** The most recent IDs that the cluster had before restores and recoveries, oldest first. Absent if there are none. */
  formerClusterIds: maybe(listSchema(stringSchema)),
  /** These two come from the intent that is stored on the volume. */
  pendingClusterId: maybe(stringSchema),
  revokedClusterIds: maybe(listSchema(stringSchema)),
  /** A role that a later release adds is read as "unknown". */
  role: fallback(enumSchema("primary", "replica", "learner", "witness", "unknown"), "unknown"),
  term: numberSchema,
  /** Member id of the leader this member knows in its term. */
  leader: maybe(stringSchema),
  configuration: maybe(
    objectSchema({
      term: numberSchema,
      version: numberSchema,
      voters: listSchema(stringSchema),
      /** Voters that hold no data. */
      witnesses: listSchema(stringSchema),
      /** The number of acknowledgements that a commit waits for. */
      k: numberSchema,
    }),
  ),
  /** On the leader: the membership change that is in progress. */
  membership: maybe(MEMBERSHIP_CHANGE),
  /**
   * On the leader: what it is waiting for before the membership can match the intent. Absent if it matches.
   */
  waitsFor: maybe(stringSchema),
  /** On the leader, if `failover.zones` is set. */
  secondZone: maybe(ZONE_DURABILITY_STATUS),
  /** On the leader: commits do not wait for any replica. */
  lossy: maybe(booleanSchema),
  /** Set with the Group Replication topology. */
  group: maybe(
    objectSchema({
      /** The instances that accept writes, as far as this member knows. */
      writers: listSchema(stringSchema),
      /** The group is in multi-primary mode, or has not finished leaving it. */
      isMultiPrimary: maybe(booleanSchema),
      /** The member rejects writes, because too few of the group's established members are online. */
      lacksMajority: trueOrAbsentSchema,
      /** The number of transactions queued for certification on this member. */
      certifying: numberSchema,
      /** The number of certification conflicts since this member joined. */
      conflicts: numberSchema,
    }),
  ),
  /** On a group's primary: the tables to which Group Replication rejects writes. */
  unwritableTables: maybe(UNWRITABLE_TABLES),
  /** On a writable primary, once it has read its scheduled events. */
  heldEvents: maybe(listSchema(EVENT_HOLD)),
  /** On the leader: all its peers, including unresponsive ones. */
  peers: maybe(listSchema(PEER_STATUS)),
  /**
   * Whether the member is serving: a primary that accepts writes under its lease, or a replicating replica.
   */
  ready: booleanSchema,
  /** What the member is doing or waiting for, in one clear sentence. */
  phase: stringSchema,
  /** The error that prevents the member from starting or being promoted. It usually quotes MySQL. */
  cause: maybe(stringSchema),
  /**
   * Classifies `cause`. With "KeyringUnavailable", the encryption keys cannot be read, and no MySQL option
   * is at fault.
   */
  causeReason: maybe(openEnumSchema<"KeyringUnavailable" | "OutOfMemory" | "CloneFailed" | "Other">()),
  /** Which startup step failed, and why. The member stays closed until a retry succeeds. */
  startupFailure: maybe(stringSchema),
  /**
   * On the leader: the API server's error that prevents the primary Service from routing to this member.
   * Absent if the Service routes to it or is about to.
   */
  unpublished: maybe(stringSchema),
  /** A complete clause that is set while a connection limit is reached. */
  crowd: maybe(stringSchema),
  rootBlocker: maybe(ROOT_BLOCKER_SCHEMA),
  mysqld: openEnumSchema<MysqldState>(),
  /** Set while the member receives a clone. */
  clone: maybe(MEMBER_CLONE_STATUS),
  /** The CPU architecture, as in the node label kubernetes.io/arch. */
  architecture: maybe(stringSchema),
  /** The architecture of the donors, while the member cannot be cloned because its own differs. */
  donorArchitecture: maybe(stringSchema),
  mysqlVersion: maybe(stringSchema),
  /**
   * The port on which other members connect to this mysqld, and the port that it replicates from.
   */
  ports: maybe(objectSchema({ members: numberSchema, source: maybe(numberSchema) })),
  /**
   * Digests (activeCertificate.ts) of the certificates loaded by the agent, by mysqld and by mysqld's
   * replication port (`entrance`).
   */
  certificates: maybe(
    objectSchema({ agent: stringSchema, mysqld: maybe(stringSchema), entrance: maybe(stringSchema) }),
  ),
  serverUuid: maybe(stringSchema),
  executed: maybe(stringSchema),
  received: maybe(stringSchema),
  /** The GTIDs that are no longer in the binary logs. */
  purged: maybe(stringSchema),
  /** A former primary keeps mysqld stopped until it reaches the other members, so its GTIDs are unknown. */
  waitsForOthers: trueOrAbsentSchema,
  /** The replication lag. Absent on a primary or if it is unknown. */
  lagMs: maybe(numberSchema),
  /**
   * The cause of the lag, as text that follows the member's name. Absent if the member is not
   * lagging or the cause is unknown.
   */
  lagsFor: maybe(stringSchema),
  /** The connection whose lock the applier is waiting for. */
  lagBlockerId: maybe(numberSchema),
  /** Set once a stale member has closed the connections of its readers. Only release 0.7.0 reports `served`. */
  staleReaders: maybe(enumSchema("served", "moved")),
  /** On an otherwise healthy primary: since when (RFC 3339) all writes have been blocked, and by what. */
  writesBlocked: maybe(objectSchema({ since: stringSchema, by: stringSchema })),
  /** Semi-synchronous clients that this instance disconnected in the last hour, newest first. */
  externalAcknowledgers: maybe(listSchema(EXTERNAL_ACKNOWLEDGER)),
  /** Which data-safety fixes the agent has (safetyFixes.ts). */
  safetyLevel: maybe(numberSchema),
  /** Set while the member's data is known to be corrupt. */
  corruption: maybe(CORRUPTION_SCHEMA),
  /** GTIDs that make this member diverged; empty when it is not. */
  errant: stringSchema,
  /** GTIDs that are known to have changed no data, such as FLUSH. */
  harmless: maybe(stringSchema),
  /** MySQL's error, from when the applier stops until it gets past the transaction that failed. */
  applierError: maybe(stringSchema),
  /** On a Raft follower: the receiver or the applier has failed, and is being retried. */
  isReplicationFailing: trueOrAbsentSchema,
  /** The member has lost transactions that it acknowledged (protocol.md, Abstaining). */
  abstains: trueOrAbsentSchema,
  /** The last terms that the member won, received in and has the barrier of, which abstainers vote by. */
  lastTerms: maybe(objectSchema({ won: numberSchema, received: numberSchema, barrier: numberSchema })),
  /** For how long this agent has paused clients in stalls that it rode out as the primary. */
  suspendedMs: maybe(numberSchema),
  /** The agent supports POST /v1/rebuild (rebuild.ts). Group members do not. */
  rebuildsInPlace: trueOrAbsentSchema,
  /** The number of voters, how many of them an election needs, and how many are reachable. */
  quorum: maybe(objectSchema({ voters: numberSchema, needed: numberSchema, alive: numberSchema })),
  lastFailover: maybe(FAILOVER_RECORD),
  discarded: maybe(
    objectSchema({
      at: stringSchema,
      gtids: stringSchema,
      /** The method by which they were discarded. */
      how: openEnumSchema<"rewind" | "clone">(),
      file: maybe(stringSchema),
    }),
  ),
  /**
   * The free and total size of the data volume's file system. `ownBytes` is an upper bound for the member's
   * own files, of which `formerBytes` is the data kept from before a restore that is not concluded.
   */
  disk: maybe(
    objectSchema({
      freeBytes: numberSchema,
      totalBytes: numberSchema,
      ownBytes: maybe(numberSchema),
      formerBytes: maybe(numberSchema),
      /** The part of `ownBytes` that is binary and relay logs. */
      logBytes: maybe(numberSchema),
    }),
  ),
  /** Who needs the oldest binary log, while the logs are filling the volume. */
  binlogsKeptFor: maybe(stringSchema),
  /** Only on the primary, and only while it has any. */
  externalReaders: maybe(EXTERNAL_READERS),
  /** Set while mysqld runs. */
  diskProbe: maybe(DISK_PROBE_SCHEMA),
  /** On a writable primary. */
  writeProbe: maybe(WRITE_PROBE_SCHEMA),
  load: maybe(MEMBER_LOAD_SCHEMA),
  /** The last unexpected exit of mysqld, with its last errors. */
  lastEnd: maybe(
    objectSchema({
      at: stringSchema,
      /** Describes how the process exited. */
      how: stringSchema,
      errors: listSchema(stringSchema),
      reason: maybe(openEnumSchema<"OutOfMemory">()),
      /** Meaningful only if the exit was an OOM kill. */
      suspect: maybe(MEMORY_SUSPECT_SCHEMA),
    }),
  ),
  /** When this member last stopped accepting writes as the primary (RFC 3339), and in which term. */
  lastWritable: maybe(
    objectSchema({
      term: numberSchema,
      at: stringSchema,
      /** Absent if the member closed as planned, and with `topology: group`. */
      cause: maybe(openEnumSchema<"mysqld-died" | "stalled" | "leader-silent">()),
    }),
  ),
  pid: maybe(objectSchema({ mysqld: maybe(numberSchema), agent: numberSchema })),
  rssBytes: maybe(objectSchema({ agent: numberSchema, supervisor: maybe(numberSchema) })),
  /** mysqld's private memory. */
  mysqldBytes: maybe(numberSchema),
  /** The size of the buffer pool after InnoDB has rounded it. */
  bufferPoolBytes: maybe(numberSchema),
  /** The size of the dirty pages in the buffer pool, which a shutdown has to flush. */
  dirtyBytes: maybe(numberSchema),
  /** The configured replication delay of a delayed read replica. */
  delayMs: maybe(numberSchema),
  /** The result of applying the dynamic MySQL options. Absent until the agent has tried. */
  options: maybe(DYNAMIC_OPTIONS_STATUS),
  /**
   * On the primary: the Secret keys, such as "app/database", that hold a reserved name and are therefore not
   * provisioned. Absent if there are none.
   */
  reservedNames: maybe(listSchema(stringSchema)),
  /** On the primary of a cluster that restricts binary log clients. */
  binlogAccounts: maybe(BINLOG_ACCOUNTS_SCHEMA),
  /** On a writable primary, once it has read its accounts. */
  lockedAccounts: maybe(LOCKED_ACCOUNTS_SCHEMA),
  /** Every network login is refused, until the copied accounts are locked or have caught up with the source. */
  hasCopiedAccounts: trueOrAbsentSchema,
  /** The accounts, as user@host, whose restricted host matches a proxy's address. */
  accountsRefusedBehindProxy: maybe(listSchema(stringSchema)),
  /** The users that have retained direct access to the binary log, and have long not used it on this member. */
  unusedBinlogUsers: maybe(listSchema(stringSchema)),
  /** On the primary: the accounts from the Secrets have not been created or checked yet. */
  accountsDue: trueOrAbsentSchema,
  /**
   * On the primary: remote root access is requested, but an unmanaged account already has that name and host.
   */
  isRootTaken: trueOrAbsentSchema,
  /** On the primary: whether client writes are rejected, as the intent specified at its promotion. */
  refusesWrites: maybe(booleanSchema),
  /** On the primary of a cluster that is paired with another (site.ts). */
  site: maybe(SITE_STATUS_SCHEMA),
  /** On the primary: the replica clusters in other Kubernetes clusters that are connected. */
  replicaClusters: maybe(listSchema(REPLICA_CLUSTER_ANNOUNCEMENT_SCHEMA)),
  /** Set on an encrypted member. */
  keyring: maybe(KEYRING_STATUS),
  /** mysqld is stopped because the member was fenced manually. */
  fenced: maybe(objectSchema({ by: stringSchema, since: stringSchema })),
  /**
   * The hexadecimal SHA-256 of the running agent bundle, and why the last bundle that was sent was rejected.
   */
  bundle: maybe(objectSchema({ sha256: stringSchema, refused: maybe(stringSchema) })),
});
export type MemberStatus = InferMessage<typeof MEMBER_STATUS_SCHEMA>;
export type MemberRole = MemberStatus["role"];

/** Every in-place restore adds an ID, and statuses are bounded. Only the annotation and the volumes have them all. */
export const selectReportedFormerIds = (ids: readonly string[]): readonly string[] | undefined =>
  ids.length === 0 ? undefined : ids.slice(-64);
