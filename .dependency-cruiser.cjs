/** The import rules (CONTRIBUTING.md, Repository layout). `make check` enforces them, type imports included. */
const TEST_CODE = "\\.test\\.ts$|^test/";

const startsWith = (prefixes) => `^(${prefixes.join("|")})`;

/** Limits the files of this repository that the source files below `folder` may import. */
const allowOnly = (folder, allowed, exceptFrom = []) => ({
  name: `imports of ${folder}`,
  from: { path: `^${folder}`, pathNot: [TEST_CODE, ...exceptFrom] },
  to: { dependencyTypes: ["local"], pathNot: startsWith([folder, ...allowed]) },
});

/** Lets each of the folders below `root` import only itself and those listed before it. */
const orderLayers = (root, list) => {
  const folders = list.split(/\s+/);
  const within = (layers) => `^${root}(${layers.join("|")})/`;
  return [
    ...folders.map((folder, index) => ({
      name: `layer ${root}${folder}`,
      from: { path: within([folder]), pathNot: "\\.test\\.ts$" },
      to: { path: `^${root}`, pathNot: within(folders.slice(0, index + 1)) },
    })),
    {
      name: `every folder of ${root} must be listed as a layer`,
      from: { path: `^${root}[^/]+/`, pathNot: within(folders) },
      to: {},
    },
  ];
};

/** Limits the files that may import a package. */
const confinePackage = (name, importers) => ({
  name: `importers of ${name}`,
  from: { pathNot: startsWith(importers) },
  to: { path: `^node_modules/(@types/)?(${name})/` },
});

const BASE = ["api/", "utils/"];
const CLIENTS = [...BASE, "lib/(kube|agentClient)/", "package.json"];
const KEY_FINGERPRINTS = "lib/keyring/sealed.ts";
const PACKET_CODEC = "lib/mysqlProtocol/(?!mysql2)";

/** The files that assemble the Pepr module. They may import every capability and the webhooks. */
const ASSEMBLY =
  "^capabilities/(\\w+|\\w+/index|core/startup/(startModule|startController|peprCapability|backgroundTasks))\\.ts$";

const CORE_LAYERS = "cluster reconciler lookups restarts status queue metrics loop records";

const AGENT_LAYERS = `supervisor runtime topology raft/core group/core store binlog peers mysqld accounts
  replicaCluster member diagnostics routing http raft/mysqld group/mysqld raft/loop group/loop assembly`;

const WORKLOAD_LAYERS = `store job binlog repository dataDirectory backup restore dump databaseRestore
  restoreTest archiver migration link upgradeCheck binlogGateway metrics proxy`;

/** The folders of capabilities/ that all features share, lowest first. */
const SHARED_LAYERS = [
  ...CORE_LAYERS.split(" ").map((folder) => `capabilities/core/${folder}/`),
  "capabilities/backup/jobs/",
  "capabilities/accounts/connection/",
];

/** The development tools, lowest first. */
const TOOL_LAYERS = ["scripts/lib/", "scripts/images/", "scripts/", "sandbox/", "test/kit/", "test/", "quickstart/"];

const rules = [
  { name: "no cycles", from: {}, to: { circular: true } },
  { name: "no broken imports", from: {}, to: { couldNotResolve: true, path: "^\\.", pathNot: "/dist/" } },

  allowOnly("utils/", []),
  allowOnly("api/", BASE),
  ...["kube", "agentClient", "keyring", "binlogSearch", "sqlDump", "mysqlProtocol"].map((library) => allowOnly(`lib/${library}/`, BASE)),
  allowOnly("agent/", [...BASE, "lib/(keyring|binlogSearch|mysqlProtocol)/", "lib/sqlDump/(expressions|rowSettings).ts"]),
  allowOnly("agent/supervisor/", []),
  allowOnly("agent/raft/core/", BASE),
  allowOnly("agent/group/core/", BASE),
  allowOnly("workloads/", [...BASE, "lib/(keyring|binlogSearch|sqlDump|mysqlProtocol)/"]),
  ...["store", "metrics"].map((folder) => allowOnly(`workloads/${folder}/`, BASE)),
  allowOnly("workloads/proxy/", [...BASE, "lib/mysqlProtocol/"]),
  allowOnly("workloads/repository/catalog/", [...BASE, "lib/keyring/"]),
  allowOnly("webhooks/", [...BASE, "kinds.ts"]),
  allowOnly("capabilities/", [...CLIENTS, PACKET_CODEC, KEY_FINGERPRINTS, "kinds.ts", "webhooks/"]),
  allowOnly("capabilities/", [...CLIENTS, PACKET_CODEC, KEY_FINGERPRINTS, "kinds.ts"], [ASSEMBLY]),
  allowOnly("cli/", [...CLIENTS, "lib/sqlDump/"]),
  ...TOOL_LAYERS.map((layer, index) => ({
    name: `layer ${layer}`,
    from: { path: `^${layer}`, pathNot: "\\.test\\.ts$" },
    to: { path: "^(scripts|sandbox|test|quickstart)/", pathNot: startsWith(TOOL_LAYERS.slice(0, index + 1)) },
  })),

  ...orderLayers("api/", "generated kinds mysql wire plan policy"),
  ...orderLayers("agent/", AGENT_LAYERS),
  ...orderLayers("workloads/", WORKLOAD_LAYERS),
  ...orderLayers("workloads/repository/", "catalog backups differential transfer archive"),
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
      pathNot: [TEST_CODE, "^agent/(raft|store)/"],
    },
    to: { path: "^agent/raft/core/" },
  },
  {
    name: "the consensus cores perform no I/O",
    from: { path: "^agent/(raft|group)/core/", pathNot: TEST_CODE },
    to: { dependencyTypes: ["core"] },
  },

  confinePackage("pepr|kubernetes-fluent-client", [
    "(pepr|kinds)\\.ts",
    "webhooks/index",
    "capabilities/core/startup/(startModule|peprCapability)",
    "lib/kube/client.ts",
  ]),
  confinePackage("mysql2", [
    "agent/(mysqld|accounts|replicaCluster|member|raft/mysqld|group/mysqld|diagnostics/(verify|binlogs))/",
    "lib/mysqlProtocol/mysql2",
    "workloads/(?!store/|repository/)",
    "test/",
    "quickstart/",
    "sandbox/",
  ]),
  confinePackage("valibot", ["api/wire/", "agent/store/"]),
  confinePackage("express", ["agent/http/", "test/"]),
  confinePackage("@aws-sdk|@smithy|@azure|google-auth-library", ["workloads/store/", "test/"]),
];

module.exports = {
  forbidden: rules.map((rule) => ({ severity: "error", ...rule })),
  options: {
    tsPreCompilationDeps: true,
    doNotFollow: { path: "node_modules" },
    exclude: { path: "^(dist|out|\\.\\w+)/|/testdata/|^test/released/(23bafbb|182b52a9|72e30824|87626221|09f228060|9a3ef729a)/" },
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      conditionNames: ["import", "require", "node", "default"],
    },
    skipAnalysisNotInRules: true,
  },
};
