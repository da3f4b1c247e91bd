/** Computes the ConfigApplied condition. Pure. */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import { resourceNames } from "../../../api/kinds/names";
import { isIgnoredLegacyOption, describeReservedOption } from "../../../api/mysql/reservedOptions";
import { getIntentEpoch, hasOutdatedIntent } from "../../core/cluster/intent";
import type { RolloutProgress } from "../../core/reconciler/observed";
import {
  falseCondition,
  findClusterCondition,
  trueCondition,
  joinInstanceNames,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";
import { describeRestarts } from "../../core/status/plannedRestarts";

/** The condition is True when mysqld runs with the options in the spec. */
export function computeConfigAppliedCondition(facts: ClusterStatusContext): ConditionFinding {
  const { observed, cluster, members } = facts;
  const pending = observed.rollout && reportPendingRestart(observed.rollout);
  if (pending) return pending;
  // The last pod stops being outdated as soon as it is deleted, before mysqld runs with the new options.
  const restarts = describeRestarts(facts);
  if (restarts !== "" && findClusterCondition(cluster.status, "ConfigApplied")?.reason === "RestartPending")
    return falseCondition("ConfigApplied", "RestartPending", restarts);
  const desiredVersion = { epoch: getIntentEpoch(cluster), generation: cluster.metadata.generation ?? 0 };
  const hasConfirmed = (member: MemberStatus): boolean =>
    !hasOutdatedIntent(member, desiredVersion) && member.options?.pending !== true;
  const behind = members.statuses.filter((member) => !hasConfirmed(member));
  if (behind.length > 0 || members.statuses.length === 0) {
    const who = behind.length > 0 ? joinInstanceNames(behind) : "any instance";
    const message = `The configuration has not yet been confirmed by ${who}.`;
    return { ...falseCondition("ConfigApplied", HEALTHY_REASON, message), status: "Unknown" };
  }
  const refused = describeUnappliedSettings(facts);
  if (refused !== "") return falseCondition("ConfigApplied", "Rejected", refused.slice(0, 4_000));
  const others = (cluster.optionFileReport?.notices ?? []).map((one) => ` ${one}`).join("");
  return trueCondition("ConfigApplied", `All MySQL options are in effect.${others}`.slice(0, 4_000));
}

function reportPendingRestart(rollout: RolloutProgress): ConditionFinding | undefined {
  const { outdated, isOnDelete, waitsFor, awaitsWindow } = rollout;
  if (outdated.length === 0) return undefined;
  const what = [...new Set(outdated.map(({ reason }) => reason))].join("; ");
  const next = isOnDelete
    ? " Because update.strategy is onDelete, delete the pods yourself, replicas first."
    : waitsFor === undefined
      ? ""
      : ` Waiting for ${waitsFor}.`;
  const text = `A restart of ${joinInstanceNames(outdated)} is pending (${what}).${next}`.slice(0, 4_000);
  return falseCondition("ConfigApplied", awaitsWindow ? "WindowPending" : "RestartPending", text);
}

/** Describes the settings in the spec and the Secrets that were not applied. Returns "" if there are none. */
function describeUnappliedSettings({
  observed,
  cluster: { metadata, spec, optionFileReport },
  members,
}: ClusterStatusContext): string {
  const each = [
    describeRejectedOptions(members.statuses),
    describeIgnoredOptions(Object.keys(spec.config ?? {})),
    ...(optionFileReport?.ignoredLines ?? []),
    describeReservedNames(members.writer?.reservedNames ?? [], metadata.name),
    describeRootAccountConflict(members.writer),
    observed.secretProblems?.malformedNames,
  ];
  return each.filter((one) => one !== undefined).join(" ");
}

/** Describes options that release 0.1.0 accepted and that are no longer passed to mysqld. */
function describeIgnoredOptions(keys: readonly string[]): string | undefined {
  const found = keys.filter(isIgnoredLegacyOption).map((key) => `${key} ${describeReservedOption(key)}`);
  return found.length === 0
    ? undefined
    : `Ignored in spec.config: ${found.join("; ")}. Remove ${found.length === 1 ? "this option" : "these options"}.`;
}

/**
 * `found` is reported by the primary's agent. Only known keys are printed, because Secret values must never
 * be shown and the agent's text is untrusted.
 */
function describeReservedNames(found: readonly string[], cluster: string): string | undefined {
  const where = {
    "root/username": `${resourceNames.rootSecret(cluster)} (username)`,
    "app/username": `${resourceNames.appSecret(cluster)} (username)`,
    "app/database": `${resourceNames.appSecret(cluster)} (database)`,
  };
  const known = Object.entries(where).flatMap(([key, secret]) => (found.includes(key) ? [secret] : []));
  if (known.length === 0) return undefined;
  return `A name in Secret ${known.join(", ")} is reserved for MySQL or Porpoise, so the account or database was not created. Choose a different name.`;
}

function describeRootAccountConflict(writer: MemberStatus | undefined): string | undefined {
  if (writer?.isRootTaken !== true) return undefined;
  return "spec.rootAccess: remote needs to create root@'%', but an account with that name already exists and is not managed by Porpoise, so it was left unchanged. Drop or rename it, or set rootAccess: local.";
}

function describeRejectedOptions(members: readonly MemberStatus[]): string | undefined {
  const instancesByError = new Map<string, string[]>();
  for (const { name, options } of members)
    for (const [option, reason] of Object.entries(options?.refused ?? {})) {
      const error = `${option}: ${reason}`;
      instancesByError.set(error, [...(instancesByError.get(error) ?? []), name]);
    }
  if (instancesByError.size === 0) return undefined;
  const each = [...instancesByError].map(([what, names]) => `${names.join(", ")}: ${what}`).join("; ");
  return `mysqld rejected an option on ${each}. Set a different value.`.slice(0, 4_000);
}
