/** Helpers for tests of replica clusters. */
import { expect } from "vitest";
import { names } from "../../api/kinds/names";
import { cutPod, healPod } from "../../sandbox/faults";
import { admin, kubectl } from "../../sandbox/kube";
import { appAccess } from "../../testkit/clients/access";
import { isGood, verdict, verdictText } from "../../testkit/clients/verdict";
import { Writers, type WritersOptions } from "../../testkit/clients/writers";
import { applyCluster, deleteCluster, deleteNamespace } from "../../testkit/cluster/create";
import { awaitHealthy, readCluster, serviceIp, type ClusterRef } from "../../testkit/cluster/read";
import { pluginOf, type Type } from "../../testkit/plugin/program";
import { waitFor } from "../../testkit/waits";
import { patchSpec } from "./members";
import { NAMESPACE, WHOLE_MS } from "./shop";
import { noteGap } from "./silence";

export const replicaOf = ({ namespace, name }: ClusterRef) => ({ cluster: name, namespace });
export const siteOf = async (ref: ClusterRef) => (await readCluster(ref))?.status?.replicaOf;

/** Waits until the replica cluster has caught up with its source. */
export const awaitFollowing = (ref: ClusterRef, deadlineMs = WHOLE_MS): Promise<void> =>
  waitFor(`${ref.name} to replicate from its source`, { deadlineMs, everyMs: 500 }, async () => {
    const now = await siteOf(ref);
    return now?.state === "Following"
      ? { value: undefined }
      : JSON.stringify(now ?? "status.replicaOf is not set");
  });

/** The sites are in separate namespaces. East has three instances; west has two and a witness. */
export const EAST: ClusterRef = { namespace: NAMESPACE, name: "east" };
export const WEST: ClusterRef = { namespace: `${NAMESPACE}-west`, name: "west" };
export const BOTH_SITES = [
  [EAST, 3],
  [WEST, 2],
] as const;

/** Creates east, and west as its replica cluster. */
export async function makeBothSites(): Promise<void> {
  await applyCluster(EAST, { instances: 3, allowedNamespaces: [WEST.namespace] });
  await awaitHealthy(EAST, { deadlineMs: 2 * WHOLE_MS });
  const follower = { allowedNamespaces: [EAST.namespace], replicaOf: replicaOf(EAST) };
  await applyCluster(WEST, { instances: 2, witness: {}, ...follower });
  await awaitFollowing(WEST, 2 * WHOLE_MS);
}

export async function removeBothSites(): Promise<void> {
  await deleteCluster(WEST);
  await deleteCluster(EAST);
  await deleteNamespace(WEST.namespace);
}

/** Switches sites as a GitOps tool would. The switchover starts once both specs agree. */
export async function moveManifests(to: ClusterRef, from: ClusterRef): Promise<void> {
  await patchSpec(to, { replicaOf: null });
  await patchSpec(from, { replicaOf: replicaOf(to) });
}

let plugin: Promise<Type> | undefined;

/**
 * Runs `kubectl porpoise COMMAND CLUSTER …` and returns stdout, all output (`said`) and whether it succeeded.
 */
export async function typed({ namespace, name }: ClusterRef, verb: string, ...more: readonly string[]) {
  const type = await (plugin ??= pluginOf(admin(), WHOLE_MS));
  const { out, err, code } = await type(verb, name, "-n", namespace, ...more);
  if (verb !== "link") console.log(`${verb} ${name} ${more.join(" ")}\n${err}${out}`);
  return { out, said: `${err}${out}`, isDone: code === 0 };
}

export async function done(ref: ClusterRef, verb: string, ...more: readonly string[]): Promise<string> {
  const { said, out, isDone } = await typed(ref, verb, ...more);
  if (!isDone) throw new Error(`${verb} ${ref.name}: ${said}`);
  return out;
}

/**
 * Calls `run` while eight clients write to whichever cluster is writable, then checks that every instance of
 * both clusters has all acknowledged rows.
 */
export async function writingToBoth(
  both: readonly (readonly [ClusterRef, instances: number])[],
  run: (writers: Writers) => Promise<void>,
  { maxMs }: Pick<WritersOptions, "maxMs"> = {},
): Promise<void> {
  const refs = both.map(([ref]) => ref);
  const hosts = await Promise.all(
    refs.map(({ namespace, name }) => serviceIp(namespace, names.primaryService(name))),
  );
  const ca = (await Promise.all(refs.map(async (ref) => (await appAccess(ref)).ca))).join("\n");
  // The writers insert about 40 rows per second in total.
  const writers = await Writers.start(refs[0], { pauseMs: 200, hosts, ca, maxMs });
  await run(writers).finally(() => writers.stop());
  const written = [{ run: writers.run, entries: writers.entries() }];
  for (const [ref, instances] of both) {
    let told = "";
    await waitFor(`${ref.name} to have every row`, { deadlineMs: 30_000, everyMs: 1_000 }, async () => {
      const judged = await verdict(ref, written, { instances });
      told = verdictText(judged);
      return isGood(judged) ? { value: undefined } : told;
    });
    console.log(`${ref.name}: ${told}`);
  }
  writers.forget();
}

/** Calls `act` to make `to` the writable cluster, and records the write gap under `row`. */
export async function changeWriter(
  row: string,
  { from, to, writers }: { readonly from: ClusterRef; readonly to: ClusterRef; readonly writers: Writers },
  act: () => Promise<unknown> = () => done(to, "promote"),
): Promise<void> {
  await awaitFollowing(to);
  const at = Date.now();
  await act();
  await awaitFollowing(from);
  await writers.awaitOk(Date.now(), 30_000);
  console.log(`${row}: ${noteGap(row, writers, at)} ms`);
}

export function linkPodOf({ namespace, name }: ClusterRef): Promise<string> {
  const labels = `porpoise.dev/cluster=${name},app.kubernetes.io/component=link`;
  return kubectl(["-n", namespace, "get", "pod", "-l", labels, "-o", "jsonpath={.items[0].metadata.name}"]);
}

/** Commits transactions that never reach the replica cluster, stops the source, and forces a promotion. */
export async function lose(
  writer: ClusterRef,
  follower: ClusterRef,
  unseen: () => Promise<unknown>,
): Promise<void> {
  const pod = await linkPodOf(follower);
  const link = `${follower.namespace}/${pod}`;
  await cutPod(link, { direction: "both" });
  await unseen();
  await done(writer, "stop");
  // The link pod's open connections would deliver the remaining transactions once the network heals.
  await kubectl(["-n", follower.namespace, "delete", "pod", pod, "--grace-period=0", "--force"]);
  await healPod(link).catch(() => undefined);
  expect((await typed(follower, "promote", "--forced")).said).toContain("Possible data loss");
  await done(follower, "promote", "--forced", "--accept-data-loss");
}
