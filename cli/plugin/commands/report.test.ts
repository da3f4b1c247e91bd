import { gunzipSync } from "node:zlib";
import { beforeEach, describe, expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";
import { redactSensitiveText, redactPodLogLine } from "../report/redactText";

/** A marker for sensitive values, which must not appear anywhere in the report. */
const PLANTED = "Pl4nted";
const HASH = `$A$005$${PLANTED}x/y`;
const labels = { "porpoise.dev/cluster": "shop", app: "pepr-porpoise-watcher" };
const metadata = {
  namespace: "retail",
  labels,
  managedFields: [{ manager: PLANTED }],
  annotations: {
    "kubectl.kubernetes.io/last-applied-configuration": `{"password":"${PLANTED}"}`,
    "porpoise.dev/job": `{"statement":"${PLANTED}"}`,
    "porpoise.dev/started-with": `{"init_connect":"SET @a = ${PLANTED}"}`,
    "porpoise.dev/proxy": `defaults\n  stats auth admin:${PLANTED}`,
    "porpoise.dev/router": `[http_auth_backend:a]\nfilename=${PLANTED}`,
    "example.com/note": PLANTED,
  },
};
const mysqlError = `MySQL says: Duplicate entry 'it's ${PLANTED}' more' for key 'users.email'`;

const OBJECTS: readonly object[] = [
  {
    ...buildSampleCluster({
      config: { init_connect: `SET @a = ${PLANTED}`, max_connections: 800, sql_mode: "ANSI" },
      proxy: { type: "haproxy", config: `stats auth admin:${PLANTED}` },
      pod: { env: [{ name: "API", value: PLANTED }] },
    }),
    metadata: { ...buildSampleCluster().metadata, ...metadata, name: "shop" },
    status: {
      phase: "Ready",
      effective: { init_connect: PLANTED, max_connections: "800" },
      conditions: [
        { type: "Ready", status: "False", reason: "Broken", message: mysqlError, lastTransitionTime: "" },
      ],
      advanceSeconds: { password: PLANTED, apiToken: PLANTED },
    },
  },
  {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { ...metadata, name: "shop-app" },
    data: { password: btoa(`unmarked-${PLANTED}`) },
  },
  {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { ...metadata, name: "shop-config" },
    data: { "my.cnf": `[mysqld]\ninit_connect = ${PLANTED}\nmax_connections = 800\n`, other: PLANTED },
  },
  {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...metadata, name: "shop-0-0" },
    spec: {
      containers: [
        {
          name: "mysql",
          livenessProbe: { httpGet: { httpHeaders: [{ name: "Authorization", value: `Basic ${PLANTED}` }] } },
          command: ["/porpoise/node", "/porpoise/supervisor.js"],
          env: [
            { name: "PORPOISE_CLUSTER", value: "shop" },
            { name: "X", value: PLANTED },
          ],
        },
        { name: "sidecar", args: ["--key", PLANTED], command: ["sh", "-c", PLANTED] },
      ],
    },
    status: {
      containerStatuses: [
        { name: "mysql", lastState: { terminated: { message: `mysqld |  0: len 8; asc ${PLANTED};;` } } },
      ],
    },
  },
  {
    apiVersion: "v1",
    kind: "Event",
    metadata: { ...metadata, name: "e" },
    involvedObject: { name: "shop" },
    message: `refused: INSERT INTO users VALUES (${PLANTED})`,
  },
];

const LINES = [
  `2026-11-21T09:41:07Z 8 [ERROR] [MY-010584] [Repl] Error '${PLANTED}' on query. Default database: 'a'. Query: 'INSERT ${PLANTED}'`,
  `insert into users values ('${PLANTED}')`,
  ` 0: len 8; hex 506c346e; asc ${PLANTED};;`,
  `2026-11-21T09:41:08Z 0 [System] [MY-010931] [Server] ready for connections`,
].map((line) => `mysqld | ${line}`);
const OTHERS = [
  `agent | {"level":"warn","msg":"cannot log in with unmarked-${PLANTED}","err":"You have an error near '${PLANTED}' at line 1"}`,
  `agent | {"level":"info","msg":"leads","term":12}`,
  `supervisor | MYSQL_PWD=${PLANTED} exited`,
];

let cli: CliTestHarness;
beforeEach(() => {
  cli = new CliTestHarness();
  for (const object of OBJECTS) cli.api.put(object as KubeObject);
  for (const log of ["shop-0-0/mysql", "shop-1-0/mysql", "shop-2-0/mysql"])
    cli.api.logs.set(log, [...LINES, ...OTHERS]);
});

async function runReport(): Promise<{ readonly text: string; readonly out: string }> {
  const { out, err } = await cli.runCommand("report", "shop");
  expect(err).toBe("");
  const [archive] = [...cli.files.values()];
  return { text: gunzipSync(archive ?? Buffer.alloc(0)).toString(), out };
}

