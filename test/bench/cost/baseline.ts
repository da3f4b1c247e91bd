/**
 * Runs the same mysqld without agents. A standalone server is the baseline for the cost of replication, and a
 * server with two semi-synchronous replicas is the baseline for the cost of the agents.
 */
import { randomBytes } from "node:crypto";
import { getSandboxKubeClient, readServiceIp } from "../../kit/cluster/read";
import { deleteNamespace, ensureNamespace } from "../../kit/cluster/create";
import {
  BASELINE_APP_USER,
  buildApplicationSetupSql,
  BASELINE_DATABASE,
  buildBaselineInitSql,
  renderBaselineMyCnf,
  buildSemiSyncReplicaSql,
  ENABLE_SEMI_SYNC_SOURCE_SQL,
  renderBaselineStartScript,
  type BaselineClusterRef,
} from "../group/config";
import { createBaselineCertificates } from "../group/group";
import {
  buildBaselineManifests,
  formatBaselineServiceName,
  buildBaselineEndpointSlice,
} from "../group/manifests";
import { BaselineMemberSession, listBaselinePods, type BaselineCredentials } from "../group/member";
import type { ClientConnectionOptions } from "../trials/trialCluster";
import { waitFor } from "../../kit/waits";

const WAIT_OPTIONS = { deadlineMs: 180_000, intervalMs: 250 };
/**
 * Small enough for all setups to fit on the nodes. Only one is loaded at a time, so CPU shares do not matter.
 */
const CPU_REQUEST = "100m";
const STATEMENT_TIMEOUT_MS = 30_000;

export interface BaselineServers {
  readonly target: ClientConnectionOptions;
  readonly sourceAddress: string;
  remove(): Promise<void>;
}

/** Creates the servers from scratch, which takes about 10 s each. */
export async function createBaselineServers(name: string, members: number): Promise<BaselineServers> {
  const ref: BaselineClusterRef = { namespace: `bench-${name}`, name, members, cpu: CPU_REQUEST };
  await deleteNamespace(ref.namespace);
  await ensureNamespace(ref.namespace);
  const password = randomBytes(16).toString("hex");
  const { tls, ca } = await createBaselineCertificates();
  const content = {
    config: renderBaselineMyCnf(ref),
    script: renderBaselineStartScript(ref, { group: false }),
    secret: { ...tls, "init.sql": buildBaselineInitSql(password) },
  };
  for (const object of buildBaselineManifests(ref, content)) await getSandboxKubeClient().apply(object);
  const [source, ...replicas] = await waitForServers(ref, { password, ca });
  if (!source) throw new Error(`${name} has no member`);
  if (replicas.length > 0) await startReplication(source, replicas);
  for (const sql of buildApplicationSetupSql(password)) await source.query(sql, STATEMENT_TIMEOUT_MS);
  await getSandboxKubeClient().apply(buildBaselineEndpointSlice(ref, source.address));
  for (const member of [source, ...replicas]) member.close();
  const host = await readServiceIp(ref.namespace, formatBaselineServiceName(ref));
  return {
    target: { host, user: BASELINE_APP_USER, password, database: BASELINE_DATABASE, ca },
    sourceAddress: source.address,
    remove: () => deleteNamespace(ref.namespace),
  };
}

const waitForServers = (
  ref: BaselineClusterRef,
  credentials: BaselineCredentials,
): Promise<BaselineMemberSession[]> =>
  waitFor(`the MySQL servers of ${ref.name} to start`, WAIT_OPTIONS, async () => {
    const pods = (await listBaselinePods(ref)).filter(({ ip }) => ip !== "");
    if (pods.length < ref.members) return `${pods.length} of ${ref.members} pods have an IP address`;
    const members = pods.map(({ name, ip }) => new BaselineMemberSession(name, ip, credentials));
    for (const member of members) await member.query("DO 1").finally(() => member.close());
    return { value: members };
  });

async function startReplication(
  source: BaselineMemberSession,
  replicas: readonly BaselineMemberSession[],
): Promise<void> {
  await source.query(ENABLE_SEMI_SYNC_SOURCE_SQL, STATEMENT_TIMEOUT_MS);
  for (const replica of replicas)
    for (const sql of buildSemiSyncReplicaSql(source.address)) await replica.query(sql, STATEMENT_TIMEOUT_MS);
  await waitFor("the semi-synchronous replicas to connect", WAIT_OPTIONS, async () => {
    const [row] = await source.query("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source_clients'");
    const count = Number(row?.["Value"]);
    return count === replicas.length ? { value: undefined } : `${count} of ${replicas.length} are connected`;
  });
}
