/**
 * `node --import tsx test/released/messages/record.ts 23bafbb` records a release's messages and validators
 * for test/unit/released/messages.test.ts, by running that release's simulation and builders. It writes one
 * message of each shape to testdata/<commit>.json, and the validators to testdata/<commit>.cjs.
 */
import { execFileSync } from "node:child_process";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import { extractRelease } from "../../kit/extractRelease";

const SEEDS = 150;
const AT = "2026-12-21T14:02:07Z";
const CLUSTER = "11111111-1111-1111-1111-111111111111";

/** Loads a module of the release. The caller declares the part of its type that it uses. */
type Load = <Module>(module: string) => Module;
type Build = (...told: readonly unknown[]) => object;

interface OldSimulation {
  send(from: string, to: string, message: { readonly type: string }): void;
  member(name: string): { readonly agent?: { state: object; localNow: number }; readonly gateOpen: boolean };
}

interface ReleaseLayout {
  readonly history: string;
  readonly status: string;
  readonly simulation: readonly [module: string, name: string];
  /** Gives a MySQLCluster its defaults. */
  readonly defaults: string;
  readonly intent: string;
  readonly accounts?: string;
  /** The folder whose modules turn Raft's state into the input of `status`, in releases that have one. */
  readonly topology?: string;
  /** Defaults to 1. The seeds must produce every type of message, including the rare keep-alive messages. */
  readonly firstSeed?: number;
  /** The release's names for the exports that this script uses, by their names up to 0.3.0. */
  readonly renamedExports?: Readonly<Record<string, string>>;
  /** Module → its checks. Absent if the release validates every message with a schema in api/wire/. */
  readonly checks?: Readonly<Record<string, readonly string[]>>;
}

const CHECKS = {
  "agent/peers/validate": ["parseMessage"],
  "agent/http/intent": ["parseIntent"],
  "agent/http/apps": ["parsePublish"],
  "agent/http/api": ["parseTransfer"],
  "agent/http/recovery": ["parseRecover"],
} as const;

const EXPORTS_SINCE_0_4_0 = {
  emptyHistory: "EMPTY_MEMBER_HISTORY",
  memberStatus: "buildMemberStatus",
  memberOf: "summariseRaftMember",
  reportOf: "buildRaftStatusReport",
  runSchedule: "runFaultSchedule",
  defaulted: "toDefaultedCluster",
  intentOf: "buildAgentIntent",
  documentOf: "buildAccountsDocument",
  wantedDatabase: "buildDesiredDatabase",
  wantedUser: "buildDesiredUser",
  RAFT_MESSAGES: "RAFT_MESSAGE_SCHEMAS",
  messageIn: "parseWireMessage",
};

