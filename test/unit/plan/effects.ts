/** Converts the planned and the observed effects of a change to one format for comparison. */
import { PRE_UPGRADE_FLUSH_OPTIONS } from "../../../capabilities/core/cluster/lifecycle/cleanShutdown";
import type { ClusterIntent } from "../../../api/wire/intent";
import { applyClusterDefaults, type MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../api/kinds/names";
import { canonicaliseQuantity } from "../../../api/kinds/quantity";
import { resolveComponentImage } from "../../../api/mysql/images";
import { computeChangePlan, type ChangePlanStep } from "../../../api/plan/plan";
import { buildUpdatePlanInput } from "../../../api/plan/state";
import type { DefaultedCluster } from "../../../capabilities/core/cluster/cluster";
import { SAMPLE_CONTROLLER_SETTINGS } from "../../kit/controller/fakes";
import { ConvergingClusterSimulation } from "./simulatedCluster";

export interface ChangeEffects {
  /**
   * The actions in order, such as "switchover shop-1", "restart shop-0", "renew shop-2", "leaves shop-3" and
   * "down shop-1+shop-2".
   */
  readonly actions: readonly string[];
  readonly addedInstances: readonly string[];
  readonly removedInstances: readonly string[];
  readonly serviceChanges: readonly string[];
  readonly deletedVolumes: readonly string[];
  /** The options changed online on remaining members, such as "shop-0 max_connections". */
  readonly onlineOptions: readonly string[];
  /** The expanded volumes, such as "shop-0 20Gi". */
  readonly expandedVolumes: readonly string[];
  /** The other fields of the intent that changed. */
  readonly intentFields: readonly string[];
  /** The instances whose CPU or memory was resized in place. */
  readonly resizedInstances: readonly string[];
  /** The recreated pods of remaining instances. */
  readonly recreatedPods: readonly string[];
}

const KUBERNETES_MINOR_VERSION = 34;

export type ChangePlanner = typeof computeChangePlan;

/**
 * Plans the change from `before` to `after`, applies it to a settled cluster, and returns both sets of
 * effects.
 */
export async function planAndApplyChange(
  cluster: ConvergingClusterSimulation,
  { before, after }: { readonly before: MySQLClusterSpec; readonly after: MySQLClusterSpec },
  planner: ChangePlanner = computeChangePlan,
) {
  const { primary } = cluster.cluster().status ?? {};
  const specs = { before: applyClusterDefaults(before), after: applyClusterDefaults(after) };
  const engine = (spec: DefaultedCluster["spec"]): string =>
    resolveComponentImage("engine", spec, SAMPLE_CONTROLLER_SETTINGS.images);
  const input = buildUpdatePlanInput("shop", specs, engine, KUBERNETES_MINOR_VERSION);
  const steps = planner({ ...input, primary });
  const start = snapshot(cluster);
  await cluster.applyAndSettle(after);
  const observed = computeObservedEffects(start, snapshot(cluster), steps);
  const planned = computePlannedEffects(steps, { observed, outdatedAgents: start.outdatedAgents });
  return { steps, planned, observed };
}

interface Snapshot {
  /** The instances whose agent is from the previous release. */
  readonly outdatedAgents: ReadonlySet<string>;
  readonly statefulSets: readonly string[];
  readonly services: readonly string[];
  readonly pods: ReadonlyMap<string, string>;
  readonly calls: readonly string[];
  /** Every intent, by member. */
  readonly intents: ReadonlyMap<string, readonly ClusterIntent[]>;
}

function snapshot({ kube, agents }: ConvergingClusterSimulation): Snapshot {
  const named = (kind: string): string[] => kube.all(kind).map(({ metadata }) => metadata.name);
  // An instance that was added to a stopped cluster does not count until it has run.
  const isThere = (key: string): boolean => kube.find(key) !== undefined;
  const hasRun = (set: string): boolean =>
    isThere(`PersistentVolumeClaim retail/${resourceNames.dataVolume(set)}`) ||
    isThere(`Pod retail/${resourceNames.pod(set)}`);
  return {
    outdatedAgents: new Set(
      [...agents.members].flatMap(([name, { bundle }]) => (bundle?.sha256 === "old" ? [name] : [])),
    ),
    statefulSets: named("StatefulSet").filter(hasRun),
    services: named("Service"),
    pods: new Map(kube.all("Pod").map(({ metadata }) => [metadata.name, metadata.uid ?? ""])),
    calls: [...kube.calls],
    intents: new Map([...agents.intents].map(([host, told]) => [host.split(".")[0] ?? "", told])),
  };
}

const without = (of: readonly string[], list: readonly string[]): string[] =>
  of.filter((one) => !list.includes(one)).sort();

function computeObservedEffects(
  from: Snapshot,
  to: Snapshot,
  steps: readonly ChangePlanStep[],
): ChangeEffects {
  const calls = to.calls.slice(from.calls.length);
  const stays = [...from.pods.keys()].filter((pod) => to.pods.has(pod));
  const told = stays.flatMap((pod) => diffIntents(pod, from, to));
  return {
    actions: extractActions(calls, steps),
    addedInstances: without(to.statefulSets, from.statefulSets),
    removedInstances: without(from.statefulSets, to.statefulSets),
    serviceChanges: [
      ...without(to.services, from.services).map((name) => `+${name}`),
      ...without(from.services, to.services).map((name) => `-${name}`),
    ],
    deletedVolumes: calls
      .flatMap((call) => /^delete PersistentVolumeClaim retail\/(.*)$/.exec(call)?.[1] ?? [])
      .sort(),
    expandedVolumes: calls.flatMap((call) => /^grow (.*)$/.exec(call)?.[1] ?? []).sort(),
    resizedInstances: calls.flatMap((call) => /^resize Pod retail\/(.*)-0$/.exec(call)?.[1] ?? []).sort(),
    onlineOptions: told.flatMap(({ options }) => options).sort(),
    intentFields: [...new Set(told.flatMap(({ fields }) => fields))].sort(),
    recreatedPods: stays.filter((pod) => from.pods.get(pod) !== to.pods.get(pod)).sort(),
  };
}

/** Compares the first intent after the change with the last one before it. */
function diffIntents(pod: string, from: Snapshot, to: Snapshot): { options: string[]; fields: string[] }[] {
  const [before, after] = [from.intents.get(pod) ?? [], to.intents.get(pod) ?? []];
  const [was, is] = [before.at(-1), after[before.length]];
  if (was === undefined || is === undefined) return [];
  const instance = pod.replace(/-0$/, "");
  const all = [...new Set([...Object.keys(was.onlineConfig), ...Object.keys(is.onlineConfig)])];
  // Options that prepare mysqld for an upgrade count as part of the restart.
  const changed = all
    .filter((name) => PRE_UPGRADE_FLUSH_OPTIONS[name] === undefined)
    .filter((name) => was.onlineConfig[name] !== is.onlineConfig[name]);
  const parts = ["timing", "autoFailover", "rebuildDiverged", "lossy", "maxLagMs", "usePrimary"] as const;
  const differs = (part: (typeof parts)[number]) => JSON.stringify(was[part]) !== JSON.stringify(is[part]);
  const delays = is.members.flatMap(({ name, pool, delayMs = 0 }) => {
    const former = was.members.find((one) => one.name === name);
    return former && (former.delayMs ?? 0) !== delayMs ? [`delay of ${pool ?? ""}`] : [];
  });
  return [
    { options: changed.map((name) => `${instance} ${name}`), fields: [...parts.filter(differs), ...delays] },
  ];
}

/** Extracts the actions from the recorded calls. Instances that stop together count as one action. */
function extractActions(calls: readonly string[], steps: readonly ChangePlanStep[]): string[] {
  const actions = calls.flatMap((call) => {
    const pod = /^delete Pod retail\/(.*)-0$/.exec(call)?.[1];
    if (pod !== undefined) return [`restart ${pod}`];
    return /^(switchover|leaves|down|renew) /.test(call) ? [call] : [];
  });
  const stop = steps.find((step) => step.action === "stop");
  if (stop?.action !== "stop") return actions;
  const down = actions
    .filter((action) => action.startsWith("down "))
    .map((action) => action.slice("down ".length));
  const sized = stop.waves.map((wave) => down.splice(0, wave.length).sort().join("+"));
  const waves = sized.filter((wave) => wave !== "");
  return [
    ...actions.filter((action) => !action.startsWith("down ")),
    ...[...waves, ...down].map((wave) => `down ${wave}`),
  ];
}

const INTENT_FIELD_BY_SPEC_PATH: Readonly<Record<string, string>> = {
  "failover.heartbeat": "timing",
  "failover.electionTimeout": "timing",
  "failover.auto": "autoFailover",
  "failover.onDivergence": "rebuildDiverged",
  "failover.catchUpDelay": "catchUpDelayMs",
  "failover.drainDelay": "drainDelayMs",
  "failover.zones": "zones",
  "failover.wait": "lossy",
  topology: "lossy",
  "services.replicas.maxLag": "maxLagMs",
  "services.replicas.usePrimary": "usePrimary",
};

interface EffectFacts {
  /** Used only to identify the primary where the plan cannot predict it. */
  readonly observed: ChangeEffects;
  /** The instances whose agent is from the previous release, which the specs do not show. */
  readonly outdatedAgents: ReadonlySet<string>;
}

function computePlannedEffects(steps: readonly ChangePlanStep[], facts: EffectFacts): ChangeEffects {
  const waits = steps.findIndex((step) => step.action === "wait");
  const now = waits < 0 ? steps : steps.slice(0, waits);
  const members = (kind: "add" | "remove" | "resize") =>
    now.flatMap((step) => (step.action === kind ? step.members.map(({ name }) => name) : [])).sort();
  return {
    actions: [
      ...now.flatMap((step) => listStepActions(step, facts.observed.actions)),
      ...now.flatMap((step) => (step.action === "renew" ? listAgentUpdates(step, now, facts) : [])),
    ],
    addedInstances: members("add"),
    removedInstances: members("remove"),
    serviceChanges: [
      ...now.flatMap((step) => (step.action === "createService" ? [`+${step.service}`] : [])).sort(),
      ...now.flatMap((step) => (step.action === "deleteService" ? [`-${step.service}`] : [])).sort(),
    ],
    deletedVolumes: now
      .flatMap((step): readonly { readonly name: string }[] => {
        if (step.action === "replaceVolume")
          return step.steps.filter((one) => one.action === "replaceVolume");
        return step.action === "remove" && step.volumes === "delete" ? step.members : [];
      })
      .map(({ name }) => resourceNames.dataVolume(name))
      .sort(),
    resizedInstances: members("resize"),
    onlineOptions: now
      .flatMap((step) =>
        step.action === "online" ? step.members.map((name) => `${name} ${step.option}`) : [],
      )
      .sort(),
    expandedVolumes: now
      .flatMap((step) =>
        step.action === "grow"
          ? step.members.map((name) => `${name} ${canonicaliseQuantity(step.toBytes)}`)
          : [],
      )
      .sort(),
    intentFields: [
      ...new Set(now.flatMap((step) => (step.action === "set" ? mapToIntentField(step.field) : []))),
    ].sort(),
    recreatedPods: now
      .flatMap((step): readonly { readonly action: string; readonly name: string }[] =>
        step.action === "replaceVolume" || (step.action === "restart" && !step.isOnDelete) ? step.steps : [],
      )
      .flatMap((step) => (step.action === "switchover" ? [] : [resourceNames.pod(step.name)]))
      .sort(),
  };
}

function mapToIntentField(field: string): string[] {
  const pool = /^readReplicas\[(.*)\]\.delay$/.exec(field)?.[1];
  if (pool !== undefined) return [`delay of ${pool}`];
  return INTENT_FIELD_BY_SPEC_PATH[field] === undefined ? [] : [INTENT_FIELD_BY_SPEC_PATH[field]];
}

/** Only outdated agents are updated, and none while manual restarts are pending. */
function listAgentUpdates(
  step: Extract<ChangePlanStep, { readonly action: "renew" }>,
  steps: readonly ChangePlanStep[],
  { observed, outdatedAgents }: EffectFacts,
): string[] {
  if (steps.some((one) => one.action === "restart" && one.isOnDelete)) return [];
  const actions = step.steps
    .filter(({ name }) => outdatedAgents.has(name))
    .map(({ action, name }) => `${action} ${name}`);
  return step.leaderUnknown ? leaderLast(actions, "renew", observed.actions) : actions;
}

/** Moves the instance that switched over to the end. */
function leaderLast(actions: readonly string[], action: string, observed: readonly string[]): string[] {
  const leader = observed.find((one) => one.startsWith("switchover "))?.split(" ")[1];
  if (leader === undefined) return [...actions];
  return [
    ...actions.filter((one) => one !== `${action} ${leader}`),
    `switchover ${leader}`,
    `${action} ${leader}`,
  ];
}

function listStepActions(step: ChangePlanStep, observed: readonly string[]): string[] {
  // The primary after a start is unpredictable. If it is being removed, it switches over.
  if (step.action === "start") return observed.filter((action) => action.startsWith("leaves "));
  if (step.action === "stop") return step.waves.map((wave) => `down ${[...wave].sort().join("+")}`);
  if (step.action === "remove" && step.switchover)
    return observed.filter((action) => action.startsWith("leaves ")).slice(0, 1);
  if (step.action !== "replaceVolume" && (step.action !== "restart" || step.isOnDelete)) return [];
  const actions = step.steps.map(
    ({ action, name }) => `${action === "replaceVolume" ? "restart" : action} ${name}`,
  );
  return step.leaderUnknown ? leaderLast(actions, "restart", observed) : actions;
}
