/** Helpers for tests of replica clusters. */
import { load } from "js-yaml";
import { expect } from "vitest";
import { resourceNames } from "../../../api/kinds/names";
import { partitionPod, healPodPartitions } from "../../../sandbox/faults";
import { applyManifests, getKubectlTarget, kubectl } from "../../../sandbox/kube";
import { readApplicationCredentials } from "../../kit/clients/access";
import {
  isDataConsistent,
  checkDataConsistency,
  formatConsistencyReport,
} from "../../kit/clients/consistency";
import { WriteLoadGenerator, type WriteLoadOptions } from "../../kit/clients/writers";
import { applyCluster, deleteCluster, deleteNamespace } from "../../kit/cluster/create";
import { waitForHealthyCluster, readCluster, readServiceIp, type ClusterRef } from "../../kit/cluster/read";
import { createPluginCommandRunner, type PluginCommandRunner } from "../../kit/plugin/program";
import { waitFor } from "../../kit/waits";
import { patchClusterSpec } from "./members";
import { E2E_NAMESPACE, HEALTHY_TIMEOUT_MS } from "./sharedCluster";
import { checkWriteGap } from "./writeGap";

export const buildSourceReference = ({ namespace, name }: ClusterRef) => ({ cluster: name, namespace });
export const readReplicaClusterStatus = async (ref: ClusterRef) =>
  (await readCluster(ref))?.status?.replicaOf;

/** Waits until the replica cluster has caught up with its source. */
export const waitUntilReplicating = (ref: ClusterRef, deadlineMs = HEALTHY_TIMEOUT_MS): Promise<void> =>
  waitFor(`${ref.name} to replicate from its source`, { deadlineMs, intervalMs: 500 }, async () => {
    const now = await readReplicaClusterStatus(ref);
    return now?.state === "Following"
      ? { value: undefined }
      : JSON.stringify(now ?? "status.replicaOf is not set");
  });

/** The sites are in separate namespaces. East has three instances; west has two and a witness. */
export const EAST_CLUSTER: ClusterRef = { namespace: E2E_NAMESPACE, name: "east" };
export const WEST_CLUSTER: ClusterRef = { namespace: `${E2E_NAMESPACE}-west`, name: "west" };
export const SITE_INSTANCE_COUNTS = [
  [EAST_CLUSTER, 3],
  [WEST_CLUSTER, 2],
] as const;

/** Creates east, and west as its replica cluster. */
export async function createSiteClusters(): Promise<void> {
  await applyCluster(EAST_CLUSTER, { instances: 3, allowedNamespaces: [WEST_CLUSTER.namespace] });
  await waitForHealthyCluster(EAST_CLUSTER, { deadlineMs: 2 * HEALTHY_TIMEOUT_MS });
  const follower = {
    allowedNamespaces: [EAST_CLUSTER.namespace],
    replicaOf: buildSourceReference(EAST_CLUSTER),
  };
  await applyCluster(WEST_CLUSTER, { instances: 2, witness: {}, ...follower });
  await waitUntilReplicating(WEST_CLUSTER, 2 * HEALTHY_TIMEOUT_MS);
}

export async function deleteSiteClusters(): Promise<void> {
  await deleteCluster(WEST_CLUSTER);
  await deleteCluster(EAST_CLUSTER);
  await deleteNamespace(WEST_CLUSTER.namespace);
}

/** Switches sites as a GitOps tool would. The switchover starts once both specs agree. */
export async function switchSitesByManifest(to: ClusterRef, from: ClusterRef): Promise<void> {
  await patchClusterSpec(to, { replicaOf: null });
  await patchClusterSpec(from, { replicaOf: buildSourceReference(to) });
}

let plugin: Promise<PluginCommandRunner> | undefined;

/**
 * Runs `kubectl porpoise COMMAND CLUSTER …` and returns stdout, all output and whether it succeeded.
 */
export async function tryPluginCommand(
  { namespace, name }: ClusterRef,
  command: string,
  ...args: readonly string[]
) {
  const type = await (plugin ??= createPluginCommandRunner(getKubectlTarget(), HEALTHY_TIMEOUT_MS));
  const { out, err, code } = await type(command, name, "-n", namespace, "--yes", ...args);
  if (command !== "link") console.log(`${command} ${name} ${args.join(" ")}\n${err}${out}`);
  return { out, output: `${err}${out}`, isDone: code === 0 };
}

