/** Tests a migration from an external server, from creation to promotion, through full reconciliations. */
import { beforeEach, describe, expect, test } from "vitest";
import { ANNOTATION } from "../../api/kinds/labels";
import { buildInstanceHostname } from "../../api/kinds/names";
import { EXTERNAL_SERVER_ID, type ExternalServerState } from "../../api/wire/externalServer";
import type { WriterRoleRequest, SiteReplicationStatus } from "../../api/wire/site";
import type { KubeObject } from "../../lib/kube/objects";
import { buildSampleCluster } from "../../test/kit/controller/fakes";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

const replicaOf = {
  endpoints: [{ host: "second" }, { host: "first", port: 3307, weight: 90 }],
  secretName: "old",
};
const FOLLOWS: SiteReplicationStatus = {
  phase: "follows",
  epoch: 0,
  writer: EXTERNAL_SERVER_ID,
  isCurrent: true,
  lagMs: 4,
};
const OPEN: ExternalServerState = {
  gtids: "",
  isWritable: true,
  isSealed: false,
  open: "first:3307 to take no more writes",
};

let w: OperationTestHarness;

function putSecret(): void {
  const data = { username: btoa("mover"), password: btoa("never shown") };
  w.kube.put({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "old", namespace: "retail" },
    data,
  } as KubeObject);
}

beforeEach(() => void (w = new OperationTestHarness()));

test("creates no instance until a Job has copied the data, and mounts the Secret in the Job and the link", async () => {
  w.kube.put(buildSampleCluster({ replicaOf }));
  await w.run();
  expect(JSON.stringify(w.cluster().status)).toContain("Waiting for Secret old, which does not exist.");
  putSecret();
  await w.run();
  expect(w.listStatefulSetNames()).toEqual([]);
  const [job] = w.kube.all("Job");
  for (const object of [job, w.kube.find("Deployment retail/shop-link")]) {
    const { template } = (object as unknown as { spec: { template: KubeObject } }).spec;
    expect(JSON.parse(template.metadata.annotations?.[ANNOTATION.job] ?? "")).toMatchObject({
      outside: {
        endpoints: [
          { host: "first", port: 3307 },
          { host: "second", port: 3306 },
        ],
        verify: "identity",
      },
      destination: { owner: "app", series: "9.7", lowerCaseTableNames: "0" },
    });
    expect(JSON.stringify(template)).toContain('"secretName":"old"');
  }
  expect(JSON.stringify(job)).toContain('"move-in"');

  const claim = w.kube.find<KubeObject>("PersistentVolumeClaim retail/data-shop-0-0")!;
  w.kube.put({
    ...claim,
    metadata: { ...claim.metadata, annotations: { [ANNOTATION.restored]: "outside" } },
  });
  await w.run();
  w.syncStatefulSets();
  w.simulateHealthyMembers(["shop-0"], { ready: false, role: "replica" });
  await w.run();
  expect(w.agents.intents.get(buildInstanceHostname("shop", "shop-0", "retail"))?.[0]).toMatchObject({
    restored: true,
    site: { begins: true, clusterId: EXTERNAL_SERVER_ID },
  });
});

