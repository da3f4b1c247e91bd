/**
 * The reconfigure operation writes options to spec.config and waits until every mysqld runs with them. It
 * restores the previous values if a mysqld rejects an option or the operation times out. A member that cannot
 * start with an option falls back to the previous options and reports that (configure.md), so an invalid
 * value costs one restart of one replica.
 */
import { toolsByField } from "../../api/kinds/managers";
import { errorText } from "../../api/kinds/errorText";
import { formatValue, spelledIn, type Config } from "../../api/plan/configChange";
import { isUndone } from "../../kube/errors";
import { refOf } from "../../kube/objects";
import type { Context } from "../run/context";
import {
  beforeOf,
  cancelled,
  failed,
  recorded,
  succeeded,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import { obstacleOf, type Obstacle } from "./optionsInForce";
import type { End, StepNow } from "./record";

const WRITE = "set spec.config";
const ONLINE = "set what goes online";
const RESTART = "restart for the rest";
/** This step is added only for a rollback. Its message holds the reason. */
const PUT_BACK = "put spec.config back";

type Former = Config[string] | null;

interface WriteConfig {
  readonly do: "write";
  /** A null value removes the option. */
  readonly config: Readonly<Record<string, Former>>;
  /** Set for a rollback: the outcome once the previous values are restored. */
  readonly end?: End;
}

interface Facts {
  /** The GitOps tool, if any, that manages an option which was overwritten during the operation. */
  readonly manager?: string;
}
type Known = Situation & Facts;

type Phase = StepNow["phase"];
const steps = (write: Phase, online: Phase, restart: Phase): readonly StepNow[] => [
  { name: WRITE, phase: write },
  { name: ONLINE, phase: online },
  { name: RESTART, phase: restart },
];

export const reconfigure: Procedure<Facts, WriteConfig> = {
  async read(context, situation) {
    const option = isWritten(situation) ? overwritten(situation)[0] : undefined;
    if (option === undefined) return {};
    // The controller's cache omits managedFields, so the cluster is read from the API server.
    const stored = await context.kube.get(refOf(context.cluster));
    const manager = stored && toolsByField(stored).get(`spec.config.${option}`);
    return manager === undefined ? {} : { manager };
  },
  begin(situation) {
    const now = present(situation);
    const before = Object.keys(wanted(situation)).map((key): [string, string] => [
      key,
      formatValue(now[key]),
    ]);
    return { steps: steps("Pending", "Pending", "Pending"), before: Object.fromEntries(before) };
  },
  next,
  isWhole: ({ steps: known = [] }) => known.every(({ phase }) => phase === "Pending"),
  cancel(situation) {
    const decision = next(situation);
    if (decision.end || decision.effect?.end) return decision;
    return undone(situation, decision.steps, cancelled("Cancelled."));
  },
  giveUp: (situation, end) => undone(situation, situation.operation.status?.steps ?? [], end),
  act: writeConfig,
};

function next(situation: Known): Decision<WriteConfig> {
  const ending = recorded(situation, PUT_BACK);
  if (ending) return putBackAgain(situation, ending.message ?? "");
  const [changed] = overwritten(situation);
  if (changed === undefined) {
    const obstacle = obstacleOf(situation, Object.keys(wanted(situation)));
    return obstacle ? onTheWay(situation, obstacle) : inForce(situation);
  }
  if (isWritten(situation)) return overruled(situation, changed);
  const effect = { do: "write", config: wanted(situation) } as const;
  return { steps: steps("Running", "Pending", "Pending"), effect };
}

/** The last writer wins, so an overwritten option is not reverted. */
function overruled(situation: Known, option: string): Decision<WriteConfig> {
  const { manager } = situation;
  const now = present(situation)[option];
  const did = now === undefined ? `removed spec.config.${option}` : `set spec.config.${option} to ${now}`;
  const remedy = manager === undefined ? "" : ` Make the change through ${manager} instead.`;
  const end = failed(`${manager ?? "Another client"} ${did} during the operation.${remedy}`);
  return undone(situation, steps("Succeeded", "Failed", "Skipped"), end);
}

function onTheWay(situation: Known, obstacle: Obstacle): Decision<WriteConfig> {
  const isOnline = obstacle.at === "online";
  const isRefused = "refused" in obstacle;
  const phase = isRefused ? "Failed" : "Running";
  const now = steps("Succeeded", isOnline ? phase : "Succeeded", isOnline ? "Pending" : phase);
  if (!isRefused) return { steps: now, waitsFor: obstacle.waitsFor };
  return undone(situation, now, failed(`${obstacle.refused.replace(/\.$/, "")}.`));
}

function inForce(situation: Known): Decision<WriteConfig> {
  const hadRestarts = recorded(situation, RESTART)?.phase === "Running";
  const each = Object.entries(wanted(situation)).map(
    ([key, value]) => `${key} ${textOf(formerOf(situation, key))} -> ${value}`,
  );
  const silent = situation.members.all.filter(
    ({ kind, member }) => kind !== "witness" && member === undefined,
  );
  const unconfirmed =
    silent.length === 0
      ? ""
      : ` Not confirmed on ${silent.map(({ name }) => name).join(", ")}, which did not respond.`;
  const how = hadRestarts ? "with a rolling restart" : "without a restart";
  return {
    steps: steps("Succeeded", "Succeeded", hadRestarts ? "Succeeded" : "Skipped"),
    end: succeeded(`Applied ${how}: ${each.join(", ")}.${unconfirmed}`),
  };
}

const textOf = (value: Former): string => (value === null ? "(default)" : String(value));

const present = ({ cluster }: Situation): Config => cluster.spec.config ?? {};

/** Returns the requested options, using the spelling that the spec already has for each. */
function wanted({ operation, cluster }: Situation): Config {
  return spelledIn(cluster.spec.config ?? {}, operation.spec.reconfigure?.config ?? {});
}

/** Whether the change has ever been observed in the spec. */
const isWritten = (situation: Situation): boolean => recorded(situation, WRITE)?.phase === "Succeeded";

/** Lists the options whose value in the spec differs from the requested value. */
function overwritten(situation: Situation): readonly string[] {
  const now = present(situation);
  return Object.entries(wanted(situation)).flatMap(([key, value]) => (now[key] === value ? [] : [key]));
}

/** Returns the recorded previous value, or null if the option was not set. */
const formerOf = (situation: Situation, key: string): Former =>
  JSON.parse(beforeOf(situation, key) ?? "null") as Former;

/** Includes only the options that the operation changed and that still have the value it wrote. */
function takenBack(situation: Situation): WriteConfig["config"] {
  const now = present(situation);
  const ours = Object.entries(wanted(situation)).filter(([key, value]) => now[key] === value);
  const former = ours.map(([key]) => [key, formerOf(situation, key)] as const);
  return Object.fromEntries(former.filter(([key, value]) => now[key] !== value));
}

/** Records the reason before the spec is reverted, because it cannot be determined afterwards. */
function undone(situation: Situation, now: readonly StepNow[], end: End): Decision<WriteConfig> {
  const config = takenBack(situation);
  const options = Object.entries(config);
  if (options.length === 0) return { steps: now, end };
  const back = options.map(([key, value]) => `${key} to ${textOf(value)}`).join(", ");
  const result = `${end.result} Reverted ${back}.`;
  return {
    steps: [...now, { name: PUT_BACK, phase: "Running", message: result }],
    effect: { do: "write", config, end: { ...end, result } },
  };
}

/** Resumes a rollback that a controller restart interrupted. */
function putBackAgain(situation: Situation, result: string): Decision<WriteConfig> {
  const { steps: now = [] } = situation.operation.status ?? {};
  const end = situation.operation.spec.cancel === true ? cancelled(result) : failed(result);
  const config = takenBack(situation);
  return Object.keys(config).length === 0
    ? { steps: putBackDone(now), end }
    : { steps: now, effect: { do: "write", config, end } };
}

const putBackDone = (now: readonly StepNow[]): readonly StepNow[] =>
  now.map((step) => (step.name === PUT_BACK ? { ...step, phase: "Succeeded" } : step));

/**
 * Merge-patches only these keys, so that the controller takes ownership of no other field. If the cluster is
 * updated concurrently, the patch fails and the reconciliation is retried.
 */
async function writeConfig(
  { kube, cluster }: Context,
  { operation }: Known,
  { config, end }: WriteConfig,
): Promise<Decision<WriteConfig> | undefined> {
  const { resourceVersion } = cluster.metadata;
  try {
    await kube.patch(refOf(cluster), { metadata: { resourceVersion }, spec: { config } });
    return end && { steps: putBackDone(operation.status?.steps ?? []), end };
  } catch (error) {
    if (!isUndone(error) || end) throw error;
    return { steps: steps("Failed", "Skipped", "Skipped"), end: failed(errorText(error), "Refused") };
  }
}
