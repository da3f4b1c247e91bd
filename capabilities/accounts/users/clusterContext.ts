/** What the cluster reconcile tells the account controller about a cluster. */
import type { DesiredLogin, DesiredSecret, DesiredUser, PasswordPolicy } from "../../../api/wire/users";
import type { AgentAddress, AgentTlsCredentials } from "../../../lib/agentClient/client";
import type { SplitAddress } from "../connection/splitAddress";
import type { PendingAccountDrop } from "./pendingDrops";

export interface LeaderAgentAccess {
  readonly name: string;
  /** Changes with each election, which triggers an account reconcile. */
  readonly leadership: string;
  readonly address: AgentAddress;
  readonly credentials: AgentTlsCredentials;
  readonly clusterId: string;
}

export interface ClusterAccountContext {
  /** Unset while no member accepts writes. */
  readonly leader?: LeaderAgentAccess;
  /** The agents of all members that run mysqld. */
  readonly members?: readonly AgentAddress[];
  /** The PEM CA bundle with which clients verify mysqld. */
  readonly caBundle: string;
  /** The host that applications connect to. */
  readonly host: string;
  readonly port: number;
  /** Set if a proxy splits reads from writes. */
  readonly splitAddress?: SplitAddress;
  /** The Services whose names belong to something else. */
  readonly takenServices?: readonly string[];
  /** The policy for user-chosen passwords. */
  readonly policy?: PasswordPolicy;
  /** The built-in accounts whose passwords are being rotated. */
  readonly logins?: readonly DesiredLogin[];
  /** The built-in Secrets, if the cluster has or once had a second site. */
  readonly secrets?: readonly DesiredSecret[];
  /** Accounts to drop or lock, whose MySQLUsers no longer exist. */
  readonly pendingDrops?: readonly PendingAccountDrop[];
  readonly pendingLocks?: readonly DesiredUser[];
  /** Set if the proxies check passwords. It changes whenever the app or root Secret does. */
  readonly proxySecretVersions?: string;
  /** A proxy decides whether a MySQLUser with restricted hosts is locked. */
  readonly hasProxy?: boolean;
  /** MySQL Router may accept plain-text logins: it does so only with a user-supplied certificate. */
  readonly behindRouter?: true;
  /** Set while this is a replica cluster: the source, as in `status.replicaOf.source`. */
  readonly source?: string;
  /** The cluster that has consented to be this one's source, now or after a switchover. */
  readonly peerCluster?: string;
  /** Seals generated passwords for replica clusters. */
  readonly loginKey?: string;
}
