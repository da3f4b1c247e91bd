/** A cluster of emulated pods without Kubernetes. The harness sends the intent in place of the controller. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MYSQL_ADMIN_PORT } from "../../../api/wire/agent";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { PublishedEndpoint } from "../../../api/wire/publish";
import { selectDynamicOptions } from "../../../api/plan/effectiveOptions";
import { POD_ENV } from "../../../api/wire/paths";
import { AGENT_OVERRIDE_ENV } from "../../../agent/runtime/env";
import { silentLog } from "../../../agent/runtime/log";
import { watchCertificates, type CertificateSource } from "../../../agent/peers";
import { createPeerClient } from "../../../agent/peers/client";
import { readEndpointSliceFile } from "../../../agent/routing/publish";
import { getAgentCertificateName } from "../../../capabilities/tls/names";
import { TEST_MYSQL_ACCOUNTS } from "../../kit/process/cluster";
import { prepareMysqlPackage, type MysqlPackage } from "../../kit/process/mysqlPackage";
import { createTestCa, writeCertificates } from "../../kit/certificates";
import { waitUntil } from "../../kit/faults/command";
import { FaultTestMember, MEMBER_POD_PORTS, type DataVolumeBacking } from "./member";
import { getMemberLink, createVethLink, deleteVethLink } from "../../kit/faults/network";
import { usesGroupReplication, TOPOLOGY_INTENTS, type TopologyName } from "./topologies";

/** Settings shared by every cluster of a run. */
export interface FaultHarnessSettings {
  /** The run's working directory. */
  readonly directory: string;
  readonly shimLibrary: string;
  /** Path of the image's Node.js binary. */
  readonly nodeBinary: string;
  /**
   * The directory of agent.js and supervisor.js. They are built once, so the checkout may change during a
   * run.
   */
  readonly bundleDirectory: string;
  readonly dataMegabytes: number;
  readonly volumeBacking: DataVolumeBacking;
  /** The product's default is 1,000. A busy machine needs more. */
  readonly electionTimeoutMs: number;
  /** Defaults to raft. */
  readonly topology?: TopologyName;
  /** Defaults to 150. */
  readonly heartbeatMs?: number;
  /** Additional environment variables for the agents. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface FaultClusterShape {
  /** The number of voters with data. */
  readonly members: number;
  /** Adds one voter without data. */
  readonly witness: boolean;
}

/** After the faults, all members must respond in the same poll, even on a busy machine. */
const RESPONSE_TIMEOUT_MS = 5_000;

/** User-supplied MySQL options, small enough for five servers to fit on one machine. */
const USER_CONFIG = {
  user: "root",
  innodb_redo_log_capacity: "16M",
  innodb_buffer_pool_size: "32M",
  max_connections: "1300",
  back_log: "1300",
  table_open_cache: "128",
  auto_generate_certs: "OFF",
};

export class FaultTestCluster {
  readonly name = "shop";
  readonly members: FaultTestMember[] = [];
  /** A message for each unexpected exit of a pod's PID 1. */
  readonly unexpectedExits: string[] = [];
  intent!: ClusterIntent;
  private nextEndpoint = 0;
  private certificates!: CertificateSource;
  private readonly mysqlPackage: MysqlPackage = prepareMysqlPackage();

  private constructor(
    private readonly settings: FaultHarnessSettings,
    readonly number: number,
    readonly shape: FaultClusterShape,
    readonly directory: string,
  ) {}

