/**
 * Runs the same mysqld without agents. A standalone server is the baseline for the cost of replication, and a
 * server with two semi-synchronous replicas is the baseline for the cost of the agents.
 */
import { randomBytes } from "node:crypto";
import { kube, serviceIp } from "../../testkit/cluster/read";
import { deleteNamespace, ensureNamespace } from "../../testkit/cluster/create";
import {
  APP_USER,
  appSql,
  DATABASE,
  initSql,
  plainConfig,
  replicaSql,
  SOURCE_SQL,
  startScript,
  type GroupRef,
} from "../group/config";
import { certificates } from "../group/group";
import { manifests, primaryService, primarySlice } from "../group/manifests";
import { Member, readGroupPods, type Credentials } from "../group/member";
import type { Target } from "../trials/subject";
import { waitFor } from "../../testkit/waits";

const MADE = { deadlineMs: 180_000, everyMs: 250 };
/**
 * Small enough for all setups to fit on the nodes. Only one is loaded at a time, so CPU shares do not matter.
 */
const CPU = "100m";
const STATEMENT_MS = 30_000;

export interface Plain {
  readonly target: Target;
  remove(): Promise<void>;
}

/** Creates the servers from scratch, which takes about 10 s each. */
export async function makePlain(name: string, members: number): Promise<Plain> {
  const ref: GroupRef = { namespace: `bench-${name}`, name, members, cpu: CPU };
  await deleteNamespace(ref.namespace);
  await ensureNamespace(ref.namespace);
  const password = randomBytes(16).toString("hex");
  const { tls, ca } = await certificates();
  const content = {
    config: plainConfig(ref),
    script: startScript(ref, { group: false }),
    secret: { ...tls, "init.sql": initSql(password) },
  };
  for (const object of manifests(ref, content)) await kube().apply(object);
  const [source, ...replicas] = await running(ref, { password, ca });
  if (!source) throw new Error(`${name} has no member`);
  if (replicas.length > 0) await replicate(source, replicas);
  for (const sql of appSql(password)) await source.query(sql, STATEMENT_MS);
  await kube().apply(primarySlice(ref, source.address));
  for (const member of [source, ...replicas]) member.close();
  const host = await serviceIp(ref.namespace, primaryService(ref));
  return {
    target: { host, user: APP_USER, password, database: DATABASE, ca },
    remove: () => deleteNamespace(ref.namespace),
  };
}

const running = (ref: GroupRef, credentials: Credentials): Promise<Member[]> =>
  waitFor(`the MySQL servers of ${ref.name} to start`, MADE, async () => {
    const pods = (await readGroupPods(ref)).filter(({ ip }) => ip !== "");
    if (pods.length < ref.members) return `${pods.length} of ${ref.members} pods have an IP address`;
    const members = pods.map(({ name, ip }) => new Member(name, ip, credentials));
    for (const member of members) await member.query("DO 1").finally(() => member.close());
    return { value: members };
  });

async function replicate(source: Member, replicas: readonly Member[]): Promise<void> {
  await source.query(SOURCE_SQL, STATEMENT_MS);
  for (const replica of replicas)
    for (const sql of replicaSql(source.address)) await replica.query(sql, STATEMENT_MS);
  await waitFor("the semi-synchronous replicas to connect", MADE, async () => {
    const [row] = await source.query("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_source_clients'");
    const count = Number(row?.["Value"]);
    return count === replicas.length ? { value: undefined } : `${count} of ${replicas.length} are connected`;
  });
}
