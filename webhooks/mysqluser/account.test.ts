import { expect, test } from "vitest";
import type { MySQLUser } from "../../api/kinds/mysqluser";
import { formatValidationProblem } from "../../api/kinds/problem";
import type { AdmissionReader } from "../common/reader";
import {
  readTakenGatewayService,
  rejectCertificateBehindGateway,
  rejectLimitsBehindGateway,
  rejectTakenGatewayService,
} from "./account";
import { validateUser } from "./admission";

test.each([
  { type: "haproxy", spec: { hosts: ["10.1.%"] }, isRejected: true },
  { type: "router", spec: { hosts: ["localhost", "10.1.2.3"] }, isRejected: true },
  { type: "proxysql", spec: { hosts: ["10.0.0.0/8"] }, isRejected: true },
  { type: "haproxy", spec: {}, isRejected: false },
  { type: "haproxy", spec: { hosts: ["10.1.%", "%"] }, isRejected: false },
  { type: "haproxy", spec: { hosts: ["localhost"] }, isRejected: false },
  { type: "haproxy", spec: { hosts: ["10.1.%"], locked: true }, isRejected: false },
  { type: "haproxy", spec: { hosts: ["10.1.%"], ensure: "absent" }, isRejected: false },
  { type: "none", spec: { hosts: ["10.1.%"] }, isRejected: false },
])("$spec with proxy type $type is rejected: $isRejected", ({ type, spec, isRejected }) => {
  const user = { metadata: { name: "api", namespace: "retail" }, spec: { cluster: "shop", ...spec } };
  const cluster = { metadata: { name: "shop", namespace: "retail" }, spec: { proxy: { type } } };
  const problems = validateUser(user as unknown as MySQLUser, cluster, []).map(formatValidationProblem);
  const rule = "spec.hosts: cannot be enforced, because the cluster's proxy hides the clients' addresses";
  expect(problems).toEqual(isRejected ? [expect.stringContaining(rule)] : []);
});

test.each([
  { topology: "raft", binlogAccess: undefined, isRejected: true },
  { topology: "raft", binlogAccess: "direct", isRejected: false },
  { topology: "async", binlogAccess: undefined, isRejected: false },
])("x509 for a cdc account with $topology and $binlogAccess is rejected: $isRejected", (one) => {
  const { topology, binlogAccess, isRejected } = one;
  const spec = { cluster: "shop", require: "x509", binlogAccess, grants: [{ scope: "*.*", preset: "cdc" }] };
  const cluster = { metadata: { name: "shop", namespace: "retail" }, spec: { topology } };
  const problems = rejectCertificateBehindGateway({ spec } as unknown as MySQLUser, cluster);
  const message =
    "spec.require: the binlog Service cannot forward client certificates; got x509. Set require: ssl, or binlogAccess: direct.";
  expect(problems.map(formatValidationProblem)).toEqual(isRejected ? [message] : []);
});

test.each([
  { labels: { app: "web" }, binlogAccess: undefined, isRejected: true },
  { labels: { "porpoise.dev/cluster": "shop-binlog" }, binlogAccess: undefined, isRejected: true },
  { labels: { "porpoise.dev/cluster": "shop" }, binlogAccess: undefined, isRejected: false },
  { labels: { app: "web" }, binlogAccess: "direct", isRejected: false },
  { labels: undefined, binlogAccess: undefined, isRejected: false },
])("a cdc account with $binlogAccess and a Service with $labels is rejected: $isRejected", async (one) => {
  const { labels, binlogAccess, isRejected } = one;
  const user = {
    spec: { cluster: "shop", binlogAccess, grants: [{ scope: "*.*", preset: "cdc" }] },
  } as MySQLUser;
  const cluster = { metadata: { name: "shop", namespace: "retail" }, spec: {} };
  const reader = {
    get: async () => (labels ? { metadata: { labels } } : null),
  } as unknown as AdmissionReader;
  const takenService = await readTakenGatewayService(user, cluster, reader);
  const problems = rejectTakenGatewayService(user, { cluster, takenService }).map(formatValidationProblem);
  const rule = "spec.grants: need the binlog Service, whose name belongs to something else; got shop-binlog";
  expect(problems).toEqual(isRejected ? [expect.stringContaining(rule)] : []);
});

test.each([
  { limits: { connections: 5 }, binlogAccess: undefined, isRejected: true },
  { limits: { queriesPerHour: 5 }, binlogAccess: "gateway", isRejected: true },
  { limits: { connections: 5 }, binlogAccess: "direct", isRejected: false },
  { limits: { connections: 0, exempt: true }, binlogAccess: undefined, isRejected: false },
])("a cdc account with $limits and $binlogAccess is rejected: $isRejected", ({ isRejected, ...fields }) => {
  const spec = { cluster: "shop", grants: [{ scope: "*.*", preset: "cdc" }], ...fields };
  const cluster = { metadata: { name: "shop", namespace: "retail" }, spec: {} };
  const problems = rejectLimitsBehindGateway({ spec } as unknown as MySQLUser, cluster);
  const message =
    "spec.limits.connections: MySQL would count sessions through the binlog Service separately; got 5. Remove the limit, or set binlogAccess: direct.";
  const expected = message.replace("connections", Object.keys(fields.limits)[0] ?? "");
  expect(problems.map(formatValidationProblem)).toEqual(isRejected ? [expected] : []);
});
