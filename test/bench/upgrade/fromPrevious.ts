/**
 * Upgrades the operator while clients write and send admission requests. The agents, which lack a safety fix, must be
 * replaced without being asked, with one switchover. The cluster must keep its pods and its mysqld processes. HAProxy
 * pods may be replaced, one at a time and after draining.
 */
import assert from "node:assert/strict";
import { resourceNames } from "../../../api/kinds/names";
import { listUnfixedRisks } from "../../../api/wire/safetyFixes";
import { getSandboxPaths } from "../../../sandbox/config";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { startAdmissionProbe } from "../../kit/apiserver/admissionProbe";
import { findLongestWriteGap } from "../../kit/clients/outage";
import { WriteLoadGenerator } from "../../kit/clients/writers";
import { ensureNamespace } from "../../kit/cluster/create";
import { deployCheckoutToSandbox } from "../../kit/cluster/install";
import { readClusterCondition, readClusterSnapshot, readServiceIp } from "../../kit/cluster/read";
import type { ClusterStateSnapshot } from "../../kit/cluster/snapshot";
import { printProgressLine, runTimedStep } from "../../kit/command/terminal";
import { getPrimaryAndTerm } from "../../kit/faults/incident";
import { loadHaproxyImage } from "../../kit/proxy/image";
import { sleep } from "../../kit/waits";
import { waitForReadyProxyPods, observeProxyRollout, type ProxyRolloutStats } from "../proxyRollout";
import {
  assertNoRowLost,
  CLUSTER,
  declareUser,
  INSTALL_SETTINGS,
  patchSpec,
  STEP_TIMEOUT_MS,
  TENANT_NAMESPACE,
  waitForLogins,
  waitUntilHealthy,
  waitUntilNoProblem,
} from "./cluster";

const PROXIES = 2;
/** Covers three periodic reconciles, by which time the new controller would have started any restart. */
const OBSERVATION_MS = 95_000;
/** Allows for a switchover on two busy cores. A further election is detected separately, by the term. */
const MAX_WRITE_GAP_MS = 3_000;

export async function upgradeFromPreviousRelease(): Promise<void> {
  await runTimedStep("adding HAProxy to the cluster", addProxy);
  const logInAsTenant = await runTimedStep("narrowing a tenant to a missing table", declareNarrowedTenant);
  await upgradeAndVerify();
  await runTimedStep("checking that the tenant has lost UPDATE and nothing else", () =>
    waitForLogins(
      "the revocation",
      logInAsTenant,
      (grants) => grants.includes("GRANT SELECT ON `other`") && !grants.includes("UPDATE"),
    ),
  );
}

async function addProxy(): Promise<void> {
  await loadHaproxyImage();
  await patchSpec(`mysql/${CLUSTER.name}`, { proxy: { type: "haproxy", instances: PROXIES } });
  await waitForReadyProxyPods(CLUSTER, PROXIES, STEP_TIMEOUT_MS);
}

/** Release 0.7.0 delays the revocations in a database while a grant waits for one of its tables. */
async function declareNarrowedTenant(): Promise<() => Promise<string[]>> {
  await ensureNamespace(TENANT_NAMESPACE);
  await patchSpec(`mysql/${CLUSTER.name}`, { allowedNamespaces: [TENANT_NAMESPACE] });
  const logIn = await declareUser(TENANT_NAMESPACE, "tenant", {
    grants: [{ scope: "mine.*", privileges: ["UPDATE"] }],
  });
  await waitForLogins("the grant", logIn, (grants) => grants.includes("GRANT UPDATE ON `mine`"));
  const grants = ["mine.missing", "other.*"].map((scope) => ({ scope, privileges: ["SELECT"] }));
  await patchSpec("mysqluser/tenant", { grants }, TENANT_NAMESPACE);
  // The second grant shows that the agent has applied the edit.
  await waitForLogins(
    "the delayed revocation",
    logIn,
    (all) => all.includes("GRANT SELECT ON `other`") && all.includes("GRANT UPDATE ON `mine`"),
  );
  return logIn;
}

async function startProxiedWriters(): Promise<WriteLoadGenerator> {
  const hosts = [await readServiceIp(CLUSTER.namespace, resourceNames.proxy(CLUSTER.name))];
  return WriteLoadGenerator.start(CLUSTER, { hosts, pauseMs: 100 });
}

