/**
 * Tests forced promotion and the rejoining of a deposed cluster through full reconciliations of retail/shop.
 */
import { beforeEach, describe, expect, test } from "vitest";
import { depositionOf } from "../../api/kinds/deposed";
import { ANNOTATION } from "../../api/kinds/labels";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { instanceHost } from "../../api/kinds/names";
import { deposedIn, type SiteStatus } from "../../api/wire/site";
import type { KubeObject } from "../../kube/objects";
import { member } from "../../testkit/controller/fakes";
import { PlayedOperations } from "../../testkit/controller/playedOperations";
import { addSite, EAST, siteRef } from "../../testkit/controller/playedSites";

const NORTH = "dddddddd-0000-4000-8000-000000000001";
const SILENT: SiteStatus = {
  phase: "follows",
  epoch: 2,
  writer: EAST,
  silentMs: 30_000,
  hasUntil: "2026-11-21T11:59:00.000Z",
};
const FORCED = { type: "promote", promote: { mode: "forced", acceptDataLoss: true } } as const;

let w: PlayedOperations;

const east = (): MySQLCluster => w.kube.find<MySQLCluster>("MySQLCluster east/shop")!;
const site = (status: SiteStatus): void => {
  w.agents.members.set("shop-0", {
    ...w.agents.members.get("shop-0")!,
    site: status,
    executed: `${EAST}:1-7`,
  });
};
const runs = async (count: number): Promise<void> => {
  for (let run = 0; run < count; run++) await w.run();
};
const eastAnswers = (more: object = {}): void =>
  void w.agents.elsewhere.set(
    instanceHost("shop", "shop-1", "east"),
    member("shop-1", { role: "primary", ...more }),
  );

beforeEach(async () => {
  w = new PlayedOperations();
  await w.ready({ trustedNamespaces: ["east", "north"] });
  addSite(w);
  await w.kube.patchStatus(siteRef("east"), {
    members: [{ name: "shop-1", ready: true, executed: `${EAST}:1-9` }],
  });
  w.agents.onSite = () => ({ status: SILENT, gtids: "", missing: 0 });
});

describe("a forced promotion", () => {
  beforeEach(async () => {
    w.change({ ...w.cluster().spec, replicaOf: { cluster: "shop", namespace: "east" } });
    site(SILENT);
    await w.run();
  });

  function expectNothingDone(result: RegExp): void {
    expect(w.status("act")).toMatchObject({ phase: "Failed", result: expect.stringMatching(result) });
    expect(depositionOf(east())).toBeUndefined();
    expect(w.agents.asked).not.toContain("take shop-0");
  }

  test("without acceptDataLoss only reports the possible loss and what happens if the source comes back", async () => {
    w.ask("act", { type: "promote", promote: { mode: "forced" } });
    await runs(2);
    expectNothingDone(
      /after 2026-11-21T11:59:00.000Z \(\d+ s ago\). Known to be missing: 2 transactions \(e.+:8-9\). If the source comes back, .+ acceptDataLoss: true/,
    );
  });

  test("is rejected while the source is reachable and accepts writes", async () => {
    eastAnswers();
    w.ask("act", FORCED);
    await runs(2);
    expectNothingDone(/^east\/shop is reachable, and its primary shop-1 accepts writes/);
  });

  test("is rejected while transactions arrive from a source that the controller cannot reach", async () => {
    site({ ...SILENT, silentMs: 3_000 });
    w.ask("act", FORCED);
    await runs(2);
    expect(w.waits("act")).toBe(
      "Waiting for 12 s without any transaction from east/shop, to confirm that it is down.",
    );
    w.nowMs += 60_000;
    await runs(2);
    expectNothingDone(/still arriving/);
  });

  test("does not depose a cluster that does not allow this namespace or has a different cluster ID", async () => {
    const before = east();
    w.kube.put({ ...before, spec: { ...before.spec, trustedNamespaces: [] } } as MySQLCluster);
    w.ask("act", FORCED);
    await runs(2);
    expectNothingDone(/does not allow namespace retail/);
    w.kube.put(before);
    site({ ...SILENT, writer: "cccccccc-0000-4000-8000-000000000001" });
    w.ask("again", FORCED);
    await runs(2);
    expect(w.status("again").result).toMatch(/cluster ID c.+, but east\/shop has a different ID/);
    expect(depositionOf(east())).toBeUndefined();
  });

  const annotate = (namespace: string, key: string, value: string) =>
    w.kube.patch(siteRef(namespace), { metadata: { annotations: { [key]: value } } });

  test.each<[string, boolean, () => unknown]>([
    ["the source's annotation", false, () => annotate("east", ANNOTATION.deposed, `north/shop ${NORTH} 3`)],
    ["the source's agent", false, () => eastAnswers({ site: { phase: "follows", epoch: 3, writer: NORTH } })],
    [
      "the source's spec",
      false,
      () => w.kube.patch(siteRef("east"), { spec: { replicaOf: { cluster: "shop", namespace: "north" } } }),
    ],
    ["a replicated site row", true, () => site({ ...SILENT, successor: NORTH })],
    ["the record of its promotion", true, () => annotate("north", ANNOTATION.tookOver, `${EAST} 3`)],
  ])("is refused when %s names a third writer (source deleted: %s)", async (_, isDeleted, arrange) => {
    addSite(w, "north", NORTH);
    await arrange();
    if (isDeleted) await w.kube.delete(siteRef("east"));
    w.ask("act", FORCED);
    await runs(2);
    expect(w.agents.asked).not.toContain("take shop-0");
    expect(w.status("act")).toMatchObject({
      phase: "Failed",
      result: expect.stringContaining("second writer"),
    });
  });

  test("records the takeover of a deleted source, whatever an unrelated namespace claims", async () => {
    addSite(w, "stranger", NORTH);
    await annotate("stranger", ANNOTATION.tookOver, `${EAST} 3`);
    await w.kube.delete(siteRef("east"));
    w.ask("act", FORCED);
    await runs(2);
    expect(w.agents.asked).toContain("take shop-0");
    expect(w.cluster().metadata.annotations?.[ANNOTATION.tookOver]).toBe(`${EAST} 3`);
  });

  test("deposes the source before opening for writes, and survives a controller restart", async () => {
    const seen: unknown[] = [];
    w.agents.onSite = (_, request) => {
      seen.push([request, depositionOf(east())]);
      return { status: SILENT, gtids: "", missing: 40 };
    };
    w.ask("act", FORCED);
    await w.run();
    const writer = w.cluster().status?.clusterId;
    expect(seen).toEqual([
      [
        { do: "take", epoch: 3 },
        { epoch: 3, writer, by: "retail/shop" },
      ],
    ]);
    expect(w.waits("act")).toBe("Waiting for the primary to apply 40 received transactions.");
    w.startAnew();
    await w.sweep();
    w.cancel("act");
    eastAnswers();
    await w.run();
    expect(seen).toEqual([seen[0], seen[0]]);
    site({ phase: "writes", epoch: 3, taken: { epoch: 3, former: EAST } });
    await runs(2);
    expect(w.status("act")).toMatchObject({
      phase: "Succeeded",
      result: expect.stringMatching(
        /^Promoted retail\/shop: it now accepts writes. Possible data loss: .+:8-9/,
      ),
    });
    expect(east().spec.replicaOf).toEqual({ cluster: "shop", namespace: "retail" });
    expect(w.cluster().spec.replicaOf ?? null).toBeNull();
  });
});

