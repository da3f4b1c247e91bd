/** Tests `spec.proxy.type: proxysql`. Runs only if `PROXYSQL` is the path of a ProxySQL binary. */
import { afterAll, beforeAll, describe, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { leadershipOf } from "../../../testkit/faults/incident";
import { loadProxysql } from "../../../testkit/proxy/image";
import { PROXYSQL } from "../../../testkit/proxy/proxysql";
import { patchSpec, switchTo } from "../members";
import { awaitFront, awaitProxies, PROXY, through } from "../proxied";
import { scenario, SHOP, underWriters, wholeShop } from "../shop";

describe.runIf(PROXYSQL !== undefined)("ProxySQL", () => {
  beforeAll(() => loadProxysql(PROXYSQL ?? ""), 600_000);
  afterAll(() => patchSpec(SHOP, { proxy: null }).catch(() => undefined), 120_000);

  scenario("can be enabled under load, and has the application account before it receives traffic", () =>
    underWriters({}, async (writers) => {
      await patchSpec(SHOP, { proxy: { type: "proxysql" } });
      await awaitFront(PROXY);
      await awaitProxies(2);
      await writers.awaitOk(Date.now(), 30_000);
    }),
  );

  scenario("follows a switchover and can be disabled under load", async () => {
    await underWriters(await through(), async (writers) => {
      const { primary } = leadershipOf(await wholeShop());
      const to = primary === "shop-1" ? "shop-2" : "shop-1";
      await switchTo(SHOP, to);
      await writers.awaitOk(Date.now(), 30_000);
      expect(leadershipOf(await wholeShop()).primary).toBe(to);
      await patchSpec(SHOP, { proxy: { type: "none" } });
      await awaitFront(names.primaryService(SHOP.name));
      await writers.awaitOk(Date.now(), 60_000);
    });
  });
});
