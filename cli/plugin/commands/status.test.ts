import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { beforeEach, describe, expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";
import type { ClusterWithRelatedResources } from "../status/clusterResources";
import { isAllowedForTenant } from "../../../test/kit/plugin/tenant";

const healthy = load(
  readFileSync(join(__dirname, "..", "status", "testdata", "healthy.yaml"), "utf8"),
) as ClusterWithRelatedResources;
const { cluster } = healthy;

let cli: CliTestHarness;
beforeEach(() => {
  cli = new CliTestHarness();
  for (const listing of [healthy.backups, healthy.schedules, healthy.users, healthy.events])
    for (const object of "all" in listing ? listing.all : []) cli.api.put(object);
  cli.api.put(cluster);
});

test("status shows the named cluster with its backups and events", async () => {
  const { out, code } = await cli.runCommand("status", "shop");
  expect(out).toMatch(/Status +Ready, 3\/3 instances ready/);
  expect(out).toMatch(/Last backup .* nightly-20261121, 1.2Gi/);
  expect(out).toMatch(/FailedOver +shop-1 took over/);
  expect(out).not.toContain("Not shown");
  expect(code).toBe(0);
});

test("status with a tenant's permissions omits only the events, and says so", async () => {
  const { out: all } = await cli.runCommand("status", "shop");
  cli.api.isAllowed = isAllowedForTenant;
  const { out, err, code } = await cli.runCommand("status", "shop");
  expect([err, code]).toEqual(["", 0]);
  const [page] = all.split("\nEvents\n");
  expect(out).toBe(`${page}\nNot shown\n  events: you do not have permission to list Events\n`);
});

test("status works with only get permission on the cluster", async () => {
  cli.api.isAllowed = (verb, resource) => verb === "get" && resource === "porpoise.dev/mysqlclusters";
  const { out, code } = await cli.runCommand("status", "shop");
  expect(out).toContain("shop-1, at shop-primary.retail.svc:3306");
  expect(out.match(/you do not have permission/g)).toHaveLength(6);
  expect(code).toBe(0);
});

test("status exits with 3 if the cluster cannot be read", async () => {
  cli.api.isAllowed = () => false;
  const { err, code } = await cli.runCommand("status", "shop");
  expect(err).toMatch(/^error: cannot get MySQLCluster.*forbidden/);
  expect(code).toBe(3);
});

describe("cluster selection", () => {
  test("exits with 4 if the cluster does not exist", async () => {
    const { err, code } = await cli.runCommand("status", "web");
    expect(err).toContain("MySQLCluster web not found in namespace retail; use -n to choose another");
    expect(code).toBe(4);
  });

  test("searches all namespaces with -A", async () => {
    expect((await cli.runCommand("status", "shop", "-n", "sales")).code).toBe(4);
    expect((await cli.runCommand("status", "shop", "-A")).out).toContain("retail/shop");
    cli.api.put({ ...cluster, metadata: { ...cluster.metadata, namespace: "sales" } });
    const { err, code } = await cli.runCommand("status", "shop", "-A");
    expect(err).toContain("found more than one MySQLCluster: retail/shop, sales/shop");
    expect(code).toBe(2);
    expect((await cli.runCommand("status", "-A")).out).toMatch(/^NAMESPACE .*\nretail .*\nsales .*\n$/);
  });

  test("reports a namespace without clusters", async () => {
    expect((await cli.runCommand("status", "-n", "empty")).out).toBe(
      "No MySQLClusters found in namespace empty.\n",
    );
  });
});

test("status -w prints each change once to a pipe, until Ctrl-C", async () => {
  let polls = 0;
  cli.onSleep = () => {
    polls += 1;
    if (polls === 3)
      cli.api.put({ ...cluster, status: { ...cluster.status, phase: "FailingOver" } } as KubeObject);
    if (polls === 5) cli.stop();
  };
  const { out, code } = await cli.runCommand("status", "shop", "-w");
  expect(out.match(/^Status .*$/gm)).toEqual([
    "Status            Ready, 3/3 instances ready, 3 of 3 voters reachable",
    "Status            FailingOver, 3/3 instances ready, 3 of 3 voters reachable",
  ]);
  expect(code).toBe(130);
});
