/** Stops all members simultaneously and checks that the cluster restarts automatically. */
import { describe, expect } from "vitest";
import { readPods } from "../../../testkit/cluster/read";
import { isProcess, podProcesses } from "../../../sandbox/faults";
import { kubectl } from "../../../sandbox/kube";
import { NAMESPACE, podOf, SHOP, scenario, underWriters, WHOLE_MS, wholeAgain, wholeShop } from "../shop";

describe("a cluster restarts with every acknowledged row after", () => {
  scenario("all its pods are deleted", () =>
    underWriters({}, async (writers) => {
      const before = await wholeShop();
      const uids = before.pods.map(({ uid }) => uid);
      await kubectl([
        "-n",
        NAMESPACE,
        "delete",
        "pods",
        "--wait=false",
        ...before.pods.map(({ name }) => name),
      ]);
      await wholeAgain(before, { sameTerm: false });
      const now = (await readPods(SHOP)).map(({ uid }) => uid);
      expect(now.filter((uid) => uids.includes(uid))).toEqual([]);
      await writers.awaitOk(Date.now(), WHOLE_MS);
    }),
  );

  scenario("all its mysqlds and agents are killed", () =>
    underWriters({}, async (writers) => {
      const before = await wholeShop();
      const running = await Promise.all(before.pods.map(({ instance }) => podProcesses(podOf(instance))));
      const victims = running.flat().filter((one) => isProcess(one, "agent") || isProcess(one, "mysqld"));
      expect(victims.length).toBe(6);
      // Find all processes before killing any, because a supervisor stops mysqld when its agent dies.
      for (const { pid } of victims) process.kill(pid, "SIGKILL");
      await wholeAgain(before, { sameTerm: false });
      await writers.awaitOk(Date.now(), WHOLE_MS);
    }),
  );
});
