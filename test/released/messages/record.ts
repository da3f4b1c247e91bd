/**
 * `node --import tsx test/released/messages/record.ts COMMIT` records a release's messages and validators
 * for test/unit/released/messages.test.ts, by running that release's simulation and builders. It writes one
 * message of each shape to testdata/<commit>.json, and the validators to testdata/<commit>.cjs.
 */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { extractRelease } from "../../kit/extractRelease";

const FIRST_SEED = 500_300;
/** The simulation continues until it has sent every type of message, including the rare keep-alive messages. */
const SEEDS = { min: 150, max: 3_000 };
const AT = "2026-12-21T14:02:07Z";
const CLUSTER = "11111111-1111-1111-1111-111111111111";

/** Loads a module of the release. The caller declares the part of its type that it uses. */
type Load = <Module>(module: string) => Module;
type Build = (...args: readonly unknown[]) => object;

interface ReleasedSimulation {
  send(from: string, to: string, message: { readonly type: string }): void;
  member(name: string): { readonly agent?: { state: object; localNow: number }; readonly gateOpen: boolean };
}

/** Keeps a message only if it has a field or field type that no earlier message had. */
class MessageSampler {
  readonly samples: object[] = [];
  private readonly seenShapes = new Set<string>();

  add(message: object): void {
    const sent = JSON.parse(JSON.stringify(message)) as object;
    const before = this.seenShapes.size;
    this.recordShape("", sent);
    if (this.seenShapes.size > before) this.samples.push(sent);
  }

  private recordShape(path: string, value: unknown): void {
    this.seenShapes.add(`${path} ${value === null ? "null" : typeof value}`);
    if (typeof value !== "object" || value === null) return;
    for (const [key, one] of Object.entries(value)) {
      const isName = /^[a-z]\w*$/i.test(key) && !Array.isArray(value);
      this.recordShape(`${path}.${isName ? key : "*"}`, one);
    }
  }
}

/** A sample of the state that mysqld reports. */
const snapshot = {
  pid: 40,
  version: "9.7.4",
  serverUuid: CLUSTER,
  lagMs: 120,
  caughtUp: true,
  waiting: 0,
  readOnly: true,
  membersPort: 3306,
  sourcePort: 3306,
  certificates: { mysqld: "5e1f" },
  reservedNames: ["app/mysql"],
  options: { pending: false, refused: { max_connections: "Variable is read only" } },
  keyring: { closedBy: "3f2a", rotation: AT },
  executedGtids: `${CLUSTER}:1-9`,
  receivedGtids: `${CLUSTER}:1-9`,
  purgedGtids: `${CLUSTER}:1-3`,
  connectionLimitMessage: "All are taken",
  writesBlocked: { blocker: "connection 5", since: 1_766_000_000_000 },
  needsAccountProvisioning: true,
  hasRootConflict: true,
  corruption: { since: AT, tables: ["shop.entry"] },
  diskProbe: { fsyncMs: 120, slowForMs: 9_000, load: { operationsPerSecond: 9, bytesPerSecond: 900 } },
  writeProbe: { latencyMs: 130 },
};

/** Collects Raft messages and member statuses from the release's simulation. */
function recordSimulation(load: Load) {
  const [raft, statuses] = [new Map<string, MessageSampler>(), new MessageSampler()];
  const { EMPTY_MEMBER_HISTORY } = load<{ EMPTY_MEMBER_HISTORY: object }>("agent/topology/history");
  const { buildMemberStatus } = load<{ buildMemberStatus: Build }>("agent/http/status");
  const { summariseRaftMember } = load<{ summariseRaftMember: Build }>("agent/raft/loop/member");
  const { buildRaftStatusReport } = load<{ buildRaftStatusReport: Build }>("agent/raft/loop/report");
  const { prototype } = load<{ ClusterSimulation: { prototype: ReleasedSimulation } }>(
    "test/sim/simulation",
  ).ClusterSimulation;
  const lastFailover = { at: AT, term: 1, to: "shop-0.1", reason: "bootstrap", phasesMs: { voting: 9 } };
  const discarded = { at: AT, gtids: `${CLUSTER}:9`, how: "rewind", file: "a.sql" };
  const host = {
    agentVersion: "0.1.0",
    pid: 7,
    rssBytes: 70_000_000,
    supervisorRssBytes: 9_000_000,
    snapshot,
    disk: { freeBytes: 5, totalBytes: 10, ownBytes: 3, formerBytes: 1 },
    bundle: { sha256: "ab", refused: "it does not start" },
    history: { ...EMPTY_MEMBER_HISTORY, lastFailover, discarded },
    certificatesDigest: "5e1f",
    publishError: "no",
    wallClockMs: Date.parse(AT),
    rootBlocker: { waiting: 2, description: "a row lock held by connection 5", killableId: 5 },
  };
  const buildStatus = (input: {
    instance: string;
    state: object;
    now: number;
    gateOpen: boolean;
  }): object => {
    const member = summariseRaftMember(input.state);
    return buildMemberStatus({
      ...input,
      member,
      report: buildRaftStatusReport(input),
      ready: input.gateOpen,
    });
  };
  const { send } = prototype;
  prototype.send = function (from, to, message) {
    const forms = raft.get(message.type) ?? new MessageSampler();
    raft.set(message.type, forms);
    forms.add(message);
    const { agent, gateOpen } = this.member(from);
    if (agent)
      statuses.add(
        buildStatus({ ...host, instance: from, state: agent.state, now: agent.localNow, gateOpen }),
      );
    send.call(this, from, to, message);
  };
  const { runFaultSchedule } = load<{ runFaultSchedule: (seed: number) => { failure?: unknown } }>(
    "test/sim/schedule",
  );
  const types = Object.keys(load<{ RAFT_MESSAGE_SCHEMAS: object }>("api/wire/raft").RAFT_MESSAGE_SCHEMAS);
  for (let count = 0; count < SEEDS.min || raft.size < types.length; count += 1) {
    if (count === SEEDS.max)
      throw new Error(`no seed sent ${types.filter((type) => !raft.has(type)).join()}`);
    const seed = FIRST_SEED + count;
    // The simulation reports an exception in the functions above as a failed schedule.
    const { failure } = runFaultSchedule(seed);
    if (failure !== undefined) throw new Error(`seed ${seed} failed: ${JSON.stringify(failure)}`);
  }
  return { raft: [...raft.values()].flatMap(({ samples }) => samples), statuses: statuses.samples };
}

