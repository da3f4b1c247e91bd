/** Computes the ConfigApplied condition. Pure. */
import { takesOptionsBack } from "../../api/wire/earlierReleases";
import type { MemberStatus } from "../../api/wire/memberStatus";
import { GOOD } from "../../api/kinds/conditions";
import { isDynamic } from "../../api/plan/effectiveOptions";
import { names } from "../../api/kinds/names";
import { isLeftOut, reservation } from "../../api/mysql/reserved";
import type { ObservedInstance } from "../cluster/instance";
import { epochOf, isBehind } from "../cluster/intent";
import type { Rollout } from "../run/observed";
import { bad, good, namesOf, type Facts, type Finding } from "../run/status/facts";

/** The condition is True when mysqld runs with the options in the spec. */
export function configApplied(facts: Facts): Finding {
  const { observed, cluster, members } = facts;
  const pending = observed.rollout && restartPending(observed.rollout);
  if (pending) return pending;
  const wantedNow = { epoch: epochOf(cluster), generation: cluster.metadata.generation ?? 0 };
  const isAsked = (member: MemberStatus): boolean =>
    !isBehind(member, wantedNow) && member.options?.pending !== true;
  const behind = members.answers.filter((member) => !isAsked(member));
  if (behind.length > 0 || members.answers.length === 0) {
    const who = behind.length > 0 ? namesOf(behind) : "any instance";
    return {
      ...bad("ConfigApplied", GOOD, `The configuration has not yet been confirmed by ${who}.`),
      status: "Unknown",
    };
  }
  const refused = refusedOf(facts);
  if (refused !== "") return bad("ConfigApplied", "Rejected", refused.slice(0, 4_000));
  const others = (cluster.files?.others ?? []).map((one) => ` ${one}`).join("");
  return good("ConfigApplied", `All MySQL options are in effect.${others}`.slice(0, 4_000));
}

function restartPending({ outdated, byHand, waitsFor, isWindow }: Rollout): Finding | undefined {
  if (outdated.length === 0) return undefined;
  const what = [...new Set(outdated.map(({ why }) => why))].join("; ");
  const next = byHand
    ? " Because update.strategy is onDelete, delete the pods yourself, replicas first."
    : waitsFor === undefined
      ? ""
      : ` Waiting for ${waitsFor}.`;
  const text = `A restart of ${namesOf(outdated)} is pending (${what}).${next}`;
  return bad("ConfigApplied", isWindow ? "WindowPending" : "RestartPending", text.slice(0, 4_000));
}

/** Describes the settings in the spec and the Secrets that were not applied. Returns "" if there are none. */
function refusedOf({ observed, cluster: { metadata, spec, files }, members }: Facts): string {
  const each = [
    refusals(members.answers),
    keptBack(observed.instances ?? []),
    leftOut(Object.keys(spec.config ?? {})),
    ...(files?.left ?? []),
    reserved(members.writer?.reservedNames ?? [], metadata.name),
    rootTaken(members.writer),
    observed.secrets?.frayed,
  ];
  return each.filter((one) => one !== undefined).join(" ");
}

/** Describes options that release 0.1.0 accepted and that are no longer passed to mysqld. */
function leftOut(keys: readonly string[]): string | undefined {
  const found = keys.filter(isLeftOut).map((key) => `${key} ${reservation(key)}`);
  return found.length === 0
    ? undefined
    : `Ignored in spec.config: ${found.join("; ")}. Remove ${found.length === 1 ? "this option" : "these options"}.`;
}

/**
 * `found` is reported by the primary's agent. Only known keys are printed, because Secret values must never
 * be shown and the agent's text is untrusted.
 */
function reserved(found: readonly string[], cluster: string): string | undefined {
  const where = {
    "root/username": `${names.rootSecret(cluster)} (username)`,
    "app/username": `${names.appSecret(cluster)} (username)`,
    "app/database": `${names.appSecret(cluster)} (database)`,
  };
  const known = Object.entries(where).flatMap(([key, secret]) => (found.includes(key) ? [secret] : []));
  if (known.length === 0) return undefined;
  return `A name in Secret ${known.join(", ")} is reserved for MySQL or Porpoise, so the account or database was not created. Choose a different name.`;
}

function rootTaken(writer: MemberStatus | undefined): string | undefined {
  if (writer?.isRootTaken !== true) return undefined;
  return "spec.rootAccess: remote needs to create root@'%', but an account with that name already exists and is not managed by Porpoise, so it was left unchanged. Drop or rename it, or set rootAccess: local.";
}

/** Describes the options that mysqld rejected at run time, if any. */
function refusals(members: readonly MemberStatus[]): string | undefined {
  const whose = new Map<string, string[]>();
  for (const { name, options } of members)
    for (const [option, why] of Object.entries(options?.refused ?? {}))
      whose.set(`${option}: ${why}`, [...(whose.get(`${option}: ${why}`) ?? []), name]);
  if (whose.size === 0) return undefined;
  const each = [...whose].map(([what, names]) => `${names.join(", ")}: ${what}`).join("; ");
  return `mysqld rejected an option on ${each}. Set a different value.`.slice(0, 4_000);
}

function keptBack(instances: readonly ObservedInstance[]): string | undefined {
  const found = instances.flatMap(({ name, member, pod, target }) => {
    const answer = member?.options;
    if (answer === undefined || takesOptionsBack(answer) || !target?.options) return [];
    const wanted = target.options;
    const gone = Object.keys(pod?.startedWith ?? {}).filter((option) => wanted[option] === undefined);
    const options = gone.filter((option) => isDynamic(option) && !isLeftOut(option));
    return options.length === 0 ? [] : [`${options.join(", ")} on ${name}`];
  });
  if (found.length === 0) return undefined;
  return `Removed options are still in effect because agents from an older release cannot reset them: ${found.join("; ")}. Set spec.update.agent: now, or restart the instances.`;
}