export async function runPluginCommand(
  ref: ClusterRef,
  command: string,
  ...args: readonly string[]
): Promise<string> {
  const { output, out, isDone } = await tryPluginCommand(ref, command, ...args);
  if (!isDone) throw new Error(`${command} ${ref.name}: ${output}`);
  return out;
}

/** Creates the cluster's link Secret as documented, and returns the `replicaOf` value that refers to it. */
export async function linkToRemoteCluster(ref: ClusterRef) {
  const secret = load(await runPluginCommand(ref, "link")) as { metadata: { name: string } };
  await applyManifests([{ ...secret, metadata: { ...secret.metadata, namespace: E2E_NAMESPACE } }]);
  const endpoints = [{ host: `${ref.name}-primary.${E2E_NAMESPACE}.svc` }];
  return {
    clusterId: (await readCluster(ref))?.status?.clusterId,
    endpoints,
    secretName: secret.metadata.name,
  };
}

/**
 * Calls `run` while eight clients write to whichever cluster is writable, then checks that every instance of
 * both clusters, except `leftBehind`, has all acknowledged rows.
 */
export async function runWithWritersOnBothSites(
  both: readonly (readonly [ClusterRef, instances: number])[],
  run: (writers: WriteLoadGenerator) => Promise<void>,
  { maxMs, leftBehind }: Pick<WriteLoadOptions, "maxMs"> & { readonly leftBehind?: ClusterRef } = {},
): Promise<void> {
  const refs = both.map(([ref]) => ref);
  const [first] = refs;
  if (!first) throw new Error("at least one cluster is required");
  const hosts = await Promise.all(
    refs.map(({ namespace, name }) => readServiceIp(namespace, resourceNames.primaryService(name))),
  );
  const ca = (await Promise.all(refs.map(async (ref) => (await readApplicationCredentials(ref)).ca))).join(
    "\n",
  );
  // The writers insert about 40 rows per second in total.
  const writers = await WriteLoadGenerator.start(first, { pauseMs: 200, hosts, ca, maxMs });
  await run(writers).finally(() => writers.stop());
  const written = [{ run: writers.run, entries: writers.entries() }];
  for (const [ref, instances] of both.filter(([one]) => one !== leftBehind)) {
    let summary = "";
    await waitFor(`${ref.name} to have every row`, { deadlineMs: 30_000, intervalMs: 1_000 }, async () => {
      const consistency = await checkDataConsistency(ref, written, { instances });
      summary = formatConsistencyReport(consistency);
      return isDataConsistent(consistency) ? { value: undefined } : summary;
    });
    console.log(`${ref.name}: ${summary}`);
  }
  writers.deleteLog();
}

/** Calls `act` to make `to` the writable cluster, and records the write gap under `row`. */
export async function switchWritableSite(
  row: string,
  {
    from,
    to,
    writers,
  }: { readonly from: ClusterRef; readonly to: ClusterRef; readonly writers: WriteLoadGenerator },
  act: () => Promise<unknown> = () => runPluginCommand(to, "promote"),
): Promise<void> {
  await waitUntilReplicating(to);
  const at = Date.now();
  await act();
  await waitUntilReplicating(from);
  await writers.waitForCommit(Date.now(), 30_000);
  console.log(`${row}: ${checkWriteGap(row, writers, at)} ms`);
}

export function findReplicationLinkPod({ namespace, name }: ClusterRef): Promise<string> {
  const labels = `porpoise.dev/cluster=${name},app.kubernetes.io/component=link`;
  return kubectl(["-n", namespace, "get", "pod", "-l", labels, "-o", "jsonpath={.items[0].metadata.name}"]);
}

/** Commits transactions that never reach the replica cluster, stops the source, and forces a promotion. */
export async function forcePromotionWithDataLoss(
  writer: ClusterRef,
  follower: ClusterRef,
  writeUnreplicated: () => Promise<unknown>,
): Promise<void> {
  const pod = await findReplicationLinkPod(follower);
  const link = `${follower.namespace}/${pod}`;
  await partitionPod(link, { direction: "both" });
  await writeUnreplicated();
  await runPluginCommand(writer, "stop");
  // The link pod's open connections would deliver the remaining transactions once the network heals.
  await kubectl(["-n", follower.namespace, "delete", "pod", pod, "--grace-period=0", "--force"]);
  await healPodPartitions(link).catch(() => undefined);
  expect((await tryPluginCommand(follower, "promote", "--forced")).output).toContain("Possible data loss");
  await runPluginCommand(follower, "promote", "--forced", "--accept-data-loss");
}
