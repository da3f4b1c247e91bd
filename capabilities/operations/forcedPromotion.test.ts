/**
 * Tests forced promotion and the rejoining of a deposed cluster through full reconciliations of retail/shop.
 */
import { beforeEach, describe, expect, test } from "vitest";
import { readForcedDemotion } from "../../api/kinds/deposed";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { buildInstanceHostname } from "../../api/kinds/names";
import { parseDemotionLine, type SiteReplicationStatus } from "../../api/wire/site";
import type { KubeObject } from "../../lib/kube/objects";
import { buildSampleMemberStatus } from "../../test/kit/controller/fakes";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import {
  addRemoteCluster,
  EAST_CLUSTER_ID,
  buildRemoteClusterRef,
} from "../../test/kit/controller/remoteSites";

const NORTH = "dddddddd-0000-4000-8000-000000000001";
const SILENT: SiteReplicationStatus = {
  phase: "follows",
  epoch: 2,
  writer: EAST_CLUSTER_ID,
  silentMs: 30_000,
  hasUntil: "2026-11-21T11:59:00.000Z",
};
const FORCED = { type: "promote", promote: { mode: "forced", acceptDataLoss: true } } as const;

let harness: OperationTestHarness;

const east = (): MySQLCluster => harness.kube.find<MySQLCluster>("MySQLCluster east/shop")!;
const replicaStatus = () => harness.cluster().status?.replicaOf;
const reportSiteStatus = (status: SiteReplicationStatus): void => {
  harness.agents.updateMember("shop-0", { site: status, executed: `${EAST_CLUSTER_ID}:1-7` });
};
const eastAnswers = (more: object = {}): void =>
  void harness.agents.remoteMembers.set(
    buildInstanceHostname("shop", "shop-1", "east"),
    buildSampleMemberStatus("shop-1", { role: "primary", ...more }),
  );

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster({ trustedNamespaces: ["east", "north"] });
  addRemoteCluster(harness);
  await harness.kube.patchStatus(buildRemoteClusterRef("east"), {
    members: [{ name: "shop-1", ready: true, executed: `${EAST_CLUSTER_ID}:1-9` }],
  });
  harness.agents.onSiteCommand = () => ({ status: SILENT, gtids: "", missing: 0 });
});

