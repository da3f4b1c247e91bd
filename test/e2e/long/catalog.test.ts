/** Tests automatic changes: image catalog rollouts, maintenance windows, and scheduled stops and starts. */
import { afterAll, describe, expect } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import { names } from "../../../api/kinds/names";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../testkit/cluster/create";
import { readCluster, type ClusterRef } from "../../../testkit/cluster/read";
import { waitFor } from "../../../testkit/waits";
import { nameAgain } from "../../../sandbox/images";
import { applyManifests, kubectlJson } from "../../../sandbox/kube";
import { awaitMembers, instancesOf, patchSpec } from "../members";
import { NAMESPACE, scenario, WHOLE_MS } from "../shop";

const [BANK, CLUB]: readonly [ClusterRef, ClusterRef] = [
  { namespace: NAMESPACE, name: "bank" },
  { namespace: NAMESPACE, name: "club" },
];
const CATALOG = "mysql-e2e";

interface Images {
  readonly spec: Record<"containers" | "initContainers", readonly { readonly image: string }[]>;
}

const imagesOf = async ({
  namespace,
  name,
}: ClusterRef): Promise<readonly [engine: string, other: string]> => {
  const pod = names.pod(names.instance(name, 0));
  const { spec } = await kubectlJson<Images>(["-n", namespace, "get", "pod", pod]);
  return [spec.containers[0]?.image ?? "", spec.initContainers[0]?.image ?? ""];
};

const writeCatalog = (image: string): Promise<string> =>
  applyManifests([
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      data: { "9.7": image },
      metadata: { name: CATALOG, namespace: NAMESPACE },
    },
  ]);

const well = (ref: ClusterRef): Promise<void> => awaitMembers(ref, { members: instancesOf(ref, 1) });

async function runs(ref: ClusterRef, image: string): Promise<void> {
  await waitFor(`${ref.name} to run ${image}`, { deadlineMs: 2 * WHOLE_MS, everyMs: 1_000 }, async () => {
    const [engine] = await imagesOf(ref).catch(() => ["no pod"] as const);
    return engine === image ? { value: undefined } : engine;
  });
  await well(ref);
}

/** Returns when the cluster adopted its current image (epoch ms). */
async function takenAt(ref: ClusterRef): Promise<number> {
  const note = (await readCluster(ref))?.metadata.annotations?.[ANNOTATION.takenImage] ?? "{}";
  return Date.parse((JSON.parse(note) as { readonly at: string }).at);
}

/** Waits for a matching message in the ConfigApplied condition. */
async function told(ref: ClusterRef, what: RegExp): Promise<string> {
  return waitFor(`${ref.name}: ${what}`, { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
    const { status } = (await readCluster(ref)) ?? {};
    const said = status?.conditions?.find(({ type }) => type === "ConfigApplied")?.message ?? "";
    return what.test(said) ? { value: said } : said;
  });
}

/** Returns a daily cron schedule that first fires `inMs` from now. */
function cron(inMs: number): string {
  const at = new Date(Date.now() + inMs);
  return `${at.getUTCMinutes()} ${at.getUTCHours()} * * *`;
}

afterAll(async () => {
  await deleteCluster(BANK);
  await deleteCluster(CLUB);
}, 300_000);

describe("automatic maintenance", () => {
  scenario(
    "a catalog image rolls out cluster by cluster, and a broken image stops at the first until it is fixed",
    async () => {
      await ensureNamespace(NAMESPACE);
      await applyCluster(BANK, { instances: 1 });
      await well(BANK);
      const [first, without] = await imagesOf(BANK);
      const [second, third] = ["second", "third"].map((tag) => `${first.replace(/:[^:/]*$/, "")}:${tag}`) as [
        string,
        string,
      ];
      await nameAgain(first, second);
      await nameAgain(first, third);
      await writeCatalog(first);
      await patchSpec(BANK, { imageCatalog: CATALOG });
      await applyCluster(CLUB, { instances: 1, imageCatalog: CATALOG });
      await well(CLUB);
      await well(BANK);

      await writeCatalog(second);
      await runs(BANK, second);
      await runs(CLUB, second);
      const [former, latter] = await Promise.all([BANK, CLUB].map(takenAt));
      expect(latter).toBeGreaterThan(former ?? NaN);

      await writeCatalog(without);
      await told(CLUB, /is waiting for cluster porpoise-e2e\/bank to be updated first/);
      await waitFor("bank to leave the Ready phase", { deadlineMs: WHOLE_MS, everyMs: 500 }, async () => {
        const phase = (await readCluster(BANK))?.status?.phase;
        return phase === "Ready" ? "it is Ready" : { value: undefined };
      });
      expect((await imagesOf(CLUB))[0]).toBe(second);
      await writeCatalog(third);
      await runs(BANK, third);
      await runs(CLUB, third);
    },
    BANK,
  );

  scenario(
    "a patch release in the catalog waits for the maintenance window",
    async () => {
      const [now] = await imagesOf(CLUB);
      const next = `${now.replace(/:[^:/]*$/, "")}:patch`;
      await nameAgain(now, next);
      const window = { schedule: cron(150_000), duration: "30m" };
      await patchSpec(CLUB, { maintenance: { upgrade: "patch", windows: [window] } });
      await patchSpec(BANK, { stopped: true });
      await writeCatalog(next);
      await told(CLUB, /is waiting for the maintenance window at /);
      expect((await imagesOf(CLUB))[0]).toBe(now);
      await runs(CLUB, next);
    },
    CLUB,
  );

  scenario(
    "a cluster stops outside maintenance.hours and starts when they next begin",
    async () => {
      await patchSpec(CLUB, { maintenance: { hours: [{ schedule: cron(60_000), duration: "2m" }] } });
      const isStopped = (wanted: boolean) =>
        waitFor(`stopped: ${wanted}`, { deadlineMs: 2 * WHOLE_MS, everyMs: 1_000 }, async () => {
          const { spec, status } = (await readCluster(CLUB)) ?? {};
          const isSo = (spec?.stopped ?? false) === wanted;
          return isSo ? { value: undefined } : (status?.pending?.join("; ") ?? "no status");
        });
      await isStopped(true);
      await patchSpec(CLUB, { maintenance: { hours: [{ schedule: cron(60_000), duration: "10m" }] } });
      await isStopped(false);
      await well(CLUB);
    },
    CLUB,
  );
});
