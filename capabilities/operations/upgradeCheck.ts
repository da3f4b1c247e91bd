/** The check before a major upgrade, for the upgrade operation and for a direct edit of spec.version. */
import { getAgentAddress, AgentTooOldError } from "../../lib/agentClient/client";
import { getErrorMessage } from "../../lib/errorMessage";
import { ANNOTATION } from "../../api/kinds/labels";
import { toBareOptionName } from "../../api/mysql/options";
import { getMysqlSeriesName } from "../../api/mysql/versions";
import { collectRequestedOptions } from "../../api/plan/effectiveOptions";
import { toObjectRef } from "../../lib/kube/objects";
import { isStopRequested, type DefaultedCluster } from "../core/cluster/cluster";
import type { Reconciler } from "../core/run/reconciler";
import type { ReconcileContext } from "../core/run/context";
import type { ObservedClusterState, UpgradeCheckState } from "../core/run/observed";
import { REQUEUE_BLOCKED_MS } from "../core/run/requeueDelays";
import { trueCondition, stalledCondition } from "../core/run/status/facts";

/**
 * Queries the primary, or a caught-up replica if the primary's agent is from a release that lacks some
 * checks.
 */
export async function checkUpgradeCompatibility(
  context: ReconcileContext,
  series: string,
): Promise<UpgradeCheckState> {
  const { agents, cluster, members, observed } = context;
  const primary = members.all.find(({ name }) => name === members.leader?.name);
  if (!primary || !observed.credentials) return { waitsFor: "a primary to run the upgrade check" };
  const replicas = members.all.filter(
    (one) => one !== primary && one.kind === "voter" && members.findHealthProblem(one) === undefined,
  );
  for (const address of [primary, ...replicas].flatMap((one) => getAgentAddress(context, one) ?? [])) {
    try {
      const findings = await agents.checkUpgrade(address, observed.credentials, series);
      const unresolved = findings.filter(({ unlessOption }) => !isEnabled(cluster, unlessOption));
      return { problems: unresolved.map(({ message }) => message) };
    } catch (error) {
      if (!(error instanceof AgentTooOldError))
        return { waitsFor: `the upgrade check: ${getErrorMessage(error)}` };
    }
  }
  return { waitsFor: "an updated agent to run the upgrade check", needsCurrentAgents: true };
}

const isEnabled = ({ spec, heldSpec = spec }: DefaultedCluster, option: string | undefined): boolean =>
  Object.entries(collectRequestedOptions(heldSpec)).some(
    ([name, value]) => toBareOptionName(name) === option && /^(on|1|true|force.*|)$/i.test(String(value)),
  );

export const describeUpgradeProblems = (
  { metadata }: DefaultedCluster,
  version: string | number,
  problems: readonly string[],
): string =>
  `MySQL ${version} no longer supports features that ${metadata.name} uses: ${problems.join("; ")}.`;

async function reconcileUpgradeCheck(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { cluster, kube } = context;
  const { annotations, resourceVersion } = cluster.metadata;
  const series = getMysqlSeriesName((cluster.heldSpec ?? cluster.spec).version);
  const record = (checked: string | null) =>
    kube.patch(toObjectRef(cluster), {
      metadata: { resourceVersion, annotations: { [ANNOTATION.upgradeChecked]: checked } },
    });
  if (!cluster.heldSpec || isStopRequested(cluster)) {
    // After a rollback, the next attempt has to be checked again.
    if ((annotations?.[ANNOTATION.upgradeChecked] ?? series) !== series) await record(null);
    return {};
  }
  const check = await checkUpgradeCompatibility(context, series);
  if ("waitsFor" in check) return { upgradeCheck: check, needsCurrentAgents: check.needsCurrentAgents };
  if (check.problems.length === 0) await record(series);
  return { upgradeCheck: check };
}

/**
 * Runs after the members reconciler and before the rollout, which updates the agents if the check needs that.
 */
export const upgradeCheckReconciler: Reconciler = {
  name: "upgradeCheck",
  reconcile: reconcileUpgradeCheck,
  conditions({ cluster, observed: { upgradeCheck: check = { problems: [] } } }) {
    if (!cluster.heldSpec || isStopRequested(cluster)) return [];
    const { version } = cluster.heldSpec;
    if ("problems" in check && check.problems.length > 0) {
      const outcome = `The cluster stays on ${cluster.spec.version} until this is corrected or spec.version is reverted.`;
      return [
        stalledCondition(
          "UpgradeBlocked",
          `${describeUpgradeProblems(cluster, version, check.problems)} ${outcome}`,
        ),
      ];
    }
    const state = "waitsFor" in check ? `is waiting for ${check.waitsFor}` : "is about to begin";
    return [
      { ...trueCondition("Reconciling", `The upgrade to MySQL ${version} ${state}.`), reason: "Updating" },
    ];
  },
  comeAgainMs: (_, observed) => observed.upgradeCheck && REQUEUE_BLOCKED_MS,
};