/** Builds the messages that the controller sends to agents. */
function buildControllerMessages(load: Load) {
  const { toDefaultedCluster } = load<{ toDefaultedCluster: Build }>("capabilities/core/cluster/cluster");
  const { buildAgentIntent } = load<{ buildAgentIntent: Build }>("capabilities/core/cluster/intent");
  const specs = [
    {},
    { stopped: true, failover: { onDivergence: "rebuild" }, rootAccess: "remote" },
    { readReplicas: [{ name: "reports", instances: 1, delay: "1h" }] },
    { topology: "async" },
    { topology: "group", group: { multiPrimary: true } },
  ];
  const intents = specs.map((spec) => {
    const identity = { name: "shop", namespace: "retail", uid: CLUSTER, generation: 4 };
    const metadata = { ...identity, creationTimestamp: AT };
    const cluster = toDefaultedCluster({
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLCluster",
      metadata,
      spec,
    });
    const context = { cluster, clusterId: CLUSTER, formerClusterIds: [CLUSTER], initialised: true };
    return { ...buildAgentIntent(context, []), onlineConfig: { max_connections: "200" } };
  });
  const { buildAccountsDocument, buildDesiredDatabase, buildDesiredUser } = load<
    Record<"buildAccountsDocument" | "buildDesiredDatabase" | "buildDesiredUser", Build>
  >("capabilities/accounts/users/desiredAccounts");
  const metadata = { name: "api", namespace: "retail" };
  const spec = { cluster: "shop", limits: { connections: 5 }, password: { secret: "x" } };
  const grants = [
    { scope: "shop.*", preset: "readWrite" },
    { scope: "*.*", privileges: ["PROCESS"] },
  ];
  const hash = `$A$005$${"x".repeat(63)}`;
  const users = [
    buildDesiredUser({ metadata, spec: { ...spec, grants } }, [hash], "/CN=api"),
    buildDesiredUser({ metadata, spec: { ...spec, ensure: "absent" } }, []),
  ];
  const databases = [
    buildDesiredDatabase({
      metadata,
      spec: { ...spec, charset: "utf8mb4", collation: "utf8mb4_bin", encrypted: true },
    }),
  ];
  const logins = [{ owner: "Secret shop-app", name: "app", hashes: [hash, hash] }];
  return {
    intents,
    accounts: [buildAccountsDocument(CLUSTER, { users, databases, policy: { minLength: 12 }, logins })],
  };
}

/** Bundles every message schema of api/wire/ with `parseWireMessage`, which validates a message against one. */
async function bundleSchemas(folder: string, load: Load, outfile: string): Promise<void> {
  const entry = readdirSync(join(folder, "api/wire"))
    .filter((file) => /^\w+\.ts$/.test(file))
    .flatMap((file) =>
      Object.entries(load<Record<string, { kind?: string }>>(`api/wire/${file}`))
        .filter(([name, value]) => /^[A-Z_]+$/.test(name) && value.kind === "schema")
        .map(([name]) => `export { ${name} } from "./api/wire/${file}";`),
    );
  entry.push(
    'export { RAFT_MESSAGE_SCHEMAS } from "./api/wire/raft";',
    'export { parseWireMessage } from "./api/wire/schema";',
  );
  await build({
    stdin: { contents: entry.join("\n"), resolveDir: folder, loader: "ts" },
    outfile,
    absWorkingDir: folder,
    bundle: true,
    format: "cjs",
    platform: "node",
    external: ["valibot"],
  });
}

async function main(commit?: string): Promise<void> {
  if (commit === undefined) throw new Error("usage: record.ts COMMIT");
  const folder = extractRelease(commit);
  const load: Load = (module) => require(join(folder, module));
  const target = join(__dirname, "testdata", commit);
  const messages = { ...recordSimulation(load), ...buildControllerMessages(load) };
  writeFileSync(`${target}.json`, `${JSON.stringify(messages)}\n`);
  await bundleSchemas(folder, load, `${target}.cjs`);
}

void main(process.argv[2]);
