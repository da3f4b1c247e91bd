/** GET /v1/status: one instance, as its own agent sees it. */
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

/** The master keys of a member's data, which the user's key closes. */
const KEYRING_STATUS = fields({
  /** Short name of that key, the same on every member; absent = the keyring was not opened yet. */
  closedBy: maybe(text),
  /** The last request for new master keys that it has heard of; each is named by its time (RFC 3339). */
  asked: maybe(text),
  /** The one that was carried out last. */
  rotation: maybe(text),
  /** Why this member would not start again, though it runs. */
  problem: maybe(text),
  /** Absent until the agent has checked them. Agents up to 0.3.0 never do. */
  tablespaces: maybe(TABLESPACE_ENCRYPTION),
});
export type KeyringStatus = MessageOf<typeof KEYRING_STATUS>;

const ONLINE_OPTIONS = fields({
  /** They are being set. */
  pending: maybe(flag),
  /** By option: why mysqld does not take the value now, in its own words. */
  refused: maybe(mapOf(text)),
  /**
   * Options that nobody asks for any more went back to their defaults (earlierReleases.ts).
   */
  takesBack: mark,
});
export type OnlineOptions = MessageOf<typeof ONLINE_OPTIONS>;

/** One voter on its way in or out. */
const MEMBERSHIP_CHANGE = fields({
  kind: wordOf<"add" | "remove">(),
  /** Member id. */
  member: text,
  stage: text,
  /** RFC 3339. */
  since: text,
  /** What the change waits for, in one clear sentence. */
  waitsFor: text,
});
export type MembershipChange = MessageOf<typeof MEMBERSHIP_CHANGE>;

/** A member as its leader sees it. */
const PEER_STATUS = fields({
  memberId: text,
  name: text,
  role: wordOf<WantedRole>(),
  /** Since its last answer in this term; undefined = it has not answered in this term. */
  answeredMsAgo: maybe(number),
  /** It replicates from this leader. */
  receiving: flag,
  lagMs: maybe(number),
});
export type PeerStatus = MessageOf<typeof PEER_STATUS>;

/** How the primary keeps `spec.failover.zones`. */
const SECOND_ZONE = fields({
  /**
   * kept: each commit is held in two zones. begins: these members may still acknowledge. waits: writes wait
   * for one of these. suspended: they go on without them. impossible: no voter is known to be elsewhere.
   */
  is: wordOf<"kept" | "begins" | "waits" | "suspended" | "impossible">(),
  /** Instance names. */
  members: listOf(text),
});
export type SecondZone = MessageOf<typeof SECOND_ZONE>;

/** Kept by the leader that came to power; times are RFC 3339. */
const FAILOVER_RECORD = fields({
  at: text,
  term: number,
  from: maybe(text),
  to: text,
  reason: wordOf<"bootstrap" | "mysqld-died" | "stalled" | "leader-silent" | "transfer" | "restart">(),
  /** Milliseconds from the start of the election to open for writes, by phase. */
  phasesMs: mapOf(number),
});
export type FailoverRecord = MessageOf<typeof FAILOVER_RECORD>;

/** A client outside the cluster that was disconnected because it acknowledged commits. `at` is RFC 3339. */
const EXTERNAL_ACKNOWLEDGER = fields({ user: text, host: text, at: text });
export type ExternalAcknowledger = MessageOf<typeof EXTERNAL_ACKNOWLEDGER>;