describe("a cluster that was deposed", () => {
  const word = { epoch: 3, writer: EAST };
  const RETURNS: SiteStatus = { phase: "returns", ...word };

  beforeEach(() => {
    const { metadata } = w.cluster();
    const annotations = { ...metadata.annotations, [ANNOTATION.deposed]: `east/shop ${EAST} 3` };
    w.kube.put({ ...w.cluster(), metadata: { ...metadata, annotations } });
  });

  test("learns of it from the intent and from my.cnf, regardless of its spec", async () => {
    await w.run();
    expect(w.agents.intents.get(instanceHost("shop", "shop-0", "retail"))?.at(-1)?.site).toMatchObject({
      deposed: word,
      clusterId: EAST,
    });
    const { data } = w.kube.find<KubeObject & { data: Record<string, string> }>(
      "ConfigMap retail/shop-config",
    )!;
    expect(deposedIn(data["my.cnf"] ?? "")).toEqual(word);
    expect(w.kube.find("Deployment retail/shop-link")).toBeDefined();
    expect(w.deleted("Pod")).toEqual([]);
  });

  test("rejoins, reports the discarded transactions, and loses the annotation once it has replicated the takeover", async () => {
    const taken = { epoch: 3, former: w.cluster().status?.clusterId ?? "" };
    w.agents.onSite = () => ({ status: { phase: "writes", epoch: 3, taken }, gtids: "", missing: 0 });
    site(RETURNS);
    await w.run();
    expect(w.agents.asked).toContain("return shop-0");
    expect(w.cluster().status?.replicaOf).toMatchObject({ state: "Returning", source: "east/shop" });
    site({ ...RETURNS, problem: "it cannot be undone" });
    await w.run();
    expect(w.cluster().status?.replicaOf).toMatchObject({ state: "Stalled", message: "it cannot be undone" });
    expect(w.condition("Replicating")).toMatchObject({ status: "False", reason: "Broken" });
    site({ phase: "follows", ...word, taken, givenUp: "2 transactions." });
    await runs(2);
    expect(depositionOf(w.cluster())).toBeUndefined();
    expect(w.cluster().status?.replicaOf).toMatchObject({ source: "east/shop", givenUp: "2 transactions." });
  });
});
