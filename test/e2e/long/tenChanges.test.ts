/**
 * Applies ten changes together and kills the controller, an agent or a node at each step of the rollout. The
 * cluster must converge to the spec.
 */
import type { RowDataPacket } from "mysql2/promise";
import { afterAll, describe, expect } from "vitest";
import { appAccess, connectTo } from "../../../testkit/clients/access";
import { readCluster, readPods, kube } from "../../../testkit/cluster/read";
import type { PodView } from "../../../testkit/cluster/view";
import { leadershipOf } from "../../../testkit/faults/incident";
import { sleep, waitFor } from "../../../testkit/waits";
import type { Pod } from "../../../kube/objects";
import { killInPod, nodeDown, nodeUp } from "../../../sandbox/faults";
import { kubectl } from "../../../sandbox/kube";
import { patchSpec, switchTo } from "../members";
import { noteGap } from "../silence";
import { NAMESPACE, SHOP, scenario, underWriters, wholeShop } from "../shop";

const ENDS_MS = 900_000;
const AWAY_MS = 5_000;

const CHANGES = {
  config: { innodb_ft_min_token_size: 2, wait_timeout: 3_600 },
  resources: { limits: { memory: "2Gi" } },
  pod: { labels: { team: "ledger" } },
  failover: { electionTimeout: "1500ms" },
  services: { replicas: { maxLag: "20s" } },
  overrides: [{ ordinals: [2], weight: 100 }],
  update: { settle: "5s" },
  logs: { slow: { over: "2s" } },
  rootAccess: "remote",
};
const WITHOUT = Object.fromEntries(Object.keys(CHANGES).map((field) => [field, null]));

/** The faults are injected in rotation. Each returns the name of its victim. */
const STRIKES: readonly ((pods: readonly PodView[]) => Promise<string>)[] = [
  async () => {
    const names = await kubectl(["-n", "pepr-system", "get", "pods", "-o", "name"]);
    const controller = names.split("\n").find((name) => /watcher/.test(name)) ?? "";
    await kubectl(["-n", "pepr-system", "delete", controller, "--grace-period=0", "--force", "--wait=false"]);
    return controller;
  },
  async ([pod]) => {
    await killInPod(`${NAMESPACE}/${pod?.name}`, "agent");
    return `the agent of ${pod?.name}`;
  },
  async (pods) => {
    const node = pods.at(-1)?.node ?? "";
    await nodeDown(node);
    await sleep(AWAY_MS);
    await nodeUp(node);
    return node;
  },
];

/** Returns a value that changes with each step of the rollout. */
async function stepOf(): Promise<string> {
  const { status } = (await readCluster(SHOP)) ?? {};
  const made = (await readPods(SHOP)).map(({ name, uid }) => `${name} ${uid}`).sort();
  return JSON.stringify([status?.rollout?.updated, status?.primary, made]);
}

const WANTED = { token: "2", wait: "3600", slow: "2.000000", team: "ledger", memory: "2Gi" };

async function hasNow({ name, ip = "" }: PodView): Promise<object> {
  const connection = await connectTo(await appAccess(SHOP), ip);
  try {
    const [[row]] = await connection.query<RowDataPacket[]>(
      "SELECT @@global.innodb_ft_min_token_size token, @@global.wait_timeout wait, @@global.long_query_time slow",
    );
    const pod = await kube().get<Pod>({ apiVersion: "v1", kind: "Pod", namespace: NAMESPACE, name });
    const mysql = pod?.spec?.containers.find((container) => container.name === "mysql");
    const { token, wait, slow } = row ?? {};
    return {
      token: String(token),
      wait: String(wait),
      slow: Number(slow).toFixed(6),
      team: pod?.metadata.labels?.["team"],
      memory: mysql?.resources?.limits?.["memory"],
    };
  } finally {
    connection.destroy();
  }
}

/**
 * Describes what does not match the spec yet. It ignores the preferred primary, which only takes effect after
 * an hour without failures.
 */
async function missing(): Promise<string | undefined> {
  const { status, metadata } = (await readCluster(SHOP)) ?? {};
  const isDone = status?.phase === "Ready" && status.observedGeneration === metadata?.generation;
  if (!isDone) return `the phase is ${status?.phase}`;
  const found = await Promise.all((await readPods(SHOP)).map(hasNow));
  const wanted = JSON.stringify(WANTED);
  return found.map((one) => JSON.stringify(one)).find((one) => one !== wanted);
}

describe("ten changes in one apply", () => {
  afterAll(async () => {
    await patchSpec(SHOP, WITHOUT);
  });

  scenario("converge under load despite a fault at each step", () =>
    underWriters({ writers: 8, pauseMs: 50 }, async (writers) => {
      const { primary } = leadershipOf(await wholeShop());
      const planned = Date.now();
      await switchTo(SHOP, primary === "shop-0" ? "shop-1" : "shop-0");
      await wholeShop();
      noteGap("baseline switchover for ten changes", writers, planned);

      const at = Date.now();
      await patchSpec(SHOP, CHANGES);
      const struck: string[] = [];
      let before = "";
      await waitFor("the cluster to match its spec", { deadlineMs: ENDS_MS, everyMs: 500 }, async () => {
        const step = await stepOf();
        if (step !== before && struck.length < 9) {
          before = step;
          const strike = STRIKES[struck.length % STRIKES.length];
          struck.push(await strike(await readPods(SHOP)).catch((error: unknown) => String(error)));
        }
        const why = await missing().catch((error: unknown) => String(error));
        return why === undefined ? { value: undefined } : why;
      });
      console.log(`killed during the rollout: ${struck.join(", ")}`);
      expect(struck.length).toBeGreaterThan(3);
      await wholeShop();
      noteGap("ten changes with a fault at each step", writers, at);
    }),
  );
});