/** One instance, as its own agent sees it. */
export const MEMBER_STATUS = fields({
  /** Instance name, e.g. "shop-0". */
  name: text,
  memberId: text,
  agentVersion: maybe(text),
  /** Of the intent held; 0 = none yet. */
  generation: number,
  /** Of the intent held; absent before there is one. */
  epoch: maybe(number),
  /** Whether the intent held lets nobody lead. 23bafbb does not say. */
  closed: maybe(flag),
  /** The cluster that the volume belongs to; absent = to none yet. */
  clusterId: maybe(text),
  /** Ids that cluster had before recoveries from the loss of a majority, oldest first; absent = none. */
  formerClusterIds: maybe(listOf(text)),
  /** What a later release may call otherwise is unknown here. */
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
  /** On the leader: the change of the configuration that is under way. */
  membership: maybe(MEMBERSHIP_CHANGE),
  /**
   * On the leader: why the configuration is not yet what the intent wants, in one sentence; absent = it is.
   */
  waitsFor: maybe(text),
  /** On the leader, where `failover.zones` asks for it. Agents of before do not say. */
  secondZone: maybe(SECOND_ZONE),
  /** On the leader: commits wait for no replica. Agents of before do not say. */
  lossy: maybe(flag),
  /** In a group of Group Replication. */
  group: maybe(
    fields({
      /** Instances that take writes, as this member hears of them. */
      writers: listOf(text),
      /** Commits that wait here to be certified. */
      certifying: number,
      /** Commits that were refused for another one's sake since it joined. */
      conflicts: number,
    }),
  ),
  /** On the leader: everyone it talks to, whether they answer or not. */
  peers: maybe(listOf(PEER_STATUS)),
  /** True when the member serves: the primary open for writes under its lease, a replica that follows. */
  ready: flag,
  /** What the member is doing or waiting for, in one clear sentence. */
  phase: text,
  /** What keeps it from serving, in MySQL's words; absent = nothing that MySQL has said. */
  cause: maybe(text),
  /** Which startup step failed, and why. The member stays closed until a retry succeeds. */
  startupFailure: maybe(text),
  /**
   * On the leader: why the primary's Service does not lead to it, in the API server's words; absent = it
   * does, or is about to.
   */
  unpublished: maybe(text),
  /** Its connections are used up, in words for people; absent = there is room. */
  crowd: maybe(text),
  mysqld: wordOf<MysqldState>(),
  mysqlVersion: maybe(text),
  /**
   * Port at which its mysqld lets other members in, and the one by which it replicates. 23bafbb does
   * not say.
   */
  ports: maybe(fields({ members: number, source: maybe(number) })),
  /**
   * Digests (inForce.ts) of what its agent, its mysqld, and the members' entrance of that have taken up of
   * their Secrets. 23bafbb does not say.
   */
  certificates: maybe(fields({ agent: text, mysqld: maybe(text), entrance: maybe(text) })),
  serverUuid: maybe(text),
  executed: maybe(text),
  received: maybe(text),
  /** What its binary logs no longer have. 23bafbb does not say. */
  purged: maybe(text),
  /** It was primary, and its mysqld stays down until it hears from the others: nobody knows what it holds. */
  waitsForOthers: mark,
  /** Replication delay; undefined on a primary or when unknown. */
  lagMs: maybe(number),
  /**
   * Why it is behind, and who can end that, as the end of a sentence that begins with its name; absent =
   * nobody knows, or it is not.
   */
  lagsFor: maybe(text),
  /**
   * On a primary that is well: since when (RFC 3339) all writers wait, and for whom; absent = they do not.
   */
  writesBlocked: maybe(fields({ since: text, by: text })),
  /** Semi-synchronous clients that this instance disconnected in the last hour, newest first. */
  externalAcknowledgers: maybe(listOf(EXTERNAL_ACKNOWLEDGER)),
  /** Which data-safety fixes the agent has (safetyFixes.ts). Absent before 0.4.0. */
  safetyLevel: maybe(number),
  /** GTIDs that make this member diverged; empty when it is not. */
  errant: text,
  quorum: maybe(fields({ voters: number, needed: number, alive: number })),
  lastFailover: maybe(FAILOVER_RECORD),
  /** The last tail this member discarded. */
  discarded: maybe(fields({ at: text, gtids: text, how: wordOf<"rewind" | "clone">(), file: maybe(text) })),
  /**
   * Free and total bytes of the data volume's file system; what the member's own files take of it, at most;
   * and of these the data from before a restore that is not concluded.
   */
  disk: maybe(
    fields({ freeBytes: number, totalBytes: number, ownBytes: maybe(number), formerBytes: maybe(number) }),
  ),
  /** The last end of its mysqld that nobody had asked for, with its last errors. Released versions do not say. */
  lastEnd: maybe(fields({ at: text, how: text, errors: listOf(text) })),
  pid: maybe(fields({ mysqld: maybe(number), agent: number })),
  rssBytes: maybe(fields({ agent: number, supervisor: maybe(number) })),
  /** Memory that its mysqld has for itself. Releases before do not say. */
  mysqldBytes: maybe(number),
  /** Of its buffer pool, what is not on disk yet: a stop has to write it. Released versions do not say. */
  dirtyBytes: maybe(number),
  /** Of a delayed learner: how far behind it is to apply, ms. */
  delayMs: maybe(number),
  /** How mysqld took the options that go online; absent = it was not asked yet. */
  options: maybe(ONLINE_OPTIONS),
  /**
   * On the primary: "app/database", a key of a Secret and a name in it of which nothing is made; absent =
   * there is none.
   */
  reservedNames: maybe(listOf(text)),
  /** On the primary: the accounts of the Secrets are still to be made, or looked at. */
  accountsDue: mark,
  /**
   * On the primary: root is to log in from the network, and an account that somebody else has made is in the
   * place of the one for that. Absent = it is not.
   */
  isRootTaken: mark,
  /**
   * On the primary: whether clients may not write, by the intent's word when it took over. Absent on agents
   * that do not know the word.
   */
  refusesWrites: maybe(flag),
  /** On the leader of one of two clusters with the same data (site.ts). Released agents do not say. */
  site: maybe(SITE_STATUS),
  /** Of an encrypted member. */
  keyring: maybe(KEYRING_STATUS),
  /** It knows accounts again by digests of scrypt (earlierReleases.ts). */
  readsScrypt: mark,
  /** It stops its mysqld, and leaves it off, when the intent says so. Agents of released versions do not. */
  fences: mark,
  /** Its mysqld is off for that reason. */
  fenced: maybe(fields({ by: text, since: text })),
  /** The agent's bundle that runs, by its SHA-256 in hex, and why the last one that was sent does not. */
  bundle: maybe(fields({ sha256: text, refused: maybe(text) })),
});
export type MemberStatus = MessageOf<typeof MEMBER_STATUS>;
export type MemberRole = MemberStatus["role"];
