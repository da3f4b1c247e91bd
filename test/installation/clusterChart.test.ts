/** Renders the chart for a cluster. test/firstSteps/publishedRelease.test.ts installs it. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dump, loadAll } from "js-yaml";
import { afterAll, describe, expect, test } from "vitest";
import { version } from "../../package.json";
import { CHECKOUT_ROOT } from "../../scripts/lib/directories";
import { runHostCommand, writeFileWithParents } from "../../scripts/lib/run";
import { writeChartArchive } from "../../scripts/release/chartArchive";
import { installHelm } from "../kit/gitOps/installHelm";

const CHART = join(CHECKOUT_ROOT, "charts/porpoise-cluster");
const directory = mkdtempSync(join(tmpdir(), "porpoise-chart-"));
afterAll(() => rmSync(directory, { recursive: true }));

describe.each([3, 4] as const)("the cluster chart with Helm %i", (major) => {
  const runHelm = async (args: string[], values = {}): Promise<string> =>
    runHostCommand(await installHelm(major), [...args, "--values=-"], {
      input: dump(values),
      env: { HOME: directory },
    });

  /** Returns the objects by kind and name. */
  async function render(values: object, chart = CHART) {
    const objects = loadAll(await runHelm(["template", "shop", chart], values)).filter(Boolean);
    return Object.fromEntries(objects.map((one) => [`${one.kind}/${one.metadata.name}`, one]));
  }

  test("passes helm lint --strict, and creates only a cluster by default", async () => {
    expect(await runHelm(["lint", "--strict", CHART])).toContain("0 chart(s) failed");
    expect(await render({})).toEqual({ "MySQLCluster/shop": expect.objectContaining({ spec: {} }) });
  });

  test("passes false, zero, large numbers and text through unchanged", async () => {
    const config = {
      a: false,
      b: 0,
      c: 68_719_476_736,
      d: "OFF",
      e: "{{ .Release.Name }} <é😀>",
      f: "a\n---\nb\n",
    };
    expect((await render({ spec: { config } }))["MySQLCluster/shop"].spec).toEqual({ config });
  });

  test("names users and databases after their keys, and keeps them unless told otherwise", async () => {
    const guest = { name: "visitor", deletionPolicy: "delete", locked: false };
    const objects = await render({ databases: { my_db: {} }, users: { Order_API: {}, guest } });
    const retained = { cluster: "shop", deletionPolicy: "retain" };
    expect(objects["MySQLDatabase/shop-my-db"].spec).toEqual({ ...retained, name: "my_db" });
    expect(objects["MySQLUser/shop-order-api"].spec).toEqual({
      cluster: "shop",
      deletionPolicy: "lock",
      name: "Order_API",
    });
    expect(objects["MySQLUser/shop-guest"].spec).toEqual({ ...guest, cluster: "shop" });
  });

  test("asks Helm to keep every object of a protected cluster", async () => {
    const objects = await render({
      spec: { deletion: { protect: true } },
      users: { api: {} },
      backupSchedule: { schedule: "@daily" },
      annotations: { team: "retail" },
    });
    expect(Object.values(objects).map(({ metadata }) => metadata.annotations)).toMatchObject(
      Array(3).fill({ team: "retail", "helm.sh/resource-policy": "keep" }),
    );
  });

  test.each([
    ["a value of Bitnami's chart", { auth: { database: "orders" } }, "auth"],
    ["a list of users", { users: [{ name: "api" }] }, "users"],
    ["a database without a spec", { databases: { orders: null } }, "orders"],
    [
      "keys that share an object name",
      { users: { a_b: {}, "a-b": {} } },
      "would both be the MySQLUser shop-a-b",
    ],
  ])("rejects %s", async (_what, values, message) => {
    await expect(render(values)).rejects.toThrow(message);
  });

  test("gives each alias in an application's chart its own cluster", async () => {
    const parent = join(directory, `web${major}`);
    const dependencies = ["mysql", "reports", "unused"].map((alias) => ({
      name: "porpoise-cluster",
      version,
      alias,
      condition: `${alias}.enabled`,
    }));
    writeFileWithParents(
      join(parent, "Chart.yaml"),
      dump({ apiVersion: "v2", name: "web", version, dependencies }),
    );
    writeFileWithParents(
      join(parent, "templates/settings.yaml"),
      'kind: ConfigMap\nmetadata:\n  name: {{ include "porpoise-cluster.name" .Subcharts.mysql }}\n',
    );
    mkdirSync(join(parent, "charts"));
    writeChartArchive(CHART, join(parent, "charts/cluster.tgz"));
    const objects = await render(
      { global: { team: "retail" }, mysql: { databases: { orders: {} } }, unused: { enabled: false } },
      parent,
    );
    expect(Object.keys(objects).sort()).toEqual([
      "ConfigMap/shop-mysql",
      "MySQLCluster/shop-mysql",
      "MySQLCluster/shop-reports",
      "MySQLDatabase/shop-mysql-orders",
    ]);
  });
});
