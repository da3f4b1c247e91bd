/** Applies the MySQLOperations in examples/operations/ as documented. */
import { describe, expect } from "vitest";
import { readCluster, readEvents, readPods } from "../../../testkit/cluster/read";
import { leadershipOf } from "../../../testkit/faults/incident";
import { waitFor } from "../../../testkit/waits";
import { applyManifests, kubectl } from "../../../sandbox/kube";
import { applyOperation, runOperation, awaitSuccess, operationManifest, readOperation } from "../operations";
import { switchTo } from "../members";
import { NAMESPACE, SHOP, scenario, underWriters, WHOLE_MS, wholeShop } from "../shop";

async function refusal(manifest: string): Promise<string> {
  return applyManifests(manifest).then(
    () => "accepted",
    (error: unknown) => String(error),
  );
}

describe("MySQLOperations under load", () => {
  scenario("switchover, rebuild, queued operations, stop and start lose no acknowledged row", () =>
    underWriters({}, async () => {
      await wholeShop();
      await switchTo(SHOP, "shop-1");
      await wholeShop();
      const at = Date.now();

      await runOperation("switchover");
      await wholeShop();
      await switchTo(SHOP, "shop-0");
      expect(
        await refusal(operationManifest("no", { type: "rebuild", rebuild: { instances: ["shop-0"] } })),
      ).toContain("spec.rebuild.instances: is the primary; got shop-0. Switch over first.");
      await wholeShop();
      const nobody = operationManifest("no", { type: "switchover", switchover: { to: "shop-7" } });
      const named = /spec\.switchover\.to: is not a healthy voting replica; got shop-7\. Choose shop-\d/;
      // Admission uses the cluster status, which lags behind the agents by a poll or two.
      await waitFor(
        "the error to list the healthy voters",
        { deadlineMs: WHOLE_MS, everyMs: 500 },
        async () => {
          const text = await refusal(nobody);
          return named.test(text) ? { value: text } : text;
        },
      );
      const volume = async (): Promise<string> =>
        kubectl(["-n", NAMESPACE, "get", "pvc", "data-shop-2-0", "-o", "jsonpath={.metadata.uid}"]);
      const old = await volume();
      await runOperation("rebuild");
      expect(await volume(), "the volume was replaced").not.toBe(old);

      await wholeShop();
      const before = new Set((await readPods(SHOP)).map(({ uid }) => uid));
      await kubectl(["-n", NAMESPACE, "delete", "mysqloperation", "second", "--ignore-not-found"]);
      await applyOperation("restart");
      await applyManifests(operationManifest("second", { type: "switchover" }));
      await waitFor("the second operation to be queued", { deadlineMs: WHOLE_MS, everyMs: 300 }, async () => {
        const { phase, conditions } = (await readOperation("second")).status ?? {};
        const why = conditions?.[0]?.message ?? "";
        return phase === "Queued" && why.includes("shop-restart to finish")
          ? { value: why }
          : `${phase ?? ""}: ${why}`;
      });
      const restarted = await awaitSuccess("shop-restart");
      expect(restarted.status?.progress).toBe("4/4");
      const left = (await readPods(SHOP)).filter(({ uid }) => before.has(uid));
      expect(left, "every pod was recreated").toEqual([]);
      await awaitSuccess("second");

      const { term } = leadershipOf(await wholeShop());
      await runOperation("stop");
      const cluster = await readCluster(SHOP);
      expect(cluster?.status).toMatchObject({ phase: "Stopped" });
      expect(await readPods(SHOP)).toEqual([]);
      expect(await kubectl(["-n", NAMESPACE, "get", "endpointslices", "-o", "name"])).not.toContain(
        "shop-primary",
      );
      await runOperation("start");
      expect(leadershipOf(await wholeShop()).term).toBeGreaterThan(term);
      const told = (await readEvents(SHOP, at - 1_000)).map(({ reason }) => reason);
      expect(told).toEqual(expect.arrayContaining(["SwitchedOver", "Restarted", "Stopped", "Started"]));
    }),
  );
});
