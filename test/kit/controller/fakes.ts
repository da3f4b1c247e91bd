/** Fixtures for controller tests: a sample cluster and scriptable agents. */
import { strictEqual } from "node:assert";
import { readFileSync, writeFileSync } from "node:fs";
import { dump } from "js-yaml";
import type { InPlaceRebuildRequest } from "../../../api/wire/rebuild";
import type { AccountsInspection } from "../../../api/wire/accountsInspection";
import type { AccountsReport, DeclaredObjectState } from "../../../api/wire/accountsReport";
import type { PasswordsResponse, PasswordsRequest } from "../../../api/wire/passwords";
import type { UpgradeFinding } from "../../../api/wire/upgradeCheck";
import type { DataVerificationReport, DataVerificationRequest } from "../../../api/wire/verification";
import type { DesiredAccounts, DesiredUser } from "../../../api/wire/users";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { AGENT_SAFETY_LEVEL } from "../../../api/wire/safetyFixes";
import type { SwitchoverResponse } from "../../../api/wire/transfer";
import type { InPlaceRestoreResponse, InPlaceRestoreRequest } from "../../../api/wire/restore";
import type { WriterRoleResponse, WriterRoleRequest } from "../../../api/wire/site";
import type { MySQLCluster, MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { buildInstanceHostname } from "../../../api/kinds/names";
import { readInstallationImages } from "../../../api/mysql/images";
import { toDefaultedCluster, type DefaultedCluster } from "../../../capabilities/core/cluster/cluster";
import {
  type AgentAddress,
  type AgentBundle,
  type AgentClient,
  type AgentTlsCredentials,
} from "../../../lib/agentClient/client";
import type { KubeObject } from "../../../lib/kube/objects";
import type { ControllerSettings } from "../../../capabilities/core/cluster/settings";

export { FakeKube, omitServerFields } from "./apiServer";

export const SAMPLE_CONTROLLER_SETTINGS: ControllerSettings = {
  images: readInstallationImages({
    PORPOISE_IMAGE: "localhost/porpoise/porpoise:0.1.0",
    PORPOISE_MYSQL_IMAGE: "localhost/porpoise/mysql",
  }),
  clusterDomain: "cluster.local",
};

/** Cluster "shop" in namespace "retail", as the API server stores it. */
export function buildSampleCluster(
  spec: MySQLClusterSpec = {},
  metadata: Partial<MySQLCluster["metadata"]> = {},
): DefaultedCluster {
  const identity = {
    name: "shop",
    namespace: "retail",
    uid: "4b0c1a5e-0000-4000-8000-000000000001",
    generation: 1,
  };
  return toDefaultedCluster({
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLCluster",
    metadata: { ...identity, resourceVersion: "1", ...metadata },
    spec,
  });
}

/** Builds the EndpointSlice of shop-primary as the primary's agent writes it. */
export function buildSamplePrimarySlice(
  ip = "10.0.0.1",
  pod = "shop-0-0",
): KubeObject & { readonly endpoints: readonly object[] } {
  const labels = { "kubernetes.io/service-name": "shop-primary", "porpoise.dev/cluster": "shop" };
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      name: "shop-primary",
      namespace: "retail",
      labels,
      annotations: { "porpoise.dev/term": "1" },
    },
    endpoints: [{ addresses: [ip], targetRef: { kind: "Pod", name: pod, namespace: "retail" } }],
  };
}

/** Builds the status of a ready replica in term 1. */
export function buildSampleMemberStatus(name: string, values: Partial<MemberStatus> = {}): MemberStatus {
  return {
    name,
    memberId: `${name}.1`,
    agentVersion: "0.1.0",
    generation: 1,
    role: "replica",
    term: 1,
    ready: true,
    phase: "following",
    mysqld: "running",
    closed: false,
    errant: "",
    safetyLevel: AGENT_SAFETY_LEVEL,
    ...values,
  };
}