function checkProxies(rollout: ProxyRolloutStats, gapMs: number | undefined): void {
  const { replacedPods, drainedPods, minServing, maxTerminating } = rollout;
  printProgressLine(
    `proxy pods: ${replacedPods} replaced, ${drainedPods} drained, at most ${maxTerminating} at a time`,
  );
  printProgressLine(`at least ${minServing} proxy pods ready; longest write gap through them ${gapMs} ms`);
  if (minServing < PROXIES) throw new Error("a proxy pod stopped serving before its replacement was ready");
  if (maxTerminating > 1) throw new Error("several proxy pods were terminated at the same time");
  if (drainedPods < replacedPods) throw new Error("a proxy pod was replaced without draining");
  if (gapMs === undefined || gapMs > MAX_WRITE_GAP_MS)
    throw new Error(`writes through the proxies stalled for more than ${MAX_WRITE_GAP_MS} ms`);
}

async function upgradeAndVerify(): Promise<void> {
  const writers = await WriteLoadGenerator.start(CLUSTER);
  const proxied = await startProxiedWriters();
  const admission = startAdmissionProbe(getSandboxPaths().kubeconfig);
  const before = await waitUntilHealthy();
  const at = Date.now();
  let admissionResults: Awaited<ReturnType<typeof admission.stop>> | undefined;
  let rollout: ProxyRolloutStats;
  try {
    rollout = await observeProxyRollout(CLUSTER, async () => {
      await runTimedStep("upgrading to this checkout without building an image", () =>
        deployCheckoutToSandbox(CHECKOUT_ROOT, INSTALL_SETTINGS),
      );
      await runTimedStep("waiting for the agents to be replaced", waitForPatchedAgents);
      await runTimedStep("waiting for three periodic reconciles by the new controller", () =>
        sleep(OBSERVATION_MS),
      );
      await waitForReadyProxyPods(CLUSTER, PROXIES, STEP_TIMEOUT_MS);
    });
  } finally {
    admissionResults = await admission.stop();
    await Promise.all([writers.stop(), proxied.stop()]);
  }
  const period = { from: at, to: Date.now() };
  const gap = findLongestWriteGap(writers.entries(), period);
  printProgressLine(
    `longest write gap ${gap?.durationMs} ms; admission requests answered: ${admissionResults.expectedCount}`,
  );
  checkOneSwitchover(before, await waitUntilHealthy());
  const proxiedGap = findLongestWriteGap(proxied.entries(), period);
  await assertNoRowLost([writers, proxied]);
  checkProxies(rollout, proxiedGap?.durationMs);
  assert.deepEqual(
    admissionResults.unexpectedResponses,
    [],
    "an admission request failed during the upgrade",
  );
  if (gap === undefined || gap.durationMs > MAX_WRITE_GAP_MS)
    throw new Error(`writes stalled for more than ${MAX_WRITE_GAP_MS} ms during the upgrade`);
}

const waitForPatchedAgents = (): Promise<void> =>
  waitUntilNoProblem("every agent to have all safety fixes", async () => {
    const { members } = await readClusterSnapshot(CLUSTER);
    const patched = [...members.values()].filter((member) => listUnfixedRisks(member).length === 0);
    const { status, message } = (await readClusterCondition(CLUSTER, "AgentsPatched")) ?? {};
    return patched.length === 3 && status === "True" ? undefined : `${patched.length} have them: ${message}`;
  });

function checkOneSwitchover(before: ClusterStateSnapshot, after: ClusterStateSnapshot): void {
  const listProcesses = ({ pods, members }: ClusterStateSnapshot): string[] =>
    pods.map(({ instance, uid }) => `${instance} pod ${uid} mysqld ${members.get(instance)?.pid?.mysqld}`);
  assert.deepEqual(
    listProcesses(after),
    listProcesses(before),
    "the upgrade replaced a pod or restarted mysqld",
  );
  const [from, to] = [getPrimaryAndTerm(before), getPrimaryAndTerm(after)];
  const reason = after.members.get(to.primary)?.lastFailover?.reason;
  printProgressLine(`${from.primary} in term ${from.term} -> ${to.primary} in term ${to.term} (${reason})`);
  assert.deepEqual(
    [to.term - from.term, reason],
    [1, "transfer"],
    "the upgrade must cause exactly one switchover",
  );
}