test("report redacts every sensitive value and keeps the diagnostic details", async () => {
  const { text, out } = await runReport();
  expect(
    text.split("\n").filter((line) => line.includes(PLANTED) || line.includes(btoa(PLANTED).slice(0, 9))),
  ).toEqual([]);
  for (const kept of [
    ...[
      "max_connections = 800",
      "sql_mode: ANSI",
      "[MY-010584]",
      "ready for connections",
      '"msg":"leads","term":12',
    ],
    ...[
      "value: shop",
      "/porpoise/supervisor.js",
      "objects/Pod.yaml",
      "status.txt",
      "versions.txt",
      "logs/shop-2.log",
    ],
  ])
    expect(text).toContain(kept);
  expect(text).not.toContain("managedFields");
  expect(out).toContain("porpoise-shop-20261121T120000Z.tar.gz: ");
});

test.each(["text", "json"])(
  "hides rows and statements in %s logs, without access to Secrets",
  async (format) => {
    const statements = ["slow", "general", "audit"].flatMap((log) => [
      { log, digest: "ab12", statement: `UPDATE people p SET p.card = ${PLANTED}` },
      { log, statement: `INSERT INTO people VALUES\n(1, ${PLANTED})` },
      { log, command: "Connect", doubtful: true, msg: `app@host on shop\n${PLANTED}` },
    ]);
    const lines = [
      ...statements,
      { log: "error", msg: ` 0: len 8; hex 506c346e; asc ${PLANTED};;` },
      { log: "error", code: "MY-010931", msg: "ready for connections" },
      { log: "agent", msg: "failed", error: `UPDATE people p SET p.card =\n${PLANTED}` },
    ].map((line) => `${format === "text" ? `${line.log} | ` : ""}${JSON.stringify(line)}`);
    const truncated = `{"log":"slow","statement":"${PLANTED.toLowerCase()}`;
    cli.api.logs.set("shop-0-0/mysql", [...lines, truncated]);
    for (const pod of ["shop-1-0", "shop-2-0"]) cli.api.logs.set(`${pod}/mysql`, []);
    cli.api.isAllowed = (_, resource) => resource !== "secrets";
    const { text } = await runReport();
    expect(text.split("\n").filter((line) => new RegExp(PLANTED, "i").test(line))).toEqual([]);
    expect(text).toContain('"digest":"ab12"');
    expect(text).toContain("ready for connections");
  },
);

test("without access to Secrets, report misses only passwords that are not labelled as such", async () => {
  cli.api.isAllowed = (_, resource) => resource !== "secrets";
  const { text, out } = await runReport();
  const slipped = text.split("\n").filter((line) => line.includes(PLANTED));
  expect(slipped.filter((line) => !line.includes("cannot log in with unmarked-"))).toEqual([]);
  expect(out).toContain("could not read Secrets (read only to redact their values): permission denied");
});

test("with a tenant's permissions, report lists what it could not read", async () => {
  cli.api.isAllowed = (_, resource) => resource.startsWith("porpoise.dev/");
  const { text, out } = await runReport();
  expect(text).toContain("objects/MySQLCluster.yaml");
  expect(text).toMatch(/logs of shop-0: permission denied/);
  expect(out).toContain("could not read Pods: ");
});

test("report does not overwrite an existing file", async () => {
  expect((await cli.runCommand("report", "--file=a.tar.gz")).code).toBe(0);
  const { err, code } = await cli.runCommand("report", "--file=a.tar.gz");
  expect(err).toContain("a.tar.gz already exists");
  expect(code).toBe(2);
});

describe("text redaction", () => {
  test.each([
    [`mysql://app:${PLANTED}@shop-primary:3306/app`],
    [`--password=${PLANTED}`],
    [`password: ${PLANTED}`],
    [`Authorization: Bearer ${PLANTED}abcdefghijkl`],
    [`hash ${HASH}`],
    [`*${"A1".repeat(20)} ${PLANTED}`.replace(` ${PLANTED}`, "")],
    [`CREATE USER app IDENTIFIED BY ${PLANTED}`],
    [`select ${PLANTED} from dual`],
    [`update users set mail = ${PLANTED}`],
    [`Unknown column '${PLANTED}`],
    [`got "a ${PLANTED}" here`],
    [`ann.${PLANTED}@example.com wrote`],
    [`eyJhbGciOi.${PLANTED}.abc`],
  ])("redacts %s", (text) => {
    expect(redactSensitiveText(text)).not.toContain(PLANTED);
    expect(redactSensitiveText(text)).not.toContain("A1A1");
    expect(redactSensitiveText(text)).toMatch(/\[(hidden|statement)\]/);
  });

  test.each([
    ["shop-0 follows again, 12ms behind"],
    ["the members' own words; the pod's node is away"],
    ["3e11fa47-71ca-11e1-9e33-c80aa9429562:1-23"],
    ['pods "shop-0-0" is forbidden: exceeded quota: porpoise, requested: cpu=2'],
    ["localhost/porpoise/porpoise@sha256:" + "ab".repeat(32)],
    ["spec.config.max_connections: must be 1 to 100000; got 0. Set 1 or more."],
    ["Update the store, or select another one"],
    ["a password is replaced every 90d"],
  ])("keeps %s", (text) => expect(redactSensitiveText(text)).toBe(text));

  test("keeps only the mysqld lines that have an error log header", () => {
    expect(redactPodLogLine("mysqld | 2026-11-21T09:41:08Z 0 [System] [MY-010931] [Server] ready")).toContain(
      "ready",
    );
    expect(redactPodLogLine("mysqld | TRANSACTION 42, ACTIVE 3 sec")).toBe("mysqld | [hidden]");
  });
});
