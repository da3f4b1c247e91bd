/** Destroys two of three members with their volumes, then runs the commands of docs/recover.md. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect } from "vitest";
import { names } from "../../../api/kinds/names";
import { awaitHealthy, readCluster, readEvents, type ClusterRef } from "../../../testkit/cluster/read";
import { applyExample, deleteNamespace } from "../../../testkit/cluster/create";
import { leadershipOf } from "../../../testkit/faults/incident";
import { isGood, verdict, verdictText } from "../../../testkit/clients/verdict";
import { waitFor } from "../../../testkit/waits";
import { Writers } from "../../../testkit/clients/writers";
import { kubectl } from "../../../sandbox/kube";
import { commandsOf } from "../../samples/page";
import { scenario, WHOLE_MS } from "../shop";
import { typed } from "./user";

const LOST: ClusterRef = { namespace: "porpoise-e2e-lost", name: "shop" };

/** Runs the plan and execute blocks, replacing THE TOKEN with the plan's token. Returns the output. */
function recover(survivor: string, directory: string): Promise<string> {
  const ask = commandsOf("plan", "recover.md").map((line) =>
    line
      .replace("survivor=shop-1", `survivor=${survivor}`)
      .replace(".default.svc", `.${LOST.namespace}.svc`)
      .replace(/^(agent \/v1\/recover .*)$/, 'plan=$($1); echo "$plan"'),
  );
  const token = `token=$(node -pe 'JSON.parse(process.argv[1]).token' "$plan")`;
  const execute = commandsOf("execute", "recover.md").map((line) => line.replace("THE TOKEN", `'"$token"'`));
  return typed([...ask, token, ...execute], { namespace: LOST.namespace, directory });
}

describe("permanent quorum loss", () => {
  const directory = mkdtempSync(join(tmpdir(), "porpoise-lost-"));
  afterAll(async () => {
    rmSync(directory, { recursive: true });
    await deleteNamespace(LOST.namespace);
  }, 150_000);

  scenario(
    "the two-step recovery promotes the survivor and rebuilds the other members from it",
    async () => {
      await deleteNamespace(LOST.namespace); // An interrupted run may have left it behind.
      await applyExample(LOST.namespace);
      const before = await awaitHealthy(LOST, { deadlineMs: WHOLE_MS });
      const writers = await Writers.start(LOST, { writers: 2 });
      await writers.awaitOk(Date.now() + 1_000, 30_000).finally(() => writers.stop());
      const written = [{ run: writers.run, entries: writers.entries() }];
      expect(isGood(await verdict(LOST, written, { instances: 3 }))).toBe(true); // The survivor has every row.

      const { primary } = leadershipOf(before);
      const survivor = before.pods.find(({ instance }) => instance !== primary)?.instance ?? "";
      for (const { instance, name } of before.pods.filter((pod) => pod.instance !== survivor)) {
        const { namespace } = LOST;
        await kubectl(["-n", namespace, "delete", "pvc", names.dataVolume(instance), "--wait=false"]);
        await kubectl(["-n", namespace, "delete", "pod", name, "--force"]);
      }
      await waitFor("the status to report NoQuorum", { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
        const conditions = (await readCluster(LOST))?.status?.conditions ?? [];
        const available = conditions.find(({ type }) => type === "Available");
        return available?.reason === "NoQuorum" ? { value: undefined } : (available?.message ?? "no status");
      });

      const clusterId = before.cluster?.status?.clusterId;
      const printed = await waitFor("the recovery", { deadlineMs: WHOLE_MS, everyMs: 2_000 }, async () => {
        const answers = await recover(survivor, directory);
        return /"clusterId"[^{]*$/.test(answers) ? { value: answers } : answers;
      });
      expect(printed).toContain("mayBeLost");
      const { cluster } = await awaitHealthy(LOST, { deadlineMs: WHOLE_MS });
      expect(cluster?.status?.formerClusterIds).toEqual([clusterId]);
      expect((await readEvents(LOST, 0)).map(({ reason }) => reason)).toContain("Recovered");
      const judged = await verdict(LOST, written, { instances: 3 });
      expect(isGood(judged), verdictText(judged)).toBe(true);
      writers.forget();
    },
    LOST,
  );
});