/** Fake agents, by instance name. An instance without an entry in `members` is unresponsive. */
export class FakeAgents implements AgentClient {
  readonly members = new Map<string, MemberStatus>();
  /** Members of other clusters, by host name. */
  readonly remoteMembers = new Map<string, MemberStatus>();
  readonly intents = new Map<string, ClusterIntent[]>();
  /** The requests received, in order, such as "transfer shop-0" or "renew shop-1 <sha256>". */
  readonly requests: string[] = [];
  /** The response to an in-place restore request. Undefined simulates a connection reset. */
  restoreResponse: InPlaceRestoreResponse | { readonly refusal: string } | undefined = { done: true };
  /** The response to a switchover request. */
  switchoverResponse: SwitchoverResponse = { accepted: true, term: 1 };

  updateMember(name: string, change: Partial<MemberStatus>): void {
    this.members.set(name, { ...this.members.get(name)!, ...change });
  }

  updateAllMembers(change: Partial<MemberStatus>): void {
    for (const name of this.members.keys()) this.updateMember(name, change);
  }

  async status({ host }: AgentAddress, credentials: AgentTlsCredentials): Promise<MemberStatus> {
    if (credentials.key === "") throw new Error("no key");
    const found =
      [...this.members.values()].find(({ name }) => buildInstanceHostname("shop", name, "retail") === host) ??
      this.remoteMembers.get(host);
    if (!found) throw new Error("no answer in time");
    return found;
  }

  async putIntent({ host }: AgentAddress, _credentials: AgentTlsCredentials, intent: ClusterIntent) {
    this.intents.set(host, [...(this.intents.get(host) ?? []), intent]);
    return { generation: intent.generation };
  }

  async transfer({ host }: AgentAddress) {
    this.requests.push(`transfer ${this.parseInstanceName(host)}`);
    return this.switchoverResponse;
  }

  async testDisk({ host }: AgentAddress) {
    this.requests.push(`test the disk of ${this.parseInstanceName(host)}`);
  }

  async upgradeAgent({ host }: AgentAddress, _credentials: AgentTlsCredentials, { sha256 }: AgentBundle) {
    this.requests.push(`renew ${this.parseInstanceName(host)} ${sha256}`);
    return { sha256, restarts: true };
  }

  async restore({ host }: AgentAddress, _credentials: AgentTlsCredentials, wanted: InPlaceRestoreRequest) {
    this.requests.push(
      `${wanted.step} ${"take" in wanted ? wanted.take : wanted.what} of ${this.parseInstanceName(host)}`,
    );
    if (!this.restoreResponse) throw new Error("read ECONNRESET");
    return this.restoreResponse;
  }

  /** The outcome of planning a quorum recovery: the possible data loss, or the reason for rejection. */
  recoveryPlan: { readonly mayBeLost: string } | { readonly refusal: string } = {
    refusal: "a majority answers",
  };
  /** Called when a member is told to recover from quorum loss. */
  onRecover: (name: string) => void = () => undefined;

  async planRecovery({ host }: AgentAddress) {
    this.requests.push(`plan ${this.parseInstanceName(host)}`);
    if ("refusal" in this.recoveryPlan) return this.recoveryPlan;
    const held = { term: 3, lastTerm: 3, received: "", reachable: [], missing: [] };
    return { token: "t0ken", clusterId: "another", ...held, ...this.recoveryPlan };
  }

  async recover({ host }: AgentAddress, _credentials: AgentTlsCredentials, token: string) {
    this.requests.push(`recover ${this.parseInstanceName(host)} ${token}`);
    this.onRecover(this.parseInstanceName(host));
    return { clusterId: "another" };
  }

  /** Throws to simulate a refusal. */
  onRebuild: (instance: string, request: InPlaceRebuildRequest) => void = () => undefined;

  async rebuild({ host }: AgentAddress, _credentials: AgentTlsCredentials, request: InPlaceRebuildRequest) {
    this.requests.push(`rebuild ${this.parseInstanceName(host)}`);
    this.onRebuild(this.parseInstanceName(host), request);
  }

  /** The progress of a data verification. */
  verificationReport: DataVerificationReport = {
    instances: ["shop-0", "shop-1", "shop-2"],
    tables: 2,
    tablesDone: 0,
    rows: 0,
    different: [],
    skipped: [],
    done: false,
  };

