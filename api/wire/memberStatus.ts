/** The response to GET /v1/status: a member's state as its own agent sees it. */
import { fallback } from "valibot";
import type { WantedRole } from "./intent";
import { SITE_STATUS } from "./site";
import {
  fields,
  flag,
  listOf,
  mapOf,
  mark,
  maybe,
  number,
  oneOf,
  text,
  wordOf,
  type MessageOf,
} from "./schema";

export type MysqldState = "initialising" | "down" | "starting" | "running" | "rewinding" | "cloning";

const TABLESPACE_ENCRYPTION = fields({
  /** The number of tablespaces that hold tables in plain text. */
  plain: number,
  /** The names of the first few. */
  examples: listOf(text),
  /** Why the agent could not encrypt one of them, if it tried. */
  error: maybe(text),
});
export type TablespaceEncryption = MessageOf<typeof TABLESPACE_ENCRYPTION>;

/** The state of a member's master keys, which are encrypted with the user's key. */
const KEYRING_STATUS = fields({
  /** The fingerprint of the user's key, equal on every member. Absent until the keyring has been opened. */
  closedBy: maybe(text),
  /**
   * The last request for a master key rotation that the member received, identified by its time (RFC 3339).
   */
  asked: maybe(text),
  /** The last rotation request that was completed. */
  rotation: maybe(text),
  /** Why this running member would fail to restart. */
  problem: maybe(text),
  /** Absent until the agent has checked them. Agents up to 0.3.0 never do. */
  tablespaces: maybe(TABLESPACE_ENCRYPTION),
});
export type KeyringStatus = MessageOf<typeof KEYRING_STATUS>;

const ONLINE_OPTIONS = fields({
  /** The options are being applied. */
  pending: maybe(flag),
  /** MySQL's error for each option whose value it rejected. */
  refused: maybe(mapOf(text)),
  /** The agent resets removed options to their defaults (earlierReleases.ts). */
  takesBack: mark,
});
export type OnlineOptions = MessageOf<typeof ONLINE_OPTIONS>;

/** A voter that is being added or removed. */
const MEMBERSHIP_CHANGE = fields({
  kind: wordOf<"add" | "remove">(),
  /** Member id. */
  member: text,
  stage: text,
  /** RFC 3339. */
  since: text,
  /** What the change is waiting for. */
  waitsFor: text,
});
export type MembershipChange = MessageOf<typeof MEMBERSHIP_CHANGE>;

/** A member as its leader sees it. */
const PEER_STATUS = fields({
  memberId: text,
  name: text,
  role: wordOf<WantedRole>(),
  /** The time since the member's last response. Absent if it has not responded in this term. */
  answeredMsAgo: maybe(number),
  /** The member replicates from this leader. */
  receiving: flag,
  lagMs: maybe(number),
});
export type PeerStatus = MessageOf<typeof PEER_STATUS>;

/** Whether the primary currently satisfies `spec.failover.zones`. */
const SECOND_ZONE = fields({
  /**
   * - kept: every commit is stored in two zones.
   * - begins: enforcement is starting, and `members` can still acknowledge.
   * - waits: writes are waiting for one of `members`.
   * - suspended: writes continue without `members`.
   * - impossible: no voter is known to be in another zone.
   */
  is: wordOf<"kept" | "begins" | "waits" | "suspended" | "impossible">(),
  /** Instance names. */
  members: listOf(text),
});
export type SecondZone = MessageOf<typeof SECOND_ZONE>;

/** Recorded by the newly elected leader. Times are RFC 3339. */
const FAILOVER_RECORD = fields({
  at: text,
  term: number,
  from: maybe(text),
  to: text,
  reason: wordOf<"bootstrap" | "mysqld-died" | "stalled" | "leader-silent" | "transfer" | "restart">(),
  /** The duration of each phase, from the start of the election until the primary accepted writes. */
  phasesMs: mapOf(number),
});
export type FailoverRecord = MessageOf<typeof FAILOVER_RECORD>;