describe("promote", () => {
  let [requests, outside, status]: [WriterRoleRequest[], ExternalServerState, SiteReplicationStatus] = [
    [],
    OPEN,
    FOLLOWS,
  ];
  const reportSiteStatus = (now: SiteReplicationStatus): void => {
    status = now;
    w.agents.members.set("shop-0", { ...w.agents.members.get("shop-0")!, site: now });
  };

  beforeEach(async () => {
    await w.createReadyCluster();
    putSecret();
    w.applySpec({ ...w.cluster().spec, replicaOf });
    [requests, outside] = [[], OPEN];
    reportSiteStatus(FOLLOWS);
    w.agents.onSite = (_, request) => {
      requests.push(request);
      return { status, gtids: "", missing: 0, outside };
    };
    await w.run();
  });

  test("reports what it is waiting for, and succeeds when the cluster accepts writes", async () => {
    expect(w.cluster().status?.replicaOf).toMatchObject({ state: "Following", source: "first:3307" });
    w.createOperation("act", { type: "promote" });
    await w.run();
    expect(w.getProgressMessage("act")).toBe("Waiting for first:3307 to take no more writes.");
    reportSiteStatus({ phase: "writes", epoch: 1 });
    await w.run();
    expect(w.status("act").phase).toBe("Succeeded");
    await w.run();
    expect(w.cluster().status?.replicaOf ?? null).toBeNull();
    expect(w.kube.find("Deployment retail/shop-link")).toBeUndefined();
  });

  test("passes the consent on, warns about accounts that bypass read_only, and then watches the source", async () => {
    outside = { ...OPEN, bypassers: ["admin@%"] };
    w.createOperation("act", { type: "promote", promote: { acceptSourceWrites: true } });
    await w.run();
    expect(requests.at(-1)).toMatchObject({ do: "cutOver", acceptSourceWrites: true });
    reportSiteStatus({ phase: "writes", epoch: 1 });
    await w.run();
    expect(w.status("act").result).toMatch(
      /Job shop-source-watch watches .+ Warning: .+ despite read_only.+: admin@%\.$/,
    );
    const { spec } = w.kube.find<KubeObject & { spec: { template: KubeObject } }>(
      "Job retail/shop-source-watch",
    )!;
    expect(JSON.stringify(spec)).toContain('"secretName":"old"');

    const endWatch = async (result: object): Promise<void> => {
      const metadata = { ...spec.template.metadata, name: "watch", namespace: "retail" };
      const containerStatuses = [{ state: { terminated: { message: JSON.stringify(result) } } }];
      w.kube.put({ apiVersion: "v1", kind: "Pod", metadata, status: { containerStatuses } } as KubeObject);
      await w.run();
    };
    for (const result of [{}, { error: "the Job was terminated by SIGTERM" }]) {
      await endWatch(result);
      expect(w.condition("FormerSourceIdle").status).toBeUndefined();
    }
    await endWatch({ server: "first:3307", object: "shop.orders" });
    expect(w.condition("FormerSourceIdle")).toMatchObject({
      status: "False",
      message: expect.stringContaining("first:3307 has committed a change to shop.orders"),
    });
    expect(
      w.kube.all("Event").filter((event) => JSON.stringify(event).includes("WrittenAfterCutover")),
    ).toHaveLength(1);
  });

  test.each([
    ["Cancelled", () => w.cancel("act")],
    ["Failed", () => (w.nowMs += 2 * 3_600_000)],
  ])("becomes %s only after the primary confirms that it has not opened for writes", async (phase, end) => {
    w.createOperation("act", { type: "promote", timeout: "1h" });
    await w.run();
    end();
    status = { phase: "writes", epoch: 1 };
    await w.run();
    expect(w.status("act").phase).toBe("Running");
    status = FOLLOWS;
    await w.run();
    expect(requests.at(-1)).toEqual({ do: "cutOver", forMs: 0 });
    expect(w.status("act")).toMatchObject({
      phase,
      result: expect.stringContaining("make it writable again"),
    });
  });

  test("checkOnly reports blockers and changes nothing", async () => {
    outside = { ...OPEN, obstacles: [], notes: ["A note."] };
    w.createOperation("act", { type: "promote", promote: { checkOnly: true } });
    await w.run();
    expect(w.status("act").result).toMatch(/^shop can be promoted\. .+ A note\.$/);
    outside = { ...OPEN, obstacles: ["binlog_format is MIXED."] };
    w.createOperation("again", { type: "promote", promote: { checkOnly: true } });
    await w.run();
    expect(w.status("again")).toMatchObject({ phase: "Failed", result: "binlog_format is MIXED." });
    expect(requests.map((request) => request.do)).toEqual(["ask", "await", "ask", "await"]);
  });

  const MISSING = "aaaaaaaa-0000-4000-8000-000000000001:7-9";
  const problem = "transaction 7 failed with error 1101";
  const BROKEN: SiteReplicationStatus = {
    ...FOLLOWS,
    isCurrent: false,
    problem,
    hasApplierError: true,
    missingGtids: MISSING,
  };

  test("the check fails when GTIDs are missing, even if the agent reports that it is current", async () => {
    outside = { ...OPEN, gtids: MISSING };
    w.createOperation("act", { type: "promote", promote: { checkOnly: true } });
    await w.run();
    expect(w.status("act")).toMatchObject({ phase: "Failed", result: expect.stringContaining(MISSING) });
  });

  test("the check fails when no endpoint has reported its GTID set", async () => {
    outside = { ...OPEN, isWritable: false, open: "first:3307 to answer" };
    w.createOperation("act", { type: "promote", promote: { checkOnly: true } });
    await w.run();
    expect(w.status("act")).toMatchObject({ phase: "Failed", result: expect.stringContaining("is unknown") });
  });

  test("an applier error sets the condition Stalled until it is resolved", async () => {
    reportSiteStatus(BROKEN);
    await w.run();
    expect(w.condition("Stalled")).toEqual({
      status: "True",
      reason: "Broken",
      message: expect.stringContaining(problem),
    });
    reportSiteStatus(FOLLOWS);
    await w.run();
    expect(w.condition("Stalled").status).toBe("False");
  });

  test.each([false, true])(
    "a forced promotion names what is missing (acceptDataLoss: %s)",
    async (acceptDataLoss) => {
      reportSiteStatus(BROKEN);
      outside = { ...OPEN, isWritable: false };
      w.createOperation("act", { type: "promote", promote: { mode: "forced", acceptDataLoss } });
      await w.run();
      await w.run();
      reportSiteStatus({ phase: "writes", epoch: 1 });
      await w.run();
      expect(w.status("act")).toMatchObject({
        phase: acceptDataLoss ? "Succeeded" : "Failed",
        result: expect.stringContaining(
          `3 transactions (${MISSING}). Replication stopped because ${problem}.`,
        ),
      });
    },
  );

  test("a forced promotion requires acceptDataLoss and a source that is not writable", async () => {
    const force = async (name: string, acceptDataLoss: boolean): Promise<string | undefined> => {
      w.createOperation(name, { type: "promote", promote: { mode: "forced", acceptDataLoss } });
      await w.run();
      return w.status(name).result;
    };
    expect(await force("open", true)).toMatch(/is reachable and accepts writes/);
    outside = { ...OPEN, isWritable: false };
    expect(await force("asks", false)).toMatch(/Possible data loss/);
    expect(requests.map((request) => request.do)).not.toContain("take");
    await force("takes", true);
    await w.run();
    expect(requests.at(-1)).toEqual({ do: "take", epoch: 1 });
  });
});
