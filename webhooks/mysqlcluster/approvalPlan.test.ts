import { expect, test } from "vitest";
import type { AccessApproval } from "../../api/kinds/access";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import type { AdmissionReader } from "../common/reader";
import { clusterAdmission } from "./admission";

const tenant = (namespace: string, approval?: Partial<AccessApproval>): MySQLCluster => ({
  ...buildShopCluster({}, { metadata: { name: "copy", namespace } }),
  status: {
    access: { approvals: approval ? [{ action: "replicate", cluster: "retail/shop", ...approval }] : [] },
  },
});
const TENANTS = [
  tenant("west", {}),
  tenant("test", { action: "clone" }),
  tenant("web"),
  tenant("former", { grants: [{ by: "retail/shop", revoked: true }] }),
];

const createReader = (clusters: readonly MySQLCluster[] | undefined): AdmissionReader => ({
  get: async () => undefined,
  list: async <T>(_: string, namespace?: string) =>
    clusters?.filter(({ metadata }) => metadata.namespace === (namespace ?? metadata.namespace)) as
      | T[]
      | undefined,
  mayEditCluster: async ({ username }) => username === "dba",
  approvalKey: () => "the installation's key",
});

test.each([
  [["west", "test"], ["test"], TENANTS, "west/copy (replicate)"],
  [["*"], [], TENANTS, "west/copy (replicate), test/copy (clone)"],
  [["*"], ["west"], TENANTS, "test/copy (clone)"],
  [["west"], [], undefined, "any in the removed namespaces that could not be read"],
  [["west"], ["*"], TENANTS, undefined],
  [["web", "former"], [], TENANTS, undefined],
])(
  "the plan for changing allowedNamespaces from %j to %j names the approvals that end",
  async (before, after, clusters, ending) => {
    const previous = buildShopCluster({ allowedNamespaces: before });
    const next = buildShopCluster({ allowedNamespaces: after });
    const problems = await clusterAdmission.review(next, previous, createReader(clusters));
    expect(problems.map(({ message }) => message).filter((line) => line.includes("approval"))).toEqual(
      ending === undefined ? [] : [`approvals that end: ${ending}`, expect.stringMatching(/^irreversible: /)],
    );
  },
);

test.each([
  ["dba", { replicaOf: { cluster: "shop", namespace: "east" } }, []],
  [
    "tenant",
    { replicaOf: { cluster: "shop", namespace: "east" } },
    ["could not confirm that you may edit east/shop"],
  ],
  ["dba", {}, ["has no source in another namespace"]],
])(
  "a renewal by %s of a cluster with %j is rejected unless it takes effect",
  async (username, spec, errors) => {
    const [previous, reader] = [buildShopCluster(spec), createReader([])];
    const annotate = (annotations?: Record<string, string>) => ({
      ...previous,
      metadata: { ...previous.metadata, annotations },
    });
    const submitted = annotate({ [ANNOTATION.renewApproval]: "1" });
    const next = annotate(await clusterAdmission.annotate?.(submitted, previous, { username }, reader));
    const problems = await clusterAdmission.review(next, previous, reader);
    expect(problems.filter(({ severity }) => severity === "error").map(({ message }) => message)).toEqual(
      errors.map((text) => expect.stringContaining(text)),
    );
  },
);

test.each([
  [
    { allowedNamespaces: ["a", "b"] },
    { allowedNamespaces: ["b"] },
    ["lock the accounts of MySQLUsers in: a"],
  ],
  [
    { trustedNamespaces: ["*"] },
    { trustedNamespaces: ["a"] },
    ["lock the accounts of MySQLUsers in: all unlisted namespaces"],
  ],
  [
    { trustedNamespaces: ["a"] },
    { allowedNamespaces: ["*"] },
    ["revoke the roles and privileged grants of MySQLUsers in: a"],
  ],
  [{ allowedNamespaces: ["a"] }, { trustedNamespaces: ["a"] }, []],
  [{ trustedNamespaces: ["a"] }, { trustedNamespaces: ["*"] }, []],
])("the plan for changing %j to %j says what happens to accounts", async (before, after, expected) => {
  const problems = await clusterAdmission.review(
    buildShopCluster(after),
    buildShopCluster(before),
    createReader([]),
  );
  expect(problems.map(({ message }) => message).filter((line) => line.includes("MySQLUsers"))).toEqual(
    expected,
  );
});