  /** Creates the members without starting them. */
  static async create(
    shared: FaultHarnessSettings,
    number: number,
    shape: FaultClusterShape,
  ): Promise<FaultTestCluster> {
    const directory = join(shared.directory, `c${number}`);
    mkdirSync(directory);
    const cluster = new FaultTestCluster(shared, number, shape, directory);
    const count = shape.members + (shape.witness ? 1 : 0);
    const cables = Array.from({ length: count }, (_, ordinal) => getMemberLink(number, ordinal));
    await cluster.writeSecrets(cables.map(({ ip }) => ip));
    for (const ordinal of cables.keys()) cluster.members.push(await cluster.createMember(ordinal, count));
    cluster.intent = {
      epoch: 1_000,
      generation: 0,
      clusterId: `0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d${(0x1000 + number).toString(16)}`,
      members: cluster.members.map(({ name, witness }) => ({ name, role: witness ? "witness" : "voter" })),
      formerClusterIds: [],
      initialised: false,
      timing: { heartbeatMs: shared.heartbeatMs ?? 150, electionTimeoutMs: shared.electionTimeoutMs },
      autoFailover: true,
      ...TOPOLOGY_INTENTS[shared.topology ?? "raft"],
      maxLagMs: 10_000,
      usePrimary: "fallback",
      onlineConfig: {},
    };
    return cluster;
  }

  /** Starts all members and waits until they serve. */
  async start(): Promise<void> {
    for (const member of this.members) member.start();
    await this.putIntent({});
    await this.waitUntilHealthy(300_000); // Initialising three data directories is slow on a busy machine.
    await this.putIntent({ initialised: true });
  }

  private async createMember(ordinal: number, count: number): Promise<FaultTestMember> {
    const { settings, directory, shape, number } = this;
    const name = `${this.name}-${ordinal}`;
    const own = join(directory, name);
    mkdirSync(own);
    const veth = getMemberLink(number, ordinal);
    await createVethLink(veth);
    const witness = shape.witness && ordinal === count - 1;
    const env = this.environment(ordinal, own, count);
    return FaultTestMember.create({
      name,
      witness,
      veth,
      directory: own,
      shimLibrary: settings.shimLibrary,
      dataMegabytes: settings.dataMegabytes,
      volumeBacking: settings.volumeBacking,
      command: [settings.nodeBinary, join(settings.bundleDirectory, "supervisor.js")],
      env: witness ? { ...env, PORPOISE_ROLE: "witness" } : env,
      onUnexpectedExit: (reason) => {
        this.unexpectedExits.push(`PID 1 of ${name} exited unexpectedly: ${reason}`);
        this.members[ordinal]?.start();
      },
    });
  }

  member(name: string): FaultTestMember {
    const found = this.members.find((each) => each.name === name);
    if (!found) throw new Error(`no member ${name}`);
    return found;
  }

  get isGroup(): boolean {
    return usesGroupReplication(this.settings.topology);
  }

  /** The members that run mysqld. */
  get dataMembers(): FaultTestMember[] {
    return this.members.filter(({ witness }) => !witness);
  }

  /** Sends the intent to every agent, as the controller does. Throws if an agent does not accept it. */
  async putIntent(change: Partial<ClusterIntent>): Promise<void> {
    this.intent = { ...this.intent, ...change, generation: this.intent.generation + 1 };
    for (const member of this.members)
      await waitUntil(`${member.name} to accept the intent`, () => this.sendIntent(member));
  }

  /** Returns false if the agent does not accept the intent. */
  private async sendIntent({ host }: FaultTestMember): Promise<boolean> {
    const subjectAltNames = [getAgentCertificateName(this.name)];
    const client = createPeerClient({
      port: MEMBER_POD_PORTS.agent,
      certificates: this.certificates,
      subjectAltNames,
    });
    // Every intent includes the dynamic options from my.cnf.
    const onlineConfig = { ...selectDynamicOptions(USER_CONFIG), ...this.intent.onlineConfig };
    const body = JSON.stringify({ ...this.intent, onlineConfig });
    try {
      const request = { method: "PUT", path: "/v1/intent", body, timeoutMs: 2_000 } as const;
      return (await client.request(host, request)).status === 200;
    } catch {
      return false;
    } finally {
      client.close();
    }
  }

  /** Requests a switchover. Returns the HTTP status code, or 0 if there is no response. */
  async requestSwitchover(from: FaultTestMember, to?: string, { spare = false } = {}): Promise<number> {
    const subjectAltNames = [getAgentCertificateName(this.name)];
    const client = createPeerClient({
      port: MEMBER_POD_PORTS.agent,
      certificates: this.certificates,
      subjectAltNames,
    });
    const body = JSON.stringify({ to, reason: "requested by a test", spare });
    try {
      const request = { method: "POST", path: "/v1/transfer", body, timeoutMs: 2_000 } as const;
      return (await client.request(from.host, request)).status;
    } catch {
      return 0;
    } finally {
      client.close();
    }
  }

