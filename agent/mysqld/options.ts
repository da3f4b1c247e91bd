/**
 * Everything that the port needs to know. Nothing is read from the environment: tests run several at once.
 */
import { GLANCE_MS } from "../glance";
import type { GtidText } from "../../api/mysql/gtid";
import type { MemberId } from "../topology/member";
import type { HostRecord } from "../store/record";
import type { Encryption } from "../../keyring/keeper";

export interface Account {
  readonly username: string;
  readonly password: string;
  /**
   * For the agents' own accounts: the previous password, where this agent saw it change. mysqld may not have
   * the new one yet.
   */
  readonly previousPassword?: string;
}

export interface Secrets {
  /** The agent's own account, `@localhost`. */
  readonly system: Account;
  /** For replication and clones between members; by default `porpoise_repl` with the agent's password. */
  readonly replication?: Account;
  /** Administrator without the privileges that would pass the fence (protocol.md, Acknowledgements). */
  readonly root?: Account;
  readonly app?: Account & { readonly database: string };
}

/** The host part of `state.json` (agent/store). */
export interface HostStore {
  readonly host: HostRecord;
  readonly durable: { readonly clusterId: string };
  /** Whether an empty data directory is a loss. */
  readonly mustHaveData: boolean;
  /** The data directory comes from a backup, and the member has not joined a cluster yet. */
  readonly restored: boolean;
  saveHost(host: HostRecord): Promise<void>;
}

export interface MysqlPaths {
  readonly datadir: string;
  /** Generated my.cnf, pid file. Emptied with the pod. */
  readonly run: string;
  readonly socket: string;
  readonly supervisorSocket: string;
  readonly discarded: string;
  /** my.cnf text of the user; may be missing. */
  readonly userConfig: string;
  /** Directories with tls.crt, tls.key, ca.crt; undefined = no TLS at all (tests of one server only). */
  readonly serverTls?: string;
  readonly agentTls?: string;
}

interface Host {
  readonly host: string;
  readonly port: number;
}

export interface MysqlOptions {
  readonly memberId: MemberId;
  readonly paths: MysqlPaths;
  /** Program and leading arguments of mysqld. */
  readonly command: readonly string[];
  readonly serverId: number;
  readonly port: number;
  /** Addresses mysqld listens on. */
  readonly bindAddress: string;
  /** Name by which the other members reach this one. */
  readonly reportHost: string;
  /** Address for the replicas' slice, handed on in `observed`. */
  readonly address: string;
  /** The kernel's boot id. */
  readonly bootId: string;
  /** process: replicas flush lazily; disk: an acknowledgement is on disk (protocol.md, Power loss). */
  readonly durability: "process" | "disk";
  /** More of our own options, after ours. */
  readonly config?: Readonly<Record<string, string>>;
  /** The user's my.cnf is a local file, not a ConfigMap, and may say where MySQL is installed. */
  readonly isOutsidePod?: boolean;
  /** More of mysqld's environment. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Hosts root may come from. */
  readonly rootHosts: readonly string[];
  /** Where a member's mysqld listens, by its name. */
  resolve(member: MemberId): Host;
  /** The same by its address where that is known: no DNS is needed. */
  locate(member: MemberId): Host;
  /** The last address of this very member, not of another one of the same instance. */
  heardAt(member: MemberId): string | undefined;
  /** Another member has used that address since: the pod that had it is gone. */
  isTaken(member: MemberId, address: string): boolean;
  secrets(): Promise<Secrets>;
  /** Absent = the data are not encrypted. */
  readonly encryption?: Encryption & { readonly binlog: boolean };
  /** Whether all other members' agents read scrypt (accountDigests.ts); absent = there are no others. */
  othersReadScrypt?(): Promise<boolean>;
  /** Every UUID under which this cluster's members, past and present, have committed transactions. */
  readonly clusterUuids?: () => readonly string[];
  /** Proxies hold their clients, as far as they can; resolves soon. @returns whether there is one */
  holdClients?(): Promise<boolean>;
  readonly host: HostStore;
  readonly limits?: Partial<Limits>;
  log(text: string, fields?: Readonly<Record<string, unknown>>): void;
}

/** In milliseconds, unless it says otherwise. */
export interface Limits {
  /** Of a fence, until it is confirmed; absent = what the lease leaves (verbs/fence.ts). */
  readonly fenceMs?: number;
  /** Of a fenced mysqld, to become super_read_only; else SIGKILL. */
  readonly readOnlyMs: number;
  /** A drain fails when its applier does nothing for so long. */
  readonly drainStallMs: number;
  /** For the receiver to be connected. */
  readonly followMs: number;
  /** Transactions a member without data replays; where its leader has more, a clone is faster. */
  readonly replayTransactions: number;
  /** A clone that moves nothing for so long has failed (a waiting commit blocks the donor). */
  readonly cloneStallMs: number;
  readonly observeMs: number;
  readonly monitorMs: number;
  /** Commits that wait so long without progress get a nudge. */
  readonly nudgeMs: number;
  /** How often an open leader writes a probe row. */
  readonly probeMs: number;
  /** When commits or the probe wait so long, the leader is reported as `stalled` and hands over. */
  readonly stalledMs: number;
  /** The same, while the volume has no room. */
  readonly fullMs: number;
  /** Transactions after which a replica begins a new binary log (rotation.ts). */
  readonly logTransactions: number;
  /** How often files that the kubelet changes in place are looked at: certificates and passwords. */
  readonly filesMs: number;
  /** How often declared accounts and databases are compared with mysqld, and tablespaces are checked. */
  readonly declaredMs: number;
  /**
   * How long the nodes' proxies may lead clients to a former primary, at most. It answers that it is offline,
   * upon which clients connect again; as a replica it would let them in, and refuse what they write.
   */
  readonly lateMs: number;
  /** How long a former leader waits for its successor to get from the other site what it has itself. */
  readonly otherSiteMs: number;
  /** How long the kubelet may take for a changed Secret: one pod has it so much later than another. */
  readonly mountsMs: number;
}

export const DEFAULT_LIMITS: Limits = {
  readOnlyMs: 1_000,
  drainStallMs: 10_000,
  followMs: 5_000,
  replayTransactions: 10_000,
  cloneStallMs: 30_000,
  observeMs: GLANCE_MS,
  monitorMs: 50,
  nudgeMs: 75,
  probeMs: 5_000,
  stalledMs: 10_000,
  fullMs: 1_000,
  logTransactions: 25_000,
  filesMs: 5_000,
  declaredMs: 30_000,
  lateMs: 5_000,
  otherSiteMs: 60_000,
  mountsMs: 150_000,
};

/** What a verb learned of the server's sets. */
export interface Sets {
  readonly retrieved: GtidText;
  readonly executed: GtidText;
}
