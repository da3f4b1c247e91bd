/**
 * Tests `spec.proxy.type: haproxy` under load: enabling, disabling, failover, switchover and invalid
 * configuration. The image holds Debian's HAProxy at the paths of the official image.
 */
import { afterAll, beforeAll, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { killInPod } from "../../../sandbox/faults";
import { kubectlJson } from "../../../sandbox/kube";
import { readCluster, readPods } from "../../../testkit/cluster/read";
import { longestSilence } from "../../../testkit/clients/outage";
import type { Writers } from "../../../testkit/clients/writers";
import { leadershipOf } from "../../../testkit/faults/incident";
import { loadHaproxy } from "../../../testkit/proxy/image";
import { waitFor } from "../../../testkit/waits";
import { recordGap } from "../gaps";
import { patchSpec, switchTo } from "../members";
import { awaitFront, awaitProxies, PROXY, through } from "../proxied";
import { NAMESPACE, podOf, scenario, SHOP, underWriters, wholeShop } from "../shop";

beforeAll(loadHaproxy, 600_000);
afterAll(() => patchSpec(SHOP, { proxy: null }).catch(() => undefined), 120_000);

function noted(row: string, writers: Writers, from: number): void {
  const ms = longestSilence(writers.entries(), { from, to: Date.now() })?.ms ?? NaN;
  recordGap(row, ms);
  console.log(`${row}: ${ms} ms`);
}

const conditionOf = async (type: string) =>
  (await readCluster(SHOP))?.status?.conditions?.find((one) => one.type === type);

/** Switches over, records the write gap and returns the new primary. */
async function handOver(row: string, writers: Writers): Promise<string> {
  const { primary } = leadershipOf(await wholeShop());
  const to = primary === "shop-1" ? "shop-2" : "shop-1";
  const at = Date.now();
  await switchTo(SHOP, to);
  await writers.awaitOk(Date.now(), 30_000);
  noted(row, writers, at);
  await wholeShop();
  return to;
}

async function kill(row: string, instance: string, writers: Writers): Promise<void> {
  const { at } = await killInPod(podOf(instance), "mysqld");
  await writers.awaitOk(Date.now(), 60_000);
  noted(row, writers, at);
  await wholeShop();
}

scenario("measures a switchover and a failover without a proxy, as a baseline", () =>
  underWriters({}, async (writers) => {
    const to = await handOver("planned switchover", writers);
    await kill("SIGKILL of mysqld", to, writers);
  }),
);

scenario("enabling HAProxy under load restarts no MySQL pod, and writes continue", () =>
  underWriters({}, async (writers) => {
    const before = (await readPods(SHOP)).map(({ uid }) => uid).sort();
    const at = Date.now();
    await patchSpec(SHOP, { proxy: { type: "haproxy" } });
    await awaitFront(PROXY);
    await awaitProxies(2);
    await writers.awaitOk(Date.now(), 30_000);
    noted("proxy turned on", writers, at);
    expect((await readPods(SHOP)).map(({ uid }) => uid).sort()).toEqual(before);
  }),
);

scenario("writes through HAProxy resume after a switchover and a failover", async () => {
  await underWriters(await through(), async (writers) => {
    const to = await handOver("planned switchover, through HAProxy", writers);
    await kill("SIGKILL of mysqld, through HAProxy", to, writers);
  });
});

scenario(
  "invalid HAProxy configuration is reported with its line, and the proxies keep serving",
  async () => {
    await underWriters(await through(), async () => {
      await patchSpec(SHOP, { proxy: { config: "timeout client 1h\ntimeout cliend 1h\n" } });
      await waitFor("the configuration error", { deadlineMs: 180_000, everyMs: 1_000 }, async () => {
        const found = await conditionOf("ConfigApplied");
        return found?.message?.includes("line 2 of spec.proxy.config") === true
          ? { value: undefined }
          : JSON.stringify(found);
      });
      expect((await readCluster(SHOP))?.status?.proxy).toEqual({ instances: 2, ready: 2 });
      await patchSpec(SHOP, { proxy: { config: "timeout client 1h\n" } });
      await waitFor(
        "the corrected configuration to be applied",
        { deadlineMs: 240_000, everyMs: 1_000 },
        async () => {
          const found = await conditionOf("ConfigApplied");
          return found?.status === "True" ? { value: undefined } : JSON.stringify(found);
        },
      );
    });
  },
);

scenario("disabling HAProxy routes applications to the primary before the proxies are deleted", async () => {
  await underWriters(await through(), async (writers) => {
    const at = Date.now();
    await patchSpec(SHOP, { proxy: { type: "none" } });
    await awaitFront(names.primaryService(SHOP.name));
    expect((await readCluster(SHOP))?.status?.phase).toBe("Ready");
    await waitFor("the proxies to be deleted", { deadlineMs: 300_000, everyMs: 2_000 }, async () => {
      const { items } = await kubectlJson<{ items: { metadata: { name: string } }[] }>([
        ...["-n", NAMESPACE, "get", "deployments,services,poddisruptionbudgets"],
      ]);
      const left = items.filter(({ metadata }) => metadata.name === PROXY);
      return left.length === 0 ? { value: undefined } : `${left.length} objects`;
    });
    await writers.awaitOk(Date.now(), 60_000);
    noted("proxy turned off", writers, at);
  });
});
