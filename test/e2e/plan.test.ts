/** Compares the plan that `--dry-run=server` prints with the effects of applying the same change. */
import { join } from "node:path";
import { describe, expect } from "vitest";
import { readCluster, readEvents, readPods } from "../../testkit/cluster/read";
import { waitFor } from "../../testkit/waits";
import { paths } from "../../sandbox/config";
import { kubectl } from "../../sandbox/kube";
import { run } from "../../sandbox/run";
import { awaitMembers, instancesOf, patchSpec } from "./members";
import { NAMESPACE, SHOP, scenario, underWriters, UNHURRIED, WHOLE_MS, wholeShop } from "./shop";
import { noteGap } from "./silence";

const VOTERS = instancesOf(SHOP, 3);
const CHANGE = { config: { innodb_page_cleaners: 3, max_connections: 177 } };

/** Returns the plan lines that kubectl prints for a dry run of the patch. */
async function planOf(spec: object): Promise<string[]> {
  const kubectlPath = join(paths().bin, "kubectl");
  const patch = ["patch", "mysqlcluster", "shop", "--type=merge", "-p", JSON.stringify({ spec })];
  const args = ["-n", NAMESPACE, ...patch, "--dry-run=server"];
  // kubectl writes warnings to standard error.
  const env = { KUBECONFIG: paths().kubeconfig };
  const text = await run("/bin/sh", ["-c", 'exec "$0" "$@" 2>&1', kubectlPath, ...args], { env });
  return text.split("\n").flatMap((line) => /^Warning: (plan: .*)$/.exec(line)?.[1] ?? []);
}

describe("the change plan", () => {
  scenario("is printed by a dry run and matches the effects of the real change", () =>
    underWriters(UNHURRIED, async (writers) => {
      const before = await wholeShop();
      const { metadata, status } = (await readCluster(SHOP)) ?? {};
      const primary = status?.primary ?? "";
      const order = [...VOTERS.filter((name) => name !== primary).reverse(), "switchover", primary];
      const lines = await planOf(CHANGE);
      expect(lines).toEqual([
        "plan: online: config.max_connections default -> 177 on 3 instances",
        `plan: restart: ${order.join(", ")} (config.innodb_page_cleaners)`,
        "plan: write downtime: about 0.1 s at the switchover, rarely over 0.3 s",
      ]);
      expect((await readCluster(SHOP))?.metadata.generation).toBe(metadata?.generation);
      const at = Date.now();
      await patchSpec(SHOP, CHANGE);
      await awaitMembers(SHOP, { members: VOTERS });
      const uids = new Set(before.pods.map(({ uid }) => uid));
      await waitFor("every pod to be recreated", { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
        const old = (await readPods(SHOP)).filter(({ uid }) => uids.has(uid));
        return old.length === 0 ? { value: undefined } : old.map(({ name }) => name).join(", ");
      });
      await wholeShop();
      noteGap("the plan's switchover", writers, at);
      const events = await readEvents(SHOP, at - 1_000);
      const restarts = events.filter(({ reason }) => reason === "Restarted");
      const names = restarts.map(({ message }) => /^Restarting (\S+):/.exec(message)?.[1]);
      expect(names).toEqual(order.filter((step) => step !== "switchover"));
      const switchovers = events.filter(({ reason }) => /^(SwitchedOver|FailedOver)$/.test(reason));
      const scenario = events.map(({ message }) => message).join("\n");
      expect(
        switchovers.map(({ reason }) => reason),
        scenario,
      ).toEqual(["SwitchedOver"]);
      // The switchover falls between the restarts of the last replica and of the old primary. Event times
      // have a resolution of one second.
      expect(switchovers[0]?.at).toBeGreaterThanOrEqual(restarts[1]?.at ?? NaN);
      expect(switchovers[0]?.at).toBeLessThanOrEqual(restarts[2]?.at ?? NaN);
      expect(await planOf(CHANGE)).toEqual(["plan: nothing changes"]);
      await kubectl(["-n", NAMESPACE, "annotate", "mysqlcluster", "shop", "porpoise.dev/quiet="]);
      expect(await planOf({ config: { max_connections: 178 } })).toEqual([]);
      await kubectl(["-n", NAMESPACE, "annotate", "mysqlcluster", "shop", "porpoise.dev/quiet-"]);
    }),
  );
});