const LAYOUTS: Readonly<Record<string, ReleaseLayout>> = {
  "23bafbb": {
    history: "agent/history",
    status: "agent/http/status",
    simulation: ["test/sim/world", "World"],
    defaults: "capabilities/cluster",
    intent: "capabilities/members/intent",
    checks: CHECKS,
  },
  c43395c4: {
    history: "agent/history",
    status: "agent/http/status",
    simulation: ["test/sim/simulation", "Simulation"],
    defaults: "capabilities/cluster/cluster",
    intent: "capabilities/cluster/intent",
    accounts: "capabilities/accounts/document",
    checks: {
      ...CHECKS,
      "agent/http/restore": ["parseRestore"],
      "agent/http/accounts": ["parseAccounts"],
      "capabilities/cluster/agentAnswers": [
        ...["readStatus", "readIntentAnswer", "readTransferAnswer", "readRenewAnswer", "readRestoreAnswer"],
      ],
      "capabilities/cluster/accountsReport": ["readAccountsReport"],
    },
  },
  "182b52a9": {
    history: "agent/topology/history",
    status: "agent/http/status",
    topology: "agent/raftTopology",
    simulation: ["test/sim/simulation", "Simulation"],
    defaults: "capabilities/cluster/cluster",
    intent: "capabilities/cluster/intent",
    accounts: "capabilities/users/document",
  },
  "72e30824": {
    history: "agent/topology/history",
    status: "agent/http/status",
    topology: "agent/raftTopology",
    simulation: ["test/sim/simulation", "ClusterSimulation"],
    defaults: "capabilities/core/cluster/cluster",
    intent: "capabilities/core/cluster/intent",
    accounts: "capabilities/accounts/users/desiredAccounts",
    firstSeed: 500_300,
    renamedExports: EXPORTS_SINCE_0_4_0,
  },
  "87626221": {
    history: "agent/topology/history",
    status: "agent/http/status",
    topology: "agent/raft/loop",
    simulation: ["test/sim/simulation", "ClusterSimulation"],
    defaults: "capabilities/core/cluster/cluster",
    intent: "capabilities/core/cluster/intent",
    accounts: "capabilities/accounts/users/desiredAccounts",
    firstSeed: 500_300,
    renamedExports: EXPORTS_SINCE_0_4_0,
  },
};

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
  executed: `${CLUSTER}:1-9`,
  received: `${CLUSTER}:1-9`,
  lagMs: 120,
  caughtUp: true,
  waiting: 0,
  readOnly: true,
  purged: `${CLUSTER}:1-3`,
  membersPort: 3306,
  sourcePort: 3306,
  certificates: { mysqld: "5e1f" },
  crowd: "All are taken",
  blocked: { by: "connection 5", since: 1_766_000_000_000 },
  reservedNames: ["app/mysql"],
  options: { pending: false, refused: { max_connections: "Variable is read only" } },
  accountsDue: true,
  isRootTaken: true,
  keyring: { closedBy: "3f2a", rotation: AT },
  // Release 0.5.0 renamed or added these.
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
function simulated(
  load: Load,
  { history, status, topology, firstSeed = 1, simulation: [module, name] }: ReleaseLayout,
) {
  const [raft, statuses] = [new Map<string, MessageSampler>(), new MessageSampler()];
  const { emptyHistory } = load<{ emptyHistory: object }>(history);
  const { memberStatus } = load<{ memberStatus: Build }>(status);
  const { prototype } = load<Record<string, { prototype: OldSimulation }>>(module)[name] ?? {};
  if (prototype === undefined) throw new Error(`${module} has no ${name}`);
  const lastFailover = { at: AT, term: 1, to: "shop-0.1", reason: "bootstrap", phasesMs: { voting: 9 } };
  const discarded = { at: AT, gtids: `${CLUSTER}:9`, how: "rewind", file: "a.sql" };
  const host = {
    agentVersion: "0.1.0",
    pid: 7,
    rssBytes: 70_000_000,
    supervisorRssBytes: 9_000_000,
    snapshot,
    certificates: "5e1f",
    unpublished: "no",
    wall: Date.parse(AT),
    disk: { freeBytes: 5, totalBytes: 10, ownBytes: 3, formerBytes: 1 },
    bundle: { sha256: "ab", refused: "it does not start" },
    history: { ...emptyHistory, lastFailover, discarded },
    // Release 0.5.0 renamed or added these.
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
    if (topology === undefined) return memberStatus(input);
    const member = load<{ memberOf: Build }>(`${topology}/member`).memberOf(input.state);
    const report = load<{ reportOf: Build }>(`${topology}/report`).reportOf(input);
    return memberStatus({ ...input, member, report, ready: input.gateOpen });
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
  const { runSchedule } = load<{ runSchedule: (seed: number) => { failure?: unknown } }>("test/sim/schedule");
  for (let seed = firstSeed; seed < firstSeed + SEEDS; seed += 1) {
    // The simulation reports an exception in the functions above as a failed schedule.
    const { failure } = runSchedule(seed);
    if (failure !== undefined) throw new Error(`seed ${seed} failed: ${JSON.stringify(failure)}`);
  }
  return { raft: [...raft.values()].flatMap(({ samples }) => samples), statuses: statuses.samples };
}

/** Builds the messages that the controller sends to agents. */
function told(load: Load, { defaults, intent, accounts, topology }: ReleaseLayout) {
  const { defaulted } = load<{ defaulted: Build }>(defaults);
  const { intentOf } = load<{ intentOf: Build }>(intent);
  const specs = [
    {},
    { stopped: true, failover: { onDivergence: "rebuild" }, rootAccess: "remote" },
    { readReplicas: [{ name: "reports", instances: 1, delay: "1h" }] },
    ...(topology === undefined
      ? []
      : [{ topology: "async" }, { topology: "group", group: { multiPrimary: true } }]),
  ];
  const intents = specs.map((spec) => {
    const identity = { name: "shop", namespace: "retail", uid: CLUSTER, generation: 4 };
    const metadata = { ...identity, creationTimestamp: AT };
    const cluster = defaulted({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", metadata, spec });
    const context = { cluster, clusterId: CLUSTER, formerClusterIds: [CLUSTER], initialised: true };
    return { ...intentOf(context, []), onlineConfig: { max_connections: "200" } };
  });
  if (accounts === undefined) return { intents };
  const { documentOf, wantedDatabase, wantedUser } =
    load<Record<"documentOf" | "wantedDatabase" | "wantedUser", Build>>(accounts);
  const metadata = { name: "api", namespace: "retail" };
  const spec = { cluster: "shop", limits: { connections: 5 }, password: { secret: "x" } };
  const grants = [
    { scope: "shop.*", preset: "readWrite" },
    { scope: "*.*", privileges: ["PROCESS"] },
  ];
  const hash = `$A$005$${"x".repeat(63)}`;
  const users = [
    wantedUser({ metadata, spec: { ...spec, grants } }, [hash], "/CN=api"),
    wantedUser({ metadata, spec: { ...spec, ensure: "absent" } }, []),
  ];
  const databases = [
    wantedDatabase({
      metadata,
      spec: { ...spec, charset: "utf8mb4", collation: "utf8mb4_bin", encrypted: true },
    }),
  ];
  const logins = [{ owner: "Secret shop-app", name: "app", hashes: [hash, hash] }];
  return {
    intents,
    accounts: [documentOf(CLUSTER, { users, databases, policy: { minLength: 12 }, logins })],
  };
}

/** Bundles the validators into one file without their packages. */
async function bundleChecks(folder: string, { checks = {} }: ReleaseLayout, outfile: string): Promise<void> {
  const entry = Object.entries(checks).map(
    ([module, names]) => `export { ${names.join(", ")} } from "./${module}";`,
  );
  const hidden: Plugin = {
    name: "checks that are not exported, and nothing of packages",
    setup({ onLoad, onResolve, resolve }) {
      onResolve({ filter: /./ }, async ({ path, pluginData, ...args }) => {
        if (pluginData === "resolved" || args.kind === "entry-point") return undefined;
        if (!path.startsWith(".")) return { path, namespace: "package", sideEffects: false };
        return { ...(await resolve(path, { ...args, pluginData: "resolved" })), sideEffects: false };
      });
      onLoad({ filter: /./, namespace: "package" }, () => ({
        contents: "module.exports = {}",
        loader: "js",
      }));
      onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        const text = execFileSync("cat", [path], { encoding: "utf8" });
        const names =
          Object.entries(checks).find(([module]) => path === join(folder, `${module}.ts`))?.[1] ?? [];
        const private_ = names.filter((name) => new RegExp(`^(async )?function ${name}\\b`, "m").test(text));
        return { contents: `${text}\nexport { ${private_.join(", ")} };`, loader: "ts" };
      });
    },
  };
  const stdin = { contents: entry.join("\n"), resolveDir: folder, loader: "ts" as const };
  await build({
    stdin,
    outfile,
    bundle: true,
    format: "cjs",
    platform: "node",
    plugins: [hidden],
    legalComments: "none",
  });
}

/** Bundles every message schema of api/wire/ with `messageIn`, which validates a message against one. */
async function bundleSchemas(
  folder: string,
  { renamedExports = {} }: ReleaseLayout,
  outfile: string,
): Promise<void> {
  const load: Load = (module) => require(join(folder, module));
  const entry = readdirSync(join(folder, "api/wire"))
    .filter((file) => /^\w+\.ts$/.test(file))
    .flatMap((file) =>
      Object.entries(load<Record<string, { kind?: string }>>(`api/wire/${file}`))
        .filter(([name, value]) => /^[A-Z_]+$/.test(name) && value.kind === "schema")
        .map(([name]) => `export { ${name} } from "./api/wire/${file}";`),
    );
  entry.push(
    ...Object.entries({ RAFT_MESSAGES: "raft", messageIn: "schema" }).map(
      ([name, file]) => `export { ${renamedExports[name] ?? name} as ${name} } from "./api/wire/${file}";`,
    ),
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

async function main(commit = ""): Promise<void> {
  const layout = LAYOUTS[commit];
  if (layout === undefined) throw new Error(`usage: record.ts ${Object.keys(LAYOUTS).join("|")}`);
  const folder = extractRelease(commit);
  const load: Load = (module) => {
    const exported = require(join(folder, module));
    const aliases = Object.entries(layout.renamedExports ?? {}).map(([name, actual]) => [
      name,
      exported[actual],
    ]);
    return { ...Object.fromEntries(aliases), ...exported };
  };
  const target = join(__dirname, "testdata", commit);
  const messages = { ...simulated(load, layout), ...told(load, layout) };
  writeFileSync(`${target}.json`, `${JSON.stringify(messages)}\n`);
  if (layout.checks) await bundleChecks(folder, layout, `${target}.cjs`);
  else await bundleSchemas(folder, layout, `${target}.cjs`);
}

void main(process.argv[2]);