describe("a forced promotion", () => {
  beforeEach(async () => {
    harness.applySpec({ ...harness.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
    reportSiteStatus(SILENT);
    await harness.reconcile();
  });

  async function forcePromotion(name: string): Promise<void> {
    harness.createOperation(name, FORCED);
    await harness.reconcileTimes(2);
  }

  const description = "a row lock held by connection 7 (user app), which is idle";
  const RESTORE = "restore shop -n retail --from-source";

  test.each<[string, Partial<SiteReplicationStatus>, string]>([
    [
      "a reader",
      { blocker: { waiting: 1, description, killableId: 7 } },
      "kill shop -n retail --instance=shop-0 --id=7",
    ],
    [
      "an unknown lock holder",
      { blocker: { waiting: 1, description } },
      "sessions shop -n retail --instance=shop-0",
    ],
    ["a stopped applier", { problem: "error 1062", hasApplierError: true }, RESTORE],
    ["purged binary logs", { problem: "error 1236", isSourcePurged: true }, RESTORE],
    ["a lost source", { problem: "error 2003" }, "promote shop -n retail --forced"],
  ])("is preceded by a status with the command for %s", async (_, status, command) => {
    reportSiteStatus({ ...SILENT, ...status });
    harness.nowMs += 400_000; // The link has had enough time to start.
    await harness.reconcileTimes(2);
    expect(harness.condition("Replicating").message).toContain(`"kubectl porpoise ${command}"`);
  });

  function expectNothingDone(result: RegExp): void {
    expect(harness.status("act")).toMatchObject({ phase: "Failed", result: expect.stringMatching(result) });
    expect(readForcedDemotion(east())).toBeUndefined();
    expect(harness.agents.requests).not.toContain("take shop-0");
  }

  test("without acceptDataLoss only reports the possible loss and what happens if the source comes back", async () => {
    harness.createOperation("act", { type: "promote", promote: { mode: "forced" } });
    await harness.reconcileTimes(2);
    expectNothingDone(
      /after 2026-11-21T11:59:00.000Z \(\d+ s ago\). Known to be missing: 2 transactions \(e.+:8-9\). If the source comes back, .+ acceptDataLoss: true/,
    );
  });

  test("is rejected while the source is reachable and accepts writes", async () => {
    eastAnswers();
    await forcePromotion("act");
    expectNothingDone(/^east\/shop is reachable, and its primary shop-1 accepts writes/);
  });

  test("is rejected while transactions arrive from a source that the controller cannot reach", async () => {
    reportSiteStatus({ ...SILENT, silentMs: 3_000 });
    await forcePromotion("act");
    expect(harness.getProgressMessage("act")).toBe(
      "Waiting for 12 s without any transaction from east/shop, to confirm that it is down.",
    );
    harness.nowMs += 60_000;
    await harness.reconcileTimes(2);
    expectNothingDone(/still arriving/);
  });

  test("does not depose a cluster that does not allow this namespace or has a different cluster ID", async () => {
    const before = east();
    harness.kube.update(before, { spec: { trustedNamespaces: [] } });
    await forcePromotion("act");
    expectNothingDone(/does not allow namespace retail/);
    harness.kube.put(before);
    reportSiteStatus({ ...SILENT, writer: "cccccccc-0000-4000-8000-000000000001" });
    await forcePromotion("again");
    expect(harness.status("again").result).toMatch(/cluster ID c.+, but east\/shop has a different ID/);
    expect(readForcedDemotion(east())).toBeUndefined();
  });

  const annotate = (namespace: string, key: string, value: string) =>
    harness.kube.patch(buildRemoteClusterRef(namespace), { metadata: { annotations: { [key]: value } } });

  test.each<[string, boolean, () => unknown]>([
    ["the source's annotation", false, () => annotate("east", ANNOTATION.deposed, `north/shop ${NORTH} 3`)],
    ["the source's agent", false, () => eastAnswers({ site: { phase: "follows", epoch: 3, writer: NORTH } })],
    [
      "the source's spec",
      false,
      () =>
        harness.kube.patch(buildRemoteClusterRef("east"), {
          spec: { replicaOf: { cluster: "shop", namespace: "north" } },
        }),
    ],
    ["a replicated site row", true, () => reportSiteStatus({ ...SILENT, successor: NORTH })],
    [
      "the record of its promotion",
      true,
      () => annotate("north", ANNOTATION.forcedPromotion, `${EAST_CLUSTER_ID} 3`),
    ],
  ])("is refused when %s names a third writer (source deleted: %s)", async (_, isDeleted, arrange) => {
    addRemoteCluster(harness, "north", NORTH);
    await arrange();
    if (isDeleted) await harness.kube.delete(buildRemoteClusterRef("east"));
    await forcePromotion("act");
    expect(harness.agents.requests).not.toContain("take shop-0");
    expect(harness.status("act")).toMatchObject({
      phase: "Failed",
      result: expect.stringContaining("second writer"),
    });
  });

  test("records the takeover of a deleted source, whatever an unrelated namespace claims", async () => {
    addRemoteCluster(harness, "stranger", NORTH);
    await annotate("stranger", ANNOTATION.forcedPromotion, `${EAST_CLUSTER_ID} 3`);
    await harness.kube.delete(buildRemoteClusterRef("east"));
    await forcePromotion("act");
    expect(harness.agents.requests).toContain("take shop-0");
    expect(harness.cluster().metadata.annotations?.[ANNOTATION.forcedPromotion]).toBe(`${EAST_CLUSTER_ID} 3`);
  });

  test("says after a timeout that the source stays deposed", async () => {
    harness.agents.onSiteCommand = () => ({ status: SILENT, gtids: "", missing: 40 });
    harness.createOperation("act", FORCED);
    await harness.reconcile();
    harness.nowMs += 86_400_000;
    await harness.reconcile();
    expect(harness.status("act").result).toMatch(/^Timed out .* east\/shop may stay read-only/);
  });

  test("deposes the source before opening for writes, and survives a controller restart", async () => {
    const seen: unknown[] = [];
    harness.agents.onSiteCommand = (_, request) => {
      seen.push([request, readForcedDemotion(east())]);
      return { status: SILENT, gtids: "", missing: 40 };
    };
    harness.createOperation("act", FORCED);
    await harness.reconcile();
    const writer = harness.cluster().status?.clusterId;
    expect(seen).toEqual([
      [
        { do: "take", epoch: 3 },
        { epoch: 3, writer, writerName: "retail/shop" },
      ],
    ]);
    expect(harness.getProgressMessage("act")).toBe(
      "Waiting for the primary to apply 40 received transactions.",
    );
    harness.restartController();
    await harness.sweep();
    harness.cancel("act");
    eastAnswers();
    await harness.reconcile();
    expect(seen).toEqual([seen[0], seen[0]]);
    reportSiteStatus({ phase: "writes", epoch: 3, taken: { epoch: 3, former: EAST_CLUSTER_ID } });
    await harness.reconcileTimes(2);
    expect(harness.status("act")).toMatchObject({
      phase: "Succeeded",
      result: expect.stringMatching(
        /^Promoted retail\/shop: it now accepts writes. Possible data loss: .+:8-9/,
      ),
    });
    expect(east().spec.replicaOf).toEqual({ cluster: "shop", namespace: "retail" });
    expect(harness.cluster().spec.replicaOf ?? null).toBeNull();
  });
});

describe("a cluster that was deposed", () => {
  const deposition = { epoch: 3, writer: EAST_CLUSTER_ID };
  const RETURNS: SiteReplicationStatus = { phase: "returns", ...deposition };

  beforeEach(() => {
    const { metadata } = harness.cluster();
    const annotations = { ...metadata.annotations, [ANNOTATION.deposed]: `east/shop ${EAST_CLUSTER_ID} 3` };
    harness.kube.put({ ...harness.cluster(), metadata: { ...metadata, annotations } });
  });

  test("learns of it from the intent and from my.cnf, regardless of its spec", async () => {
    await harness.reconcile();
    expect(
      harness.agents.intents.get(buildInstanceHostname("shop", "shop-0", "retail"))?.at(-1)?.site,
    ).toMatchObject({ deposed: deposition, clusterId: EAST_CLUSTER_ID });
    const { data } = harness.kube.find<KubeObject & { data: Record<string, string> }>(
      "ConfigMap retail/shop-config",
    )!;
    expect(parseDemotionLine(data["my.cnf"] ?? "")).toEqual(deposition);
    expect(harness.kube.find("Deployment retail/shop-link")).toBeDefined();
    expect(harness.listDeleteCalls("Pod")).toEqual([]);
  });

  test("rejoins, reports the discarded transactions, and loses the annotation once it has replicated the takeover", async () => {
    const taken = { epoch: 3, former: harness.cluster().status?.clusterId ?? "" };
    const status: SiteReplicationStatus = { phase: "writes", epoch: 3, taken };
    harness.agents.onSiteCommand = () => ({ status, gtids: "", missing: 0 });
    reportSiteStatus(RETURNS);
    await harness.reconcile();
    expect(harness.agents.requests).toContain("return shop-0");
    expect(replicaStatus()).toMatchObject({ state: "Returning", source: "east/shop" });
    reportSiteStatus({ ...RETURNS, problem: "it cannot be undone" });
    await harness.reconcile();
    expect(replicaStatus()).toMatchObject({ state: "Stalled", message: "it cannot be undone" });
    expect(harness.condition("Replicating")).toMatchObject({ status: "False", reason: "Broken" });
    reportSiteStatus({ phase: "follows", ...deposition, taken, givenUp: "2 transactions." });
    await harness.reconcileTimes(2);
    expect(readForcedDemotion(harness.cluster())).toBeUndefined();
    expect(replicaStatus()).toMatchObject({ source: "east/shop", givenUp: "2 transactions." });
  });
});