/** A client outside the cluster that was disconnected because it acknowledged commits. `at` is RFC 3339. */
const EXTERNAL_ACKNOWLEDGER = fields({ user: text, host: text, at: text });
export type ExternalAcknowledger = MessageOf<typeof EXTERNAL_ACKNOWLEDGER>;

export const MEMBER_STATUS = fields({
  /** Instance name, e.g. "shop-0". */
  name: text,
  memberId: text,
  agentVersion: maybe(text),
  /** The generation of the agent's current intent, or 0 if it has none yet. */
  generation: number,
  /** The epoch of the agent's current intent, if it has one. */
  epoch: maybe(number),
  /** Whether the current intent forbids electing a primary. 0.1.0 omits this. */
  closed: maybe(flag),
  /** The cluster that the volume belongs to. Absent until the member has joined one. */
  clusterId: maybe(text),
  /**
   * The ids that the cluster had before recoveries from quorum loss, oldest first. Absent if there are none.
   */
  formerClusterIds: maybe(listOf(text)),
  /** A role that a later release adds is read as "unknown". */
  role: fallback(oneOf("primary", "replica", "learner", "witness", "unknown"), "unknown"),
  term: number,
  /** Member id of the leader this member knows in its term. */
  leader: maybe(text),
  configuration: maybe(
    fields({
      term: number,
      version: number,
      voters: listOf(text),
      /** Voters that hold no data. */
      witnesses: listOf(text),
      k: number,
    }),
  ),
  /** On the leader: the membership change that is in progress. */
  membership: maybe(MEMBERSHIP_CHANGE),
  /**
   * On the leader: what it is waiting for before the membership can match the intent. Absent if it matches.
   */
  waitsFor: maybe(text),
  /** On the leader, if `failover.zones` is set. Older agents omit this. */
  secondZone: maybe(SECOND_ZONE),
  /** On the leader: commits do not wait for any replica. Older agents omit this. */
  lossy: maybe(flag),
  /** Set with the Group Replication topology. */
  group: maybe(
    fields({
      /** The instances that accept writes, as far as this member knows. */
      writers: listOf(text),
      /** The number of transactions queued for certification on this member. */
      certifying: number,
      /** The number of certification conflicts since this member joined. */
      conflicts: number,
    }),
  ),
  /** On the leader: all its peers, including unresponsive ones. */
  peers: maybe(listOf(PEER_STATUS)),
  /**
   * Whether the member is serving: a primary that accepts writes under its lease, or a replicating replica.
   */
  ready: flag,
  /** What the member is doing or waiting for, in one clear sentence. */
  phase: text,
  /** The error that prevents the member from starting or being promoted. It usually quotes MySQL. */
  cause: maybe(text),
  /**
   * Classifies `cause`. With "KeyringUnavailable", the encryption keys cannot be read, and no MySQL option
   * is at fault. Agents up to 0.3.0 send only the text.
   */
  causeReason: maybe(wordOf<"KeyringUnavailable" | "Other">()),
  /** Which startup step failed, and why. The member stays closed until a retry succeeds. */
  startupFailure: maybe(text),
  /**
   * On the leader: the API server's error that prevents the primary Service from routing to this member.
   * Absent if the Service routes to it or is about to.
   */
  unpublished: maybe(text),
  /** A complete clause that is set while a connection limit is reached. */
  crowd: maybe(text),
  mysqld: wordOf<MysqldState>(),
  mysqlVersion: maybe(text),
  /**
   * The port on which other members connect to this mysqld, and the port that it replicates from. 0.1.0 omits
   * this.
   */
  ports: maybe(fields({ members: number, source: maybe(number) })),
  /**
   * Digests (activeCertificate.ts) of the certificates loaded by the agent, by mysqld and by mysqld's
   * replication port (`entrance`). 0.1.0 omits this.
   */
  certificates: maybe(fields({ agent: text, mysqld: maybe(text), entrance: maybe(text) })),
  serverUuid: maybe(text),
  executed: maybe(text),
  received: maybe(text),
  /** The GTIDs that are no longer in the binary logs. 0.1.0 omits this. */
  purged: maybe(text),
  /** A former primary keeps mysqld stopped until it reaches the other members, so its GTIDs are unknown. */
  waitsForOthers: mark,
  /** The replication lag. Absent on a primary or if it is unknown. */
  lagMs: maybe(number),
  /**
   * The cause of the lag and its remedy, as text that follows the member's name. Absent if the member is not
   * lagging or the cause is unknown.
   */
  lagsFor: maybe(text),
  /** On an otherwise healthy primary: since when (RFC 3339) all writes have been blocked, and by what. */
  writesBlocked: maybe(fields({ since: text, by: text })),
  /** Semi-synchronous clients that this instance disconnected in the last hour, newest first. */
  externalAcknowledgers: maybe(listOf(EXTERNAL_ACKNOWLEDGER)),
  /** Which data-safety fixes the agent has (safetyFixes.ts). Absent before 0.4.0. */
  safetyLevel: maybe(number),
  /** GTIDs that make this member diverged; empty when it is not. */
  errant: text,
  quorum: maybe(fields({ voters: number, needed: number, alive: number })),
  lastFailover: maybe(FAILOVER_RECORD),
  /** The transactions that this member last discarded. */
  discarded: maybe(fields({ at: text, gtids: text, how: wordOf<"rewind" | "clone">(), file: maybe(text) })),
  /**
   * The free and total size of the data volume's file system. `ownBytes` is an upper bound for the member's
   * own files, of which `formerBytes` is the data kept from before a restore that is not concluded.
   */
  disk: maybe(
    fields({ freeBytes: number, totalBytes: number, ownBytes: maybe(number), formerBytes: maybe(number) }),
  ),
  /** The last unexpected exit of mysqld, with its last errors. Older releases omit this. */
  lastEnd: maybe(fields({ at: text, how: text, errors: listOf(text) })),
  pid: maybe(fields({ mysqld: maybe(number), agent: number })),
  rssBytes: maybe(fields({ agent: number, supervisor: maybe(number) })),
  /** mysqld's private memory. Older agents omit this. */
  mysqldBytes: maybe(number),
  /**
   * The size of the dirty pages in the buffer pool, which a shutdown has to flush. Older agents omit this.
   */
  dirtyBytes: maybe(number),
  /** The configured replication delay of a delayed read replica. */
  delayMs: maybe(number),
  /** The result of applying the dynamic MySQL options. Absent until the agent has tried. */
  options: maybe(ONLINE_OPTIONS),
  /**
   * On the primary: the Secret keys, such as "app/database", that hold a reserved name and are therefore not
   * provisioned. Absent if there are none.
   */
  reservedNames: maybe(listOf(text)),
  /** On the primary: the accounts from the Secrets have not been created or checked yet. */
  accountsDue: mark,
  /**
   * On the primary: remote root access is requested, but an unmanaged account already has that name and host.
   */
  isRootTaken: mark,
  /**
   * On the primary: whether client writes are rejected, as the intent specified at its promotion. Agents that
   * do not support the setting omit this.
   */
  refusesWrites: maybe(flag),
  /** On the primary of a cluster that is paired with another (site.ts). Older agents omit this. */
  site: maybe(SITE_STATUS),
  /** Set on an encrypted member. */
  keyring: maybe(KEYRING_STATUS),
  /** The agent can read scrypt account digests (earlierReleases.ts). */
  readsScrypt: mark,
  /**
   * The agent supports manual fencing: it keeps mysqld stopped while the intent says so. Older agents do not.
   */
  fences: mark,
  /** mysqld is stopped because the member was fenced manually. */
  fenced: maybe(fields({ by: text, since: text })),
  /**
   * The hexadecimal SHA-256 of the running agent bundle, and why the last bundle that was sent was rejected.
   */
  bundle: maybe(fields({ sha256: text, refused: maybe(text) })),
});
export type MemberStatus = MessageOf<typeof MEMBER_STATUS>;
export type MemberRole = MemberStatus["role"];
