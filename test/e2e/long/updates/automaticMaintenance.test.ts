/** Tests automatic changes: image catalog rollouts, maintenance windows, and scheduled stops and starts. */
import { afterAll, describe, expect } from "vitest";
import { ANNOTATION } from "../../../../api/kinds/labels";
import { resourceNames } from "../../../../api/kinds/names";
import { applyCluster, deleteCluster, ensureNamespace } from "../../../kit/cluster/create";
import { readClusterCondition, readCluster, type ClusterRef } from "../../../kit/cluster/read";
import { waitFor } from "../../../kit/waits";
import { tagImageOnNodes } from "../../../../sandbox/images";
import { applyManifests, kubectlJson } from "../../../../sandbox/kube";
import { waitForClusterMembers, listInstanceNames, patchClusterSpec } from "../../support/members";
import { E2E_NAMESPACE, clusterTest, HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";

const [BANK, CLUB]: readonly [ClusterRef, ClusterRef] = [
  { namespace: E2E_NAMESPACE, name: "bank" },
  { namespace: E2E_NAMESPACE, name: "club" },
];
const CATALOG = "mysql-e2e";

interface Images {
  readonly spec: Record<"containers" | "initContainers", readonly { readonly image: string }[]>;
}

const readPodImages = async ({
  namespace,
  name,
}: ClusterRef): Promise<readonly [engine: string, other: string]> => {
  const pod = resourceNames.pod(resourceNames.instance(name, 0));
  const { spec } = await kubectlJson<Images>(["-n", namespace, "get", "pod", pod]);
  return [spec.containers[0]?.image ?? "", spec.initContainers[0]?.image ?? ""];
};

const writeCatalog = (image: string): Promise<string> =>
  applyManifests([
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      data: { "9.7": image },
      metadata: { name: CATALOG, namespace: E2E_NAMESPACE },
    },
  ]);

const waitUntilReady = (ref: ClusterRef): Promise<void> =>
  waitForClusterMembers(ref, { members: listInstanceNames(ref, 1) });

async function waitForImage(ref: ClusterRef, image: string): Promise<void> {
  await waitFor(
    `${ref.name} to run ${image}`,
    { deadlineMs: 2 * HEALTHY_TIMEOUT_MS, intervalMs: 1_000 },
    async () => {
      const [engine] = await readPodImages(ref).catch(() => ["no pod"] as const);
      return engine === image ? { value: undefined } : engine;
    },
  );
  await waitUntilReady(ref);
}

/** Returns when the cluster adopted its current image (epoch ms). */
async function readImageAdoptionTime(ref: ClusterRef): Promise<number> {
  const note = (await readCluster(ref))?.metadata.annotations?.[ANNOTATION.adoptedImage] ?? "{}";
  return Date.parse((JSON.parse(note) as { readonly at: string }).at);
}

/** Waits for a matching message in the ConfigApplied condition. */
async function waitForConfigMessage(ref: ClusterRef, pattern: RegExp): Promise<string> {
  return waitFor(`${ref.name}: ${pattern}`, { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 }, async () => {
    const message = (await readClusterCondition(ref, "ConfigApplied"))?.message ?? "";
    return pattern.test(message) ? { value: message } : message;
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
  clusterTest(
    "a catalog image rolls out cluster by cluster, and a broken image stops at the first until it is fixed",
    async () => {
      await ensureNamespace(E2E_NAMESPACE);
      await applyCluster(BANK, { instances: 1 });
      await waitUntilReady(BANK);
      const [first, without] = await readPodImages(BANK);
      const [second, third] = ["second", "third"].map((tag) => `${first.replace(/:[^:/]*$/, "")}:${tag}`) as [
        string,
        string,
      ];
      await tagImageOnNodes(first, second);
      await tagImageOnNodes(first, third);
      await writeCatalog(first);
      await patchClusterSpec(BANK, { imageCatalog: CATALOG });
      await applyCluster(CLUB, { instances: 1, imageCatalog: CATALOG });
      await waitUntilReady(CLUB);
      await waitUntilReady(BANK);

      await writeCatalog(second);
      await waitForImage(BANK, second);
      await waitForImage(CLUB, second);
      const [former, latter] = await Promise.all([BANK, CLUB].map(readImageAdoptionTime));
      expect(latter).toBeGreaterThan(former ?? NaN);

      await writeCatalog(without);
      await waitForConfigMessage(CLUB, /is waiting for cluster \S+\/bank to be updated first/);
      await waitFor(
        "the broken image to fail the preflight check of bank",
        { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
        async () => {
          const { reason, message = "no status" } = (await readClusterCondition(BANK, "Stalled")) ?? {};
          return reason === "PreflightFailed" ? { value: undefined } : message;
        },
      );
      expect((await readPodImages(BANK))[0]).toBe(second);
      expect((await readPodImages(CLUB))[0]).toBe(second);
      await writeCatalog(third);
      await waitForImage(BANK, third);
      await waitForImage(CLUB, third);
    },
    BANK,
  );

  clusterTest(
    "a patch release in the catalog waits for the maintenance window",
    async () => {
      const [now] = await readPodImages(CLUB);
      const next = `${now.replace(/:[^:/]*$/, "")}:patch`;
      await tagImageOnNodes(now, next);
      const window = { schedule: cron(150_000), duration: "30m" };
      await patchClusterSpec(CLUB, { maintenance: { upgrade: "patch", windows: [window] } });
      await patchClusterSpec(BANK, { stopped: true });
      await writeCatalog(next);
      await waitForConfigMessage(CLUB, /is waiting for the maintenance window at /);
      expect((await readPodImages(CLUB))[0]).toBe(now);
      await waitForImage(CLUB, next);
    },
    CLUB,
  );

  clusterTest(
    "a cluster stops outside maintenance.hours and starts when they next begin",
    async () => {
      await patchClusterSpec(CLUB, { maintenance: { hours: [{ schedule: cron(60_000), duration: "2m" }] } });
      const waitForStopped = (expected: boolean) =>
        waitFor(
          `stopped: ${expected}`,
          { deadlineMs: 2 * HEALTHY_TIMEOUT_MS, intervalMs: 1_000 },
          async () => {
            const { spec, status } = (await readCluster(CLUB)) ?? {};
            const isExpected = (spec?.stopped ?? false) === expected;
            return isExpected ? { value: undefined } : (status?.pending?.join("; ") ?? "no status");
          },
        );
      await waitForStopped(true);
      await patchClusterSpec(CLUB, { maintenance: { hours: [{ schedule: cron(60_000), duration: "10m" }] } });
      await waitForStopped(false);
      await waitUntilReady(CLUB);
    },
    CLUB,
  );
});