  /** Returns each member's status in order, or undefined for a member that does not respond in time. */
  async statuses(timeoutMs?: number): Promise<(MemberStatus | undefined)[]> {
    return Promise.all(this.members.map((member) => member.status(timeoutMs).catch(() => undefined)));
  }

  /** Returns the highest term among the responding members, or 0 if none responds. */
  async highestTerm(): Promise<number> {
    return Math.max(0, ...(await this.statuses()).map((status) => status?.term ?? 0));
  }

  /** Returns the ready primary, if there is one. */
  async primary(): Promise<FaultTestMember | undefined> {
    const found = (await this.statuses())
      .filter((status) => status?.role === "primary" && status.ready)
      .sort((a, b) => (b?.term ?? 0) - (a?.term ?? 0))[0];
    return found && this.member(found.name);
  }

  /**
   * Waits until all members are ready and agree on the term. On timeout, throws with each member's status.
   */
  async waitUntilHealthy(limitMs = 90_000): Promise<{ primary: FaultTestMember; term: number }> {
    let lastStatuses: (MemberStatus | undefined)[] = [];
    const describeMembers = (): string =>
      this.members.map(({ name }, at) => `${name}: ${describeStatus(lastStatuses[at])}`).join("; ");
    const isHealthy = async (): Promise<boolean> => {
      lastStatuses = await this.statuses(RESPONSE_TIMEOUT_MS);
      await this.sendIntentToNewMembers(lastStatuses);
      const primaries = lastStatuses.filter((status) => status?.role === "primary");
      const term = primaries[0]?.term ?? -1;
      const voters = primaries[0]?.configuration?.voters.length;
      const agree = lastStatuses.every((status) => status?.ready === true && status.term === term);
      return (
        primaries.length === 1 &&
        agree &&
        voters === this.members.length &&
        (await this.isPrimaryPublished(primaries[0])) &&
        (await this.allServersRespond())
      );
    };
    await waitUntil(() => `the cluster to become healthy: ${describeMembers()}`, isHealthy, {
      limitMs,
      intervalMs: this.isGroup ? 250 : 50,
    });
    const primary = lastStatuses.find((status) => status?.role === "primary");
    return { primary: this.member(primary?.name ?? ""), term: primary?.term ?? 0 };
  }

  /**
   * Runs `work` on the primary once the cluster is healthy. Tries up to three times, because on a busy
   * machine the primary may change without a fault, and then throws the last error.
   */
  async onPrimary<T>(work: (primary: FaultTestMember) => Promise<T>, limitMs = 90_000): Promise<T> {
    for (let tries = 1; ; tries++) {
      const { primary } = await this.waitUntilHealthy(limitMs);
      try {
        return await work(primary);
      } catch (cause) {
        if (tries === 3) throw cause;
      }
    }
  }

  /** Sends the intent to members with a new volume, as the controller does. */
  private async sendIntentToNewMembers(lastStatuses: readonly (MemberStatus | undefined)[]): Promise<void> {
    const { generation } = this.intent;
    const behind = this.members.filter((_, at) => (lastStatuses[at]?.generation ?? generation) < generation);
    await Promise.all(behind.map((member) => this.sendIntent(member)));
  }

  /** Queries every mysqld directly, regardless of what its agent reports. */
  private async allServersRespond(): Promise<boolean> {
    const queries = this.dataMembers.map((member) => member.sql("SELECT 1", RESPONSE_TIMEOUT_MS));
    return Promise.all(queries).then(
      () => true,
      () => false,
    );
  }

  private async isPrimaryPublished(primary: MemberStatus | undefined): Promise<boolean> {
    const wanted = this.intent.writers === "all" ? this.members.map(({ name }) => name) : [primary?.name];
    return (await this.endpoints()).map(({ instance }) => instance).join() === wanted.join();
  }

