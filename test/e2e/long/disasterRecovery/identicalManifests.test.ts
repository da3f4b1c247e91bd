/** The same MySQLUser and MySQLDatabase manifests in two namespaces, with logins throughout each promotion. */
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, expect } from "vitest";
import type { MySQLUser } from "../../../../api/kinds/mysqluser";
import { applyManifests, kubectl } from "../../../../sandbox/kube";
import { connectWithCredentials } from "../../../kit/clients/access";
import { applyCluster, deleteCluster, deleteNamespace } from "../../../kit/cluster/create";
import { readInstancePods, readSecret, type ClusterRef } from "../../../kit/cluster/read";
import {
  buildSourceReference,
  readReplicaClusterStatus,
  runPluginCommand,
  waitUntilReplicating,
} from "../../support/replicaClusters";
import { clusterTest } from "../../support/sharedCluster";

const [EAST, WEST] = ["same-east", "same-west"].map((namespace) => ({ namespace, name: "shop" }));
const POLL = { timeout: 120_000, interval: 1_000 };
/** Access denied to the server or to the database. Other errors belong to the switchover itself. */
const REJECTIONS = [1044, 1045];

function buildManifests({ namespace }: ClusterRef) {
  const resource = (kind: string, name: string, spec = {}) => ({
    apiVersion: "porpoise.dev/v1",
    kind,
    metadata: { name, namespace },
    spec: { cluster: "shop", ...spec },
  });
  const grants = [{ scope: "orders.*", preset: "readWrite" }];
  return [
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "own", namespace, labels: { "porpoise.dev/user": "supplied" } },
      stringData: { password: "the same at both sites" },
    },
    resource("MySQLDatabase", "orders"),
    resource("MySQLUser", "generated", { grants }),
    resource("MySQLUser", "supplied", { grants, password: { secretName: "own" } }),
  ];
}

async function waitForResources({ namespace }: ClusterRef, message: string): Promise<void> {
  const readMessages = async () => {
    const json = await kubectl(["-n", namespace, "get", "mysqluser,mysqldatabase", "-o", "json"]);
    return (JSON.parse(json) as { items: MySQLUser[] }).items.map(
      ({ status }) => status?.conditions?.[0].message,
    );
  };
  await expect.poll(readMessages, POLL).toEqual(Array(3).fill(expect.stringContaining(message)));
}

/** Logs in to `target` with the Secrets that both sites had before `act`. */
async function expectNoRejectedLogin(target: ClusterRef, act: () => Promise<void>): Promise<void> {
  // The test's process can reach pods, but not Services.
  const [{ ip: host = "" }] = await readInstancePods(target);
  const { "ca.crt": ca = "" } = await readSecret(target.namespace, "shop-app");
  const secrets = await Promise.all(
    [EAST, WEST].flatMap(({ namespace }) =>
      ["generated", "supplied"].map((user) => readSecret(namespace, `${user}-mysql`)),
    ),
  );
  const logIn = () =>
    Promise.all(
      secrets.map(({ username: user = "", password = "" }) =>
        connectWithCredentials({ user, password, database: "orders", ca }, host, 5_000).then(
          (connection) => void connection.destroy(),
          (error: { errno?: number }) => error.errno ?? -1,
        ),
      ),
    );
  const errors: (number | undefined)[] = [];
  const finished = act().then(() => true);
  while (!(await Promise.race([finished, sleep(300, false)]))) errors.push(...(await logIn()));
  console.log(
    `${target.namespace}: ${errors.filter((one) => one === undefined).length} of ${errors.length} logins succeeded`,
  );
  expect(errors.filter((one = 0) => REJECTIONS.includes(one))).toEqual([]);
  expect(await logIn()).toEqual(secrets.map(() => undefined));
}

beforeAll(async () => {
  await applyCluster(EAST, { instances: 1, allowedNamespaces: [WEST.namespace] });
  await applyCluster(WEST, {
    instances: 1,
    allowedNamespaces: [EAST.namespace],
    replicaOf: buildSourceReference(EAST),
  });
  await applyManifests([EAST, WEST].flatMap(buildManifests));
  await waitUntilReplicating(WEST, 400_000);
}, 600_000);
afterAll(() => Promise.all([EAST, WEST].map(({ namespace }) => deleteNamespace(namespace))), 300_000);

for (const [title, from, to] of [
  ["a promotion", EAST, WEST],
  ["a failback", WEST, EAST],
] as const)
  clusterTest(
    `${title} passes its check, rejects no login and does not report the former writer as Stalled`,
    async () => {
      await waitForResources(to, "is replicated from");
      await runPluginCommand(to, "promote", "--check");
      const states = new Set<string | undefined>();
      await expectNoRejectedLogin(to, async () => {
        await runPluginCommand(to, "promote");
        await expect
          .poll(async () => [...states.add((await readReplicaClusterStatus(from))?.state)], POLL)
          .toContain("Following");
        await waitForResources(to, "exists in MySQL and matches");
        await waitForResources(from, "is replicated from");
      });
      expect([...states]).not.toContain("Stalled");
    },
    to,
  );

clusterTest(
  "a forced promotion after the source has been deleted rejects no login",
  () =>
    expectNoRejectedLogin(WEST, async () => {
      await deleteCluster(EAST);
      await runPluginCommand(WEST, "promote", "--forced", "--accept-data-loss");
      expect((await readReplicaClusterStatus(WEST))?.message ?? "").not.toContain("does not exist");
      await waitForResources(WEST, "exists in MySQL and matches");
    }),
  WEST,
);