  async verify({ host }: AgentAddress, _credentials: AgentTlsCredentials, { id }: DataVerificationRequest) {
    this.requests.push(`verify ${this.parseInstanceName(host)} ${id}`);
    return this.verificationReport;
  }

  /** Handles a disaster recovery request. The first argument is the instance's host name. */
  onSiteCommand: (name: string, request: WriterRoleRequest) => WriterRoleResponse = () => {
    throw new Error("no site");
  };

  async sendSiteCommand(
    { host }: AgentAddress,
    _credentials: AgentTlsCredentials,
    request: WriterRoleRequest,
  ) {
    this.requests.push(`${request.do} ${this.parseInstanceName(host)}`);
    return this.onSiteCommand(host, request);
  }

  /** The accounts last sent to the primary, which applies them immediately. */
  desiredAccounts: DesiredAccounts | undefined;
  /** Simulated MySQL errors, by the resource that owns the account or database. */
  readonly mysqlErrorsByOwner = new Map<string, string>();

  /** What the agent reports besides the state that follows from the document, by owner. */
  readonly reportsByOwner = new Map<string, Partial<DeclaredObjectState>>();

  async accounts(): Promise<AccountsReport> {
    const state = ({
      owner,
      present,
      compromisedAt,
    }: Pick<DesiredUser, "owner" | "present" | "compromisedAt">): DeclaredObjectState => {
      const why = this.mysqlErrorsByOwner.get(owner);
      if (why !== undefined) return { owner, state: "refused", why };
      return {
        owner,
        state: present ? "applied" : "absent",
        ...(compromisedAt !== undefined && { hasEndedSessions: true }),
        ...this.reportsByOwner.get(owner),
      };
    };
    const { revision, users = [], usersWithoutPassword = [], databases = [] } = this.desiredAccounts ?? {};
    const isComplete = revision !== undefined;
    return {
      revision,
      isComplete,
      users: [...users, ...usersWithoutPassword].map(state),
      databases: databases.map(state),
    };
  }

  async putAccounts(
    _address: AgentAddress,
    _credentials: AgentTlsCredentials,
    wanted: DesiredAccounts,
  ): Promise<AccountsReport> {
    this.desiredAccounts = wanted;
    return this.accounts();
  }

  /** Undefined simulates an inspection that fails. */
  inspection: AccountsInspection | undefined = { isWritable: false, users: [], databases: [] };

  async inspectAccounts(): Promise<AccountsInspection> {
    if (!this.inspection) throw new Error("the inspection timed out");
    return this.inspection;
  }

  /** The findings of the upgrade check. */
  upgradeFindings: readonly UpgradeFinding[] = [];

  async checkUpgrade(_address: AgentAddress): Promise<readonly UpgradeFinding[]> {
    return this.upgradeFindings;
  }

  /** The passwords that each agent has received, keyed by hash. */
  readonly passwords = new Map<string, Record<string, string>>();
  /** Identifies the agent processes. A new value tells the controller that they have lost the passwords. */
  processIdentity = "first";

  async putPasswords(
    { host }: AgentAddress,
    _credentials: AgentTlsCredentials,
    { passwords }: PasswordsRequest,
  ): Promise<PasswordsResponse> {
    const all = { ...this.passwords.get(host), ...passwords };
    this.passwords.set(host, all);
    return { since: this.processIdentity, known: Object.keys(all).length };
  }

  private parseInstanceName(host: string): string {
    return host.split(".")[0]?.replace(/-0$/, "") ?? "";
  }
}

/**
 * Compares objects with a golden file. UPDATE_GOLDEN=1 rewrites the file; review the diff, because real
 * clusters will receive the same change.
 */
export function expectToMatchGoldenFile(objects: readonly object[], file: string): void {
  // The JSON round trip drops undefined fields, as a real request would.
  const plain = objects.map((object) => JSON.parse(JSON.stringify(object)) as object);
  const text = plain.map((object) => dump(object, { lineWidth: -1, noRefs: true })).join("---\n");
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(file, text);
  strictEqual(text, readFileSync(file, "utf8"));
}