  /** Returns the endpoint that a client of `<c>-primary` would reach, in round-robin order. */
  async endpoint(): Promise<PublishedEndpoint | undefined> {
    const all = await this.endpoints();
    return all[this.nextEndpoint++ % all.length];
  }

  private async endpoints(): Promise<readonly PublishedEndpoint[]> {
    return (
      (await readEndpointSliceFile(this.publishDirectory, "primary").catch(() => undefined))?.endpoints ?? []
    );
  }

  get publishDirectory(): string {
    return join(this.directory, "board");
  }

  /** Published events, newest last. */
  events(): string[] {
    try {
      return readFileSync(join(this.publishDirectory, "events.jsonl"), "utf8").trimEnd().split("\n");
    } catch {
      return [];
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.members.map((member) => member.destroy()));
    for (const { veth } of this.members) await deleteVethLink(veth);
    this.certificates.close();
    rmSync(this.directory, { recursive: true, force: true });
  }

  private async writeSecrets(hosts: readonly string[]): Promise<void> {
    const at = (...parts: string[]): string => join(this.directory, ...parts);
    const authority = await createTestCa("shop CA");
    await writeCertificates(at("tls"), await authority.issue(["shop"], hosts), authority.certificate);
    const agents = await authority.issue([getAgentCertificateName(this.name)], hosts);
    await writeCertificates(at("agent-tls"), agents, authority.certificate);
    this.certificates = await watchCertificates(at("agent-tls"), silentLog);
    for (const [account, keys] of Object.entries(TEST_MYSQL_ACCOUNTS)) {
      mkdirSync(at("secrets", account), { recursive: true });
      for (const [key, value] of Object.entries(keys)) writeFileSync(at("secrets", account, key), value);
    }
    const adminPort = this.isGroup && { admin_port: MYSQL_ADMIN_PORT };
    const lines = Object.entries({ ...USER_CONFIG, ...adminPort, ...this.mysqlPackage.config });
    mkdirSync(at("config"));
    writeFileSync(
      at("config", "my.cnf"),
      ["[mysqld]", ...lines.map((each) => each.join("=")), ""].join("\n"),
    );
  }

  private environment(ordinal: number, own: string, count: number): Record<string, string> {
    const at = (...parts: string[]): string => join(this.directory, ...parts);
    const ordinals = Array.from({ length: count }, (_, each) => each);
    const hosts = ordinals.map((each) => [`${this.name}-${each}`, getMemberLink(this.number, each).ip]);
    return {
      ...this.settings.env,
      ...(this.isGroup && { [POD_ENV.topology]: "group" }),
      [POD_ENV.cluster]: this.name,
      [POD_ENV.namespace]: "test",
      [POD_ENV.instance]: `${this.name}-${ordinal}`,
      [POD_ENV.podIp]: getMemberLink(this.number, ordinal).ip,
      [POD_ENV.serverId]: String(101 + ordinal),
      [AGENT_OVERRIDE_ENV.data]: join(own, "data"),
      [AGENT_OVERRIDE_ENV.run]: join(own, "run"),
      [AGENT_OVERRIDE_ENV.supervisorSocket]: join(own, "run/supervisor.sock"),
      [AGENT_OVERRIDE_ENV.config]: at("config"),
      [AGENT_OVERRIDE_ENV.tls]: at("tls"),
      [AGENT_OVERRIDE_ENV.agentTls]: at("agent-tls"),
      [AGENT_OVERRIDE_ENV.secrets]: at("secrets"),
      [AGENT_OVERRIDE_ENV.hosts]: JSON.stringify(Object.fromEntries(hosts)),
      [AGENT_OVERRIDE_ENV.publishDir]: this.publishDirectory,
      [AGENT_OVERRIDE_ENV.mysqld]: JSON.stringify([this.mysqlPackage.command]),
    };
  }
}

function describeStatus(status: MemberStatus | undefined): string {
  if (!status) return "not responding";
  const { role, term, ready, phase, configuration } = status;
  return `${role} of term ${term}, ${ready ? "ready" : "not ready"}, ${configuration?.voters.length ?? 0} voters: ${phase}`;
}
