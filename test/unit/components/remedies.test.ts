/** Tests the actions that the plugin and the console display for the status that the controller writes. */
import { expect, test } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { listClusterProblems, listClusterProgress } from "../../../cli/plugin/status/problems";
import { parseMemberStatusResponse } from "../../../lib/agentClient/parseResponses";
import { ClusterTestHarness } from "../../kit/controller/clusterHarness";
import {
  buildReplacementSpec,
  NodeLossSimulation,
  REPLACE_AFTER_MS,
} from "../../models/cluster/simulated/nodeLoss";

const findAction = (cluster: MySQLCluster, reason: string): string | undefined =>
  listClusterProblems(cluster).find((one) => one.reason === reason)?.action;

/** The reports pass through the controller's parser. */
async function reconcileWith(
  reports: Record<string, Partial<MemberStatus> | undefined>,
): Promise<MySQLCluster> {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  for (const [name, report] of Object.entries(reports)) {
    const body = JSON.stringify({ ...harness.agents.members.get(name), ...report });
    if (report) harness.agents.updateMember(name, parseMemberStatusResponse(body));
    else harness.agents.members.delete(name);
  }
  await harness.reconcile();
  return harness.cluster();
}

const LATE = { lagMs: 3_600_000 };

test.each([
  ["sessions shop -n retail --instance=shop-2", { "shop-2": LATE }],
  [
    "kill shop -n retail --instance=shop-2 --id=36",
    { "shop-1": LATE, "shop-2": { ...LATE, lagBlockerId: 36 } },
  ],
])("the advice for a blocked replica names that replica: %s", async (command, reports) => {
  const cluster = await reconcileWith(reports);
  expect(findAction(cluster, "Lagging")?.split("run: ")[1]).toBe(`kubectl porpoise ${command}`);
  expect(cluster.status?.conditions?.find(({ type }) => type === "Replicating")?.message).toContain(command);
});

const CLONING = { ready: false, mysqld: "cloning" } as const;

test.each([
  ["wait for the clone or rebuild of shop-1 to finish", { "shop-1": CLONING }],
  ["bring back the missing member", { "shop-1": CLONING, "shop-2": undefined }],
])("the action without a spare voter can be to %s", async (action, reports) => {
  expect(findAction(await reconcileWith(reports), "NoSpareVoter")).toBe(action);
});

test.each<[string, Partial<MemberStatus>, RegExp]>([
  ["its reason", { cause: "any text", causeReason: "CloneFailed" }, /^wait for the clone/],
  ["no text", { cause: "failed to clone from x" }, /^correct the option/],
])("a failed clone attempt is recognised by %s", async (_, report, action) => {
  const cluster = await reconcileWith({
    "shop-1": { ready: false, mysqld: "down", causeReason: "Other", ...report },
  });
  expect(findAction(cluster, "StartupFailed")).toMatch(action);
});

test("a status without remedies, as older releases stored it, gets no command that inspects the primary", async () => {
  const cluster = await reconcileWith({ "shop-2": LATE });
  const stored = { ...cluster, status: { ...cluster.status, remedies: undefined } };
  expect(findAction(stored, "Lagging")).toBe("wait for replication to catch up");
});

const TAINT = "kubectl taint node node-c node.kubernetes.io/out-of-service=nodeshutdown:NoExecute";
const DELETION = "kubectl delete pvc data-shop-2-0 -n retail --wait=false";

test.each([
  { volume: "network", replaceAfter: "10m", advised: TAINT, other: DELETION },
  { volume: "network", replaceAfter: null, advised: TAINT, other: DELETION },
  { volume: "local", replaceAfter: null, advised: DELETION, other: TAINT },
])(
  "a lost node with a $volume volume has one remedy in the whole status (replaceAfter: $replaceAfter)",
  async ({ volume, replaceAfter, advised, other }) => {
    const simulation = await NodeLossSimulation.start(buildReplacementSpec());
    const { server } = simulation;
    await simulation.patchSpec({ failover: { replaceAfter } });
    if (volume === "network")
      server.update(server.findByName("PersistentVolume", "volume-data-shop-2-0")!, {
        spec: { nodeAffinity: null },
      });
    await simulation.loseNodeOf("shop-2");
    await simulation.wait(REPLACE_AFTER_MS);
    expect(findAction(server.findByName("MySQLCluster", "shop") as MySQLCluster, "Broken")).toContain(
      advised,
    );
    expect(JSON.stringify(simulation.status)).not.toContain(other);
  },
);

const listReasons = (harness: ClusterTestHarness): string[] =>
  listClusterProblems(harness.cluster()).map(({ reason }) => reason);

test("a cluster has progress but no problems until its creation has finished", async () => {
  const harness = new ClusterTestHarness();
  await harness.createCluster({});
  const stages = [
    () => undefined,
    () => harness.syncStatefulSets(),
    () => {
      harness.simulateHealthyMembers(["shop-0"]);
      harness.agents.members.delete("shop-2");
      harness.agents.updateMember("shop-1", CLONING);
    },
  ];
  for (const enterStage of stages) {
    enterStage();
    await harness.reconcile();
    expect(listReasons(harness)).toEqual([]);
    expect(listClusterProgress(harness.cluster())).toEqual([expect.stringContaining("shop-2")]);
  }
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(listClusterProgress(harness.cluster())).toEqual([]);
});

test("a member that fails while another is being added is a problem", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  harness.applySpec({ instances: 4 });
  await harness.reconcile();
  expect(listReasons(harness)).not.toContain("Broken");
  harness.agents.members.delete("shop-2");
  await harness.reconcile();
  expect(listReasons(harness)).toContain("Broken");
});
