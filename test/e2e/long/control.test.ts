/**
 * Failover must work without the controller, the API server or DNS, any of which may run on the lost node.
 */
import { afterEach, describe, expect } from "vitest";
import { readEndpoint, readPods } from "../../../testkit/cluster/read";
import { incident, leadershipOf, type Fault } from "../../../testkit/faults/incident";
import { sleep, waitFor } from "../../../testkit/waits";
import { Writers } from "../../../testkit/clients/writers";
import { NETWORK } from "../../../sandbox/config";
import { cutPod, healPod, killInPod, thawApi, freezeApi } from "../../../sandbox/faults";
import { kubectl } from "../../../sandbox/kube";
import { expectFailover, lookAt, podOf, SHOP, scenario, underWriters, WHOLE_MS, wholeShop } from "../shop";

const CONTROLLER = ["-n", "pepr-system", "deployment", "pepr-porpoise-watcher"] as const;
const [, , , controllerName] = CONTROLLER;

async function scaleController(replicas: number): Promise<void> {
  await kubectl(["-n", "pepr-system", "scale", "deployment", controllerName, `--replicas=${replicas}`]);
  await waitFor(
    `the controller to scale to ${replicas}`,
    { deadlineMs: WHOLE_MS, everyMs: 250 },
    async () => {
      const path = "{.status.replicas}/{.status.availableReplicas}";
      const state = await kubectl([
        "-n",
        "pepr-system",
        "get",
        "deployment",
        controllerName,
        "-o",
        `jsonpath=${path}`,
      ]);
      const wanted = replicas === 0 ? "/" : `${replicas}/${replicas}`;
      return state === wanted || (replicas === 0 && state === "0/")
        ? { value: undefined }
        : `replicas/available ${state}`;
    },
  );
  // A Deployment does not count terminating pods, although they are still running.
  if (replicas === 0)
    await waitFor("the controller's pods to terminate", { deadlineMs: WHOLE_MS, everyMs: 250 }, async () => {
      const label = `app=${controllerName}`;
      const left = await kubectl(["-n", "pepr-system", "get", "pods", "-l", label, "-o", "name"]);
      return left === "" ? { value: undefined } : left;
    });
}

describe("with the controller stopped", () => {
  afterEach(() => scaleController(1), WHOLE_MS);

  scenario("failover succeeds, and the status is updated when the controller returns", () =>
    underWriters({}, async (writers) => {
      await scaleController(0);
      const strike: Fault = async ({ instance }) => {
        const { at } = await killInPod(podOf(instance), "mysqld");
        const undo = async (): Promise<void> => {
          const { cluster } = await lookAt();
          expect(cluster?.status?.primary, "the status is not updated without the controller").toBe(instance);
          await scaleController(1);
        };
        return { at, undo };
      };
      // This returns once status.primary and status.term match what the agents report.
      await expectFailover("mysqld-sigkill, no controller", await incident(SHOP, writers, strike));
    }),
  );
});

describe("with the API server stopped", () => {
  // This has no effect if the API server is running.
  afterEach(() => thawApi());

  scenario(
    "failover and writes to pod IPs succeed, and the Service is updated when the API server returns",
    async () => {
      await wholeShop();
      const hosts = (await readPods(SHOP)).flatMap(({ ip }) => ip ?? []);
      await underWriters({ hosts }, async (writers) => {
        const led = (await readEndpoint(SHOP, "primary")).addresses;
        const strike: Fault = async ({ instance }) => {
          freezeApi();
          const { at } = await killInPod(podOf(instance), "mysqld");
          const undo = async (): Promise<void> => {
            await sleep(3000);
            thawApi();
          };
          return { at, undo };
        };
        const one = await incident(SHOP, writers, strike);
        await expectFailover("mysqld-sigkill, no API server, at the pods", one);
        const follows = (await readEndpoint(SHOP, "primary")).addresses;
        const primary = leadershipOf(await lookAt()).primary;
        if (primary !== one.before.primary) expect(follows).not.toEqual(led);
      });
      const atService = await Writers.start(SHOP);
      await atService.stop();
      atService.forget();
    },
  );
});

describe("with DNS unavailable", () => {
  const pods = async (): Promise<string[]> =>
    (await readPods(SHOP)).map(({ name }) => `${SHOP.namespace}/${name}`);
  afterEach(async () => void (await Promise.all((await pods()).map(healPod))));

  scenario("replicas still find the new primary", () =>
    underWriters({}, async (writers) => {
      const all = await pods();
      const strike: Fault = async ({ instance }) => {
        await Promise.all(all.map((pod) => cutPod(pod, { direction: "out", peer: NETWORK.dns })));
        const { at } = await killInPod(podOf(instance), "mysqld");
        return { at, undo: async () => void (await Promise.all(all.map(healPod))) };
      };
      await expectFailover("mysqld-sigkill, no DNS", await incident(SHOP, writers, strike));
    }),
  );
});
