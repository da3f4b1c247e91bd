/**
 * What the controller and the kubelet give a member: Secrets, my.cnf, environment variables and the first
 * intent. The loopback cluster and the fault tests' cluster share it.
 */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { watchCertificates, type CertificateSource } from "../../../agent/peers";
import { createPeerClient } from "../../../agent/peers/client";
import { AGENT_OVERRIDE_ENV } from "../../../agent/runtime/env";
import type { HttpsClient } from "../../../agent/runtime/httpsClient";
import { silentLog } from "../../../agent/runtime/log";
import type { ClusterIntent, DesiredMemberRole } from "../../../api/wire/intent";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { POD_ENV } from "../../../api/wire/paths";
import { getAgentCertificateName } from "../../../capabilities/tls/names";
import { createTestCa, writeCertificates, type TestCertificateAuthority } from "../certificates";

export const TEST_CLUSTER_NAME = "shop";

export const TEST_MYSQL_ACCOUNTS = {
  system: { username: "porpoise", password: "system-pw" },
  root: { username: "root", password: "root-pw" },
  app: { username: "app", password: "app-pw", database: "app" },
};

export const FIRST_INTENT_DEFAULTS = {
  epoch: 1_000,
  formerClusterIds: [],
  initialised: false,
  autoFailover: true,
  maxLagMs: 10_000,
  usePrimary: "fallback",
  onlineConfig: {},
} as const satisfies Partial<ClusterIntent>;

/** Writes the certificates and accounts into the cluster's directory. The caller closes `certificates`. */
export async function writeClusterSecrets(
  directory: string,
  hosts: readonly string[],
): Promise<{ authority: TestCertificateAuthority; certificates: CertificateSource }> {
  const authority = await createTestCa("shop CA");
  const names = { tls: TEST_CLUSTER_NAME, "agent-tls": getAgentCertificateName(TEST_CLUSTER_NAME) };
  for (const [folder, name] of Object.entries(names))
    await writeCertificates(
      join(directory, folder),
      await authority.issue([name], hosts),
      authority.certificate,
    );
  for (const [account, keys] of Object.entries(TEST_MYSQL_ACCOUNTS)) {
    const folder = join(directory, "secrets", account);
    await mkdir(folder, { recursive: true });
    for (const [key, value] of Object.entries(keys)) await writeFile(join(folder, key), value);
  }
  return { authority, certificates: await watchCertificates(join(directory, "agent-tls"), silentLog) };
}

export async function writeUserMyCnf(
  directory: string,
  options: Readonly<Record<string, unknown>>,
): Promise<void> {
  const lines = Object.entries(options).map((option) => option.join("="));
  await mkdir(join(directory, "config"), { recursive: true });
  await writeFile(join(directory, "config", "my.cnf"), ["[mysqld]", ...lines, ""].join("\n"));
}

/** Creates a client that authenticates with the agents' certificate, as the controller does. */
export const createControllerClient = (port: number, certificates: CertificateSource) =>
  createPeerClient({ port, certificates, subjectAltNames: [getAgentCertificateName(TEST_CLUSTER_NAME)] });

/** Reads the status that the controller sees. @throws Error if the agent does not return it in time */
export async function requestMemberStatus(
  client: HttpsClient,
  host: string,
  timeoutMs: number,
): Promise<MemberStatus> {
  const { status, body } = await client.request(host, { method: "GET", path: "/v1/status", timeoutMs });
  if (status !== 200) throw new Error(`${host} returned HTTP ${status}`);
  return JSON.parse(body) as MemberStatus;
}

export interface EmulatedCluster {
  /** Defaults to `TEST_CLUSTER_NAME`. */
  readonly name?: string;
  readonly directory: string;
  /** Every instance's address, by its name. */
  readonly hosts: Readonly<Record<string, string>>;
  /** The directory in which the agents publish endpoints and events. */
  readonly publishDirectory: string;
}

/** The instance's own files are in a folder of its name in the cluster's directory. */
export function buildPodEnvironment(
  { name: cluster = TEST_CLUSTER_NAME, directory, hosts, publishDirectory }: EmulatedCluster,
  { ordinal, role, mysqldCommand }: { ordinal: number; role: DesiredMemberRole; mysqldCommand: string },
): Record<string, string> {
  const name = `${cluster}-${ordinal}`;
  return {
    ...(role === "witness" && { [POD_ENV.role]: role }),
    [POD_ENV.cluster]: cluster,
    [POD_ENV.namespace]: "test",
    [POD_ENV.instance]: name,
    [POD_ENV.podIp]: hosts[name] ?? "",
    [POD_ENV.serverId]: String(101 + ordinal),
    [AGENT_OVERRIDE_ENV.data]: join(directory, name, "data"),
    [AGENT_OVERRIDE_ENV.run]: join(directory, name, "run"),
    [AGENT_OVERRIDE_ENV.supervisorSocket]: join(directory, name, "run/supervisor.sock"),
    [AGENT_OVERRIDE_ENV.config]: join(directory, "config"),
    [AGENT_OVERRIDE_ENV.tls]: join(directory, "tls"),
    [AGENT_OVERRIDE_ENV.agentTls]: join(directory, "agent-tls"),
    [AGENT_OVERRIDE_ENV.secrets]: join(directory, "secrets"),
    [AGENT_OVERRIDE_ENV.hosts]: JSON.stringify(hosts),
    [AGENT_OVERRIDE_ENV.publishDir]: publishDirectory,
    [AGENT_OVERRIDE_ENV.mysqld]: JSON.stringify([mysqldCommand]),
  };
}

/** Returns the options for connecting over an instance's socket as its agent, which works in any server state. */
export function getAgentLogin(instanceDirectory: string) {
  const { username: user, password } = TEST_MYSQL_ACCOUNTS.system;
  return { socketPath: join(instanceDirectory, "run/mysqld.sock"), user, password };
}

const { username: user, password, database } = TEST_MYSQL_ACCOUNTS.app;
export const APPLICATION_LOGIN = { user, password, database };
