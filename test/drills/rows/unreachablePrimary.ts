/** A firewall cuts clients off from the primary, while the members still reach it. */
import { expect } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { MYSQL_PORT } from "../../../api/wire/agent";
import { findRunningPod } from "../../../sandbox/containers";
import { healPodPartitions } from "../../../sandbox/faults";
import { runHostCommand } from "../../../scripts/lib/run";
import { readCluster } from "../../kit/cluster/read";
import type { DrillContext } from "../context";
import type { Drill } from "../drill";
import { findMember } from "../members";

const ALERT = "PorpoisePrimaryUnreachable";

const readStatus = async (drill: DrillContext) => (await readCluster(drill.cluster))?.status;

/** Returns the condition's message. */
async function waitForProbe(drill: DrillContext, wanted: "True" | "False"): Promise<string> {
  let message = "";
  await drill.waitUntil(`PrimaryReachable to be ${wanted}`, async () => {
    const found = (await readStatus(drill))?.conditions?.find(({ type }) => type === "PrimaryReachable");
    message = found?.message ?? "the condition is absent";
    return found?.status === wanted || message;
  });
  drill.log(message);
  return message;
}

/** Drops the packets to the pod's MySQL port, except those from the cluster's own pods. */
async function blockClients(drill: DrillContext, pod: string): Promise<void> {
  const selector = `${LABEL.cluster}=${drill.cluster.name}`;
  const output = "jsonpath={.items[*].status.podIP}";
  const addresses = await drill.kubectl("get", "pods", "-l", selector, "-o", output);
  const { pausePid } = await findRunningPod(pod);
  const iptables = [`--net=/proc/${pausePid}/ns/net`, "--", "iptables", "-w", "-A", "INPUT"];
  const port = ["-p", "tcp", "--dport", String(MYSQL_PORT)];
  const members = addresses.trim().split(/\s+/).join();
  await runHostCommand("nsenter", [...iptables, ...port, "-s", members, "-j", "ACCEPT"]);
  await runHostCommand("nsenter", [...iptables, ...port, "!", "-i", "lo", "-j", "DROP"]);
}

/** The primary at the time of the fault. */
let blocked: { readonly pod: string; readonly primary: string; readonly term?: number };

async function cutOffClients(drill: DrillContext): Promise<void> {
  // Any other message means that the probe's login failed, which would count in Aborted_connects.
  expect(await waitForProbe(drill, "True")).toMatch(/reached MySQL\.$/);
  const { name, instance } = await findMember(drill, "primary");
  blocked = { pod: `${drill.namespace}/${name}`, primary: instance, term: (await readStatus(drill))?.term };
  await blockClients(drill, blocked.pod);
  const blockedAtMs = Date.now();
  expect(await waitForProbe(drill, "False")).toContain(
    "Service shop-primary (the connection attempt timed out)",
  );
  drill.log(`the condition reported the fault after ${Math.round((Date.now() - blockedAtMs) / 1_000)} s`);
  expect(await drill.shell("kubectl porpoise status shop || true")).toMatch(/Problems[^]*ServiceUnreachable/);
  await drill.stopWriter();
  // A commit that was acknowledged just before the fault may be logged just after it.
  const commits = drill.writerLogs.at(-1)?.entries.filter(({ outcome }) => outcome === "ok") ?? [];
  expect(commits.at(-1)?.at, "the client's last commit").toBeLessThan(blockedAtMs + 5_000);
}

export const UNREACHABLE_PRIMARY_DRILL: Drill = {
  name: "unreachable-primary",
  instances: [3],
  stages: [{ act: cutOffClients, expectedAlerts: [ALERT] }],
  async recover(drill) {
    const { pod, primary, term } = blocked;
    expect(await readStatus(drill), "no failover").toMatchObject({ phase: "Ready", primary, term });
    await drill.runRunbook(ALERT, "Remedy", "switchover");
    // Clients and the probe recover while the old primary is still blocked.
    await waitForProbe(drill, "True");
    await drill.startWriter();
    await healPodPartitions(pod);
  },
  isClusterReusable: true,
};
