/** Runs the current agent and mysqld on the volume and Secrets of a released single-instance cluster. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createConnection } from "mysql2/promise";
import type { ClusterIntent } from "../../api/wire/intent";
import { MYSQL_ADMIN_PORT } from "../../api/wire/agent";
import { POD_ENV } from "../../api/wire/paths";
import { silentLog } from "../../agent/runtime/log";
import { watchCertificates, type CertificateSource } from "../../agent/peers";
import { createPeerClient } from "../../agent/peers/client";
import { getAgentCertificateName } from "../../capabilities/tls/names";
import { bundlePodPrograms } from "../../scripts/images/bundle";
import { createTestCa, writeCertificates } from "../kit/certificates";
import { LoopbackInstance, LOOPBACK_PORTS, type InstanceClusterContext } from "../kit/process/instance";
import { prepareMysqlPackage } from "../kit/process/mysqlPackage";
import { RELAXED_FAILOVER_TIMING, SMALL_MYSQLD_OPTIONS } from "../kit/process/options";
import { waitUntil } from "../kit/waits";
import type { ReleaseFixtures } from "./fixtures";

/** The start timeout allows for a busy machine. */
const START_MS = 280_000;

export type RunStatement = (statement: string) => Promise<readonly object[]>;

export interface ReleasedMemberOptions {
  readonly fixtures: ReleaseFixtures;
  /** The cluster's name. */
  readonly name: string;
  /** Name of the archive with its volume. */
  readonly volume: string;
  readonly directory: string;
  /** The member's IP address. */
  readonly host: string;
  /** The key for `spec.encryption`. */
  readonly encryptionKey?: string;
  readonly topology?: "group";
}

export class ReleasedMember implements InstanceClusterContext {
  readonly mysqlPackage = prepareMysqlPackage();
  readonly instance: LoopbackInstance;
  private certificates: CertificateSource | undefined;

  private constructor(readonly options: ReleasedMemberOptions & Pick<typeof RELAXED_FAILOVER_TIMING, "env">) {
    this.instance = new LoopbackInstance(this, 0, options.host);
  }

  get name(): string {
    return this.options.name;
  }
  get directory(): string {
    return this.options.directory;
  }
  get publishDirectory(): string {
    return join(this.directory, "board");
  }
  get hosts(): Readonly<Record<string, string>> {
    return { [`${this.name}-0`]: this.options.host };
  }

  /** Starts the stopped cluster, as the controller does when `spec.stopped` is cleared. */
  static async start(options: ReleasedMemberOptions): Promise<ReleasedMember> {
    await bundlePodPrograms();
    const env = {
      ...RELAXED_FAILOVER_TIMING.env,
      ...(options.topology && { [POD_ENV.topology]: options.topology }),
    };
    const member = new ReleasedMember({ ...options, env });
    try {
      const volume = options.fixtures.unpack(options.volume, join(member.instance.directory, "data"));
      await member.writeMountedFiles();
      await member.instance.start();
      const before = JSON.parse(readFileSync(join(volume, "agent/intent.json"), "utf8")) as ClusterIntent;
      await member.startWithIntent({ ...before, generation: before.generation + 1, stopped: false });
      return member;
    } catch (error) {
      await member.close();
      const log = readFileSync(member.instance.logFile, "utf8").trimEnd().split("\n").slice(-20);
      throw new Error([String(error), ...log].join("\n"), { cause: error });
    }
  }

  private async startWithIntent(intent: ClusterIntent): Promise<void> {
    const { instance } = this;
    const relaxedIntent = { ...intent, timing: RELAXED_FAILOVER_TIMING.timing };
    const put = async (): Promise<boolean> =>
      (await instance.requestAgent("PUT", "/v1/intent", relaxedIntent)).status === 200;
    await waitUntil("the agent takes the intent", put, START_MS);
    await waitUntil("it serves", async () => (await instance.status()).ready, START_MS);
  }

  /** Runs `work` in a session of the account in `secret`, by default the application's. */
  async withSession<T>(
    work: (withSession: RunStatement) => Promise<T>,
    secret = `${this.name}-app`,
  ): Promise<T> {
    const { username: user, password, database } = this.options.fixtures.secret(secret);
    const where = { host: this.options.host, port: LOOPBACK_PORTS.mysql, ssl: { rejectUnauthorized: false } };
    const connection = await createConnection({ ...where, user, password, database });
    try {
      return await work(async (statement) => (await connection.query(statement))[0] as object[]);
    } finally {
      connection.destroy();
    }
  }

  client(): ReturnType<typeof createPeerClient> {
    const { certificates } = this;
    if (certificates === undefined) throw new Error("it has no certificates yet");
    return createPeerClient({
      port: LOOPBACK_PORTS.agent,
      certificates,
      subjectAltNames: [getAgentCertificateName(this.name)],
    });
  }

  async close(): Promise<void> {
    await this.instance.kill();
    this.certificates?.close();
  }

  /**
   * Writes the files that a pod would mount. The certificates are new, because the release's would expire.
   */
  private async writeMountedFiles(): Promise<void> {
    const { fixtures, host, encryptionKey, topology } = this.options;
    const authority = await createTestCa();
    for (const [folder, name] of Object.entries({
      tls: this.name,
      "agent-tls": getAgentCertificateName(this.name),
    })) {
      const pair = await authority.issue([name], [host]);
      await writeCertificates(join(this.directory, folder), pair, authority.certificate);
    }
    this.certificates = await watchCertificates(join(this.directory, "agent-tls"), silentLog);
    for (const account of ["system", "root", "app"])
      this.write(join("secrets", account), fixtures.secret(`${this.name}-${account}`));
    if (encryptionKey !== undefined) this.write("keyring", { current: encryptionKey });
    const config = Object.entries({
      ...SMALL_MYSQLD_OPTIONS,
      ...this.mysqlPackage.config,
      ...(topology && { admin_port: MYSQL_ADMIN_PORT }),
    });
    const lines = config.map(([name, value]) => `${name}=${value}`);
    this.write("config", { "my.cnf": ["[mysqld]", ...lines, ""].join("\n") });
  }

  private write(folder: string, files: Readonly<Record<string, string>>): void {
    mkdirSync(join(this.directory, folder), { recursive: true });
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.directory, folder, name), text);
  }
}
