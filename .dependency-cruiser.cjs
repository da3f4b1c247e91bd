/** The import rules (CONTRIBUTING.md, Repository layout). `make check` enforces them, type imports included. */
const TEST_CODE = "\\.test\\.ts$|^test/";
const UTILITIES = "lib/[^/]+$";

const startsWith = (prefixes) => `^(${prefixes.join("|")})`;

/** Limits the files of this repository that the source files below `folder` may import. */
const allowOnly = (folder, allowed, exceptFrom = []) => ({
  name: `imports of ${folder}`,
  from: { path: `^${folder}`, pathNot: [TEST_CODE, ...exceptFrom] },
  to: { dependencyTypes: ["local"], pathNot: startsWith([folder, ...allowed]) },
});

/** Lets each subfolder of `root` import only itself and the subfolders listed before it. */
const orderLayers = (root, folders) => [
  ...folders.map((folder, index) => ({
    name: `layer ${root}${folder}`,
    from: { path: `^${root}${folder}/`, pathNot: TEST_CODE },
    to: { path: `^${root}[^/]+/`, pathNot: `^${root}(${folders.slice(0, index + 1).join("|")})/` },
  })),
  {
    name: `every folder of ${root} must be listed as a layer`,
    from: { path: `^${root}[^/]+/`, pathNot: `^${root}(${folders.join("|")})/` },
    to: {},
  },
];

/** Limits the files that may import a package. */
const confinePackage = (name, importers) => ({
  name: `importers of ${name}`,
  from: { pathNot: startsWith(importers) },
  to: { path: `^node_modules/(@types/)?(${name})/` },
});

const BASE = ["api/", UTILITIES];
const CLIENTS = [...BASE, "lib/(kube|agentClient)/", "package.json"];

/** The files that assemble the Pepr module. They may import every capability and the webhooks. */
const ASSEMBLY =
  "^capabilities/(\\w+|\\w+/index|core/installation/(startModule|startController|peprCapability|backgroundTasks))\\.ts$";

/** The folders of capabilities/ that all features share, lowest first. */
const SHARED_LAYERS = ["core/cluster", "core/run", "core/records", "backup/jobs"].map(
  (folder) => `capabilities/${folder}/`,
);

const AGENT_LAYERS =
  `supervisor topology raft group store binlog peers mysqld health systemAccounts site users replication
  groupReplication sessions logs statements verify dataSwap forward publish drain http fence raftTopology groupTopology`.split(
    /\s+/,
  );

/** The development tools, lowest first. The other scripts may import all of them. */
const TOOL_LAYERS = ["scripts/lib/", "scripts/images/", "sandbox/", "test/kit/"];

const rules = [
  { name: "no cycles", from: {}, to: { circular: true } },
  { name: "no broken imports", from: {}, to: { couldNotResolve: true, path: "^\\.", pathNot: "/dist/" } },

  {
    name: "utilities are self-contained",
    from: { path: `^${UTILITIES}`, pathNot: TEST_CODE },
    to: { dependencyTypes: ["local"], pathNot: `^${UTILITIES}` },
  },
  allowOnly("api/", BASE),
  ...["kube", "agentClient", "keyring", "binlogSearch", "sqlDump"].map((library) => allowOnly(`lib/${library}/`, BASE)),
  allowOnly("agent/", [...BASE, "lib/(keyring|binlogSearch)/"]),
  allowOnly("agent/supervisor/", []),
  allowOnly("agent/raft/", BASE),
  allowOnly("agent/group/", BASE),
  allowOnly("workloads/(backup|binlogGateway|link|migration)/", [...BASE, "lib/(keyring|binlogSearch|sqlDump)/"]),
  ...["backup/store", "metrics", "proxy"].map((folder) => allowOnly(`workloads/${folder}/`, BASE)),
  allowOnly("workloads/backup/catalog/", [...BASE, "lib/keyring/"]),
  allowOnly("webhooks/", [...BASE, "kinds.ts"]),
  allowOnly("capabilities/", [...CLIENTS, "kinds.ts", "webhooks/", "runtime-patches.ts"]),
  allowOnly("capabilities/", [...CLIENTS, "kinds.ts"], [ASSEMBLY]),
  allowOnly("cli/", [...CLIENTS, "lib/sqlDump/"]),
  ...TOOL_LAYERS.map((layer, index) => ({
    name: `layer ${layer}`,
    from: { path: `^${layer}`, pathNot: "\\.test\\.ts$" },
    to: { path: "^(scripts|sandbox|test)/", pathNot: startsWith(TOOL_LAYERS.slice(0, index + 1)) },
  })),

  ...orderLayers("api/", ["generated", "kinds", "mysql", "wire", "plan", "policy"]),
  ...orderLayers("agent/", AGENT_LAYERS),
  ...SHARED_LAYERS.map((layer, index) => ({
    name: `layer ${layer}`,
    from: { path: `^${layer}`, pathNot: TEST_CODE },
    to: { path: "^capabilities/", pathNot: startsWith(SHARED_LAYERS.slice(0, index + 1)) },
  })),
  {
    name: "no controller feature imports another",
    from: { path: "^capabilities/(tls|monitoring|operations|[^/]+/[^/]+)/", pathNot: [TEST_CODE, ASSEMBLY] },
    to: { path: "^capabilities/", pathNot: startsWith(["capabilities/$1/", ...SHARED_LAYERS]) },
  },
  {
    name: "the rest of the agent uses Topology instead of the Raft state",
    from: {
      path: "^agent/",
      pathNot: [TEST_CODE, "^agent/(raft|raftTopology|store|replication)/", "^agent/(runner|ports)\\.ts$"],
    },
    to: { path: "^agent/raft/" },
  },
  {
    name: "the consensus cores perform no I/O",
    from: { path: "^agent/(raft|group)/", pathNot: TEST_CODE },
    to: { dependencyTypes: ["core"] },
  },

  confinePackage("pepr|kubernetes-fluent-client", [
    "(pepr|kinds|runtime-patches)\\.ts",
    "webhooks/index",
    "capabilities/core/installation/(startModule|peprCapability)",
    "lib/kube/client.ts",
  ]),
  confinePackage("mysql2", [
    "agent/(mysqld|site|systemAccounts|users|replication|groupReplication|verify)/",
    "workloads/backup/(archiver|physical|databases|dump)/",
    "workloads/(link|migration|metrics|proxy)/",
    "test/",
    "scripts/quickstart/",
    "sandbox/",
  ]),
  confinePackage("valibot", ["api/wire/"]),
  confinePackage("express", ["agent/http/", "test/"]),
  confinePackage("@aws-sdk|@smithy|@azure|google-auth-library", ["workloads/backup/", "test/"]),
];

module.exports = {
  forbidden: rules.map((rule) => ({ severity: "error", ...rule })),
  options: {
    tsPreCompilationDeps: true,
    doNotFollow: { path: "node_modules" },
    exclude: { path: "^(dist|out|\\.\\w+)/|/testdata/|^test/released/(182b52a9|72e30824)/" },
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["import", "require", "node", "default"],
    },
    skipAnalysisNotInRules: true,
  },
};
