/** Determines why options in the spec are not yet in effect on every instance. Pure. */
import { bareOption, canonicalOption } from "../../api/mysql/options";
import { isDynamic } from "../../api/plan/effectiveOptions";
import type { ObservedInstance } from "../cluster/instance";
import { epochOf, isBehind } from "../cluster/intent";
import { restartNeeded } from "../cluster/optionChanges";
import { lacks, type Situation } from "./decision";

export type Obstacle = { readonly at: "online" | "restart" } & (
  | { readonly waitsFor: string }
  /** A sentence that says which mysqld rejected the option, and why. */
  | { readonly refused: string }
);

/** `names` are spelled as in the spec. Returns undefined once all of these options are in effect. */
export function obstacleOf(situation: Situation, names: readonly string[]): Obstacle | undefined {
  const options = names.map(canonicalOption);
  const bare = new Set(options.map(bareOption));
  const data = situation.members.all.filter(({ kind }) => kind !== "witness");
  return (
    refusal(situation, data, bare) ??
    notYetTold(situation, data) ??
    notRestarted(situation, data, new Set(options)) ??
    undefined
  );
}

/** Whether the member's status reflects the current spec. */
function isUpToDate({ cluster }: Situation, { member }: ObservedInstance): boolean {
  const now = { epoch: epochOf(cluster), generation: cluster.metadata.generation ?? 0 };
  return member !== undefined && !isBehind(member, now) && member.options?.pending !== true;
}

/** The rejection of a static option counts only if the pod was started with the desired value. */
function refusal(
  situation: Situation,
  data: readonly ObservedInstance[],
  options: ReadonlySet<string>,
): Obstacle | undefined {
  for (const instance of data.filter((one) => isUpToDate(situation, one))) {
    const { name, member, pod, target } = instance;
    const isSaidNow = (option: string): boolean =>
      isDynamic(option) || pod?.startedWith?.[option] === target?.options?.[option];
    const found = Object.entries(member?.options?.refused ?? {}).find(
      ([option]) => options.has(bareOption(option)) && isSaidNow(option),
    );
    if (!found) continue;
    const [option, why] = found;
    return {
      at: isDynamic(option) ? "online" : "restart",
      refused: `mysqld on ${name} rejected ${option}: ${why}`,
    };
  }
  return undefined;
}

/** An unavailable instance is not awaited, because it gets the options at its next start. */
function notYetTold(situation: Situation, data: readonly ObservedInstance[]): Obstacle | undefined {
  const answering = data.filter(({ member }) => member !== undefined);
  const behind = answering.find((one) => !isUpToDate(situation, one));
  if (behind) return { at: "online", waitsFor: `${behind.name} to apply the options` };
  return answering.length > 0 ? undefined : { at: "online", waitsFor: "an instance to respond" };
}

function notRestarted(
  situation: Situation,
  data: readonly ObservedInstance[],
  options: ReadonlySet<string>,
): Obstacle | undefined {
  const due = data.filter(({ pod, target }) =>
    restartNeeded(pod?.startedWith ?? {}, target?.options ?? {}).some((option) => options.has(option)),
  );
  const waiting = situation.cluster.status?.rollout?.waitingFor;
  const [first] = due;
  if (first) return { at: "restart", waitsFor: waiting ?? `the restart of ${first.name}` };
  if (![...options].some((option) => !isDynamic(option))) return undefined;
  const why = data.map((one) => lacks(one, situation)).find((one) => one !== undefined);
  return why === undefined ? undefined : { at: "restart", waitsFor: why };
}
