/** The check before a major upgrade, for the upgrade operation and for a direct edit of spec.version. */
import { addressOf, OldAgent } from "../../agentClient/agents";
import { errorText } from "../../api/kinds/errorText";
import { ANNOTATION } from "../../api/kinds/labels";
import { bareOption } from "../../api/mysql/options";
import { seriesOf } from "../../api/mysql/versions";
import { configOf } from "../../api/plan/effectiveOptions";
import { refOf } from "../../kube/objects";
import { isStopped, type Cluster } from "../cluster/cluster";
import type { Reconciler } from "../run/reconciler";
import type { Context } from "../run/context";
import type { Observed, UpgradeCheck } from "../run/observed";
import { HELD_MS } from "../run/pace";
import { good, stuck } from "../run/status/facts";

/**
 * Queries the primary, or a caught-up replica if the primary's agent is from a release that lacks some
 * checks.
 */
export async function checkUpgrade(context: Context, series: string): Promise<UpgradeCheck> {
  const { agents, cluster, members, observed } = context;
  const primary = members.all.find(({ name }) => name === members.leader?.name);
  if (!primary || !observed.credentials) return { waitsFor: "a primary to run the upgrade check" };
  const replicas = members.all.filter(
    (one) => one !== primary && one.kind === "voter" && members.lacks(one) === undefined,
  );
  for (const address of [primary, ...replicas].flatMap((one) => addressOf(context, one) ?? [])) {
    try {
      const findings = await agents.goneIn(address, observed.credentials, series);
      const unresolved = findings.filter(({ unlessOption }) => !isEnabled(cluster, unlessOption));
      return { problems: unresolved.map(({ message }) => message) };
    } catch (error) {
      if (!(error instanceof OldAgent)) return { waitsFor: `the upgrade check: ${errorText(error)}` };
    }
  }
  return { waitsFor: "an updated agent to run the upgrade check", needsCurrentAgents: true };
}

const isEnabled = ({ spec, heldSpec = spec }: Cluster, option: string | undefined): boolean =>
  Object.entries(configOf(heldSpec)).some(
    ([name, value]) => bareOption(name) === option && /^(on|1|true|force.*|)$/i.test(String(value)),
  );

export const describeProblems = (
  { metadata }: Cluster,
  version: string | number,
  problems: readonly string[],
): string =>
  `MySQL ${version} no longer supports features that ${metadata.name} uses: ${problems.join("; ")}.`;

async function reconcileUpgradeCheck(context: Context): Promise<Partial<Observed>> {
  const { cluster, kube } = context;
  const { annotations, resourceVersion } = cluster.metadata;
  const series = seriesOf((cluster.heldSpec ?? cluster.spec).version);
  const record = (checked: string | null) =>
    kube.patch(refOf(cluster), {
      metadata: { resourceVersion, annotations: { [ANNOTATION.upgradeChecked]: checked } },
    });
  if (!cluster.heldSpec || isStopped(cluster)) {
    // After a rollback, the next attempt has to be checked again.
    if ((annotations?.[ANNOTATION.upgradeChecked] ?? series) !== series) await record(null);
    return {};
  }
  const check = await checkUpgrade(context, series);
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
    if (!cluster.heldSpec || isStopped(cluster)) return [];
    const { version } = cluster.heldSpec;
    if ("problems" in check && check.problems.length > 0) {
      const outcome = `The cluster stays on ${cluster.spec.version} until this is corrected or spec.version is reverted.`;
      return [stuck("UpgradeBlocked", `${describeProblems(cluster, version, check.problems)} ${outcome}`)];
    }
    const state = "waitsFor" in check ? `is waiting for ${check.waitsFor}` : "is about to begin";
    return [{ ...good("Reconciling", `The upgrade to MySQL ${version} ${state}.`), reason: "Updating" }];
  },
  comeAgainMs: (_, observed) => observed.upgradeCheck && HELD_MS,
};
