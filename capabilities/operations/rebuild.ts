/**
 * The rebuild operation deletes an instance's volume and pod. Kubernetes re-creates both, and the empty
 * volume makes the instance a new member: its agent clones the data, and the leader replaces the old member
 * with the new one (docs/recover.md). With `from: backup`, the volume is restored first (volumeRefill.ts),
 * and the member replicates only the later transactions.
 *
 * Instances are rebuilt one at a time, and only while the others keep quorum. The primary is never rebuilt.
 * Deleted objects are recorded by UID, so nothing is deleted twice. The status alone never authorises a
 * deletion, because anyone who can write it could name any volume. Every check is therefore repeated before
 * deleting a volume, and again before deleting the pod that uses it.
 */
import { formatCount } from "../../lib/formatCount";
import { isStopped } from "../cluster/cluster";
import { isAwaited, isBlocked } from "../run/blocked";
import { restartsOf } from "../run/restarts";
import {
  beforeOf,
  cancelled,
  failed,
  lacks,
  recorded,
  succeeded,
  type Procedure,
  type Decision,
  type Situation,
} from "./decision";
import type { StepNow } from "./record";
import {
  emptyVolume,
  readRebuild,
  type EmptyVolume,
  type RebuildFacts,
  type RebuildSituation,
} from "./rebuiltVolumes";
import type { ObservedInstance } from "../cluster/instance";

const EMPTY = "empty ";
const emptyStep = (name: string): string => `${EMPTY}${name}`;
const isFromBackup = ({ operation }: Situation): boolean => operation.spec.rebuild?.from === "backup";
const copyStep = (situation: Situation, name: string): string =>
  `${isFromBackup(situation) ? "restore" : "clone"} ${name}`;
/** Keys in `status.before`. */
const MEMBER = (name: string): string => `${name}.member`;
const VOLUME = (name: string): string => `${name}.volume`;
const POD = (name: string): string => `${name}.pod`;
const BACKUP = (name: string): string => `${name}.backup`;

type Stage =
  | { readonly at: "waiting" }
  | { readonly at: "emptying" }
  | { readonly at: "cloning"; readonly why: string }
  | { readonly at: "done" };

export const rebuild: Procedure<RebuildFacts, EmptyVolume> = {
  read: readRebuild,
  begin(situation) {
    const names = targets(situation);
    const { exchange: { name = "", keptOn = "" } = {} } = situation;
    // The volume that holds the data from before an in-place restore must not be deleted.
    if (names.includes(keptOn))
      return {
        waitsFor: `MySQLRestore ${name} to be concluded (${keptOn} holds the data from before the restore)`,
      };
    const pending = (name: string): StepNow => ({ name, phase: "Pending" });
    return {
      steps: names.flatMap((name) => [pending(emptyStep(name)), pending(copyStep(situation, name))]),
      before: {},
    };
  },
  next: decide,
  /** A recorded volume has been deleted or is about to be. */
  isWhole({ steps = [], before = {} }) {
    const open = steps.filter(({ name, phase }) => !name.startsWith(EMPTY) && phase !== "Succeeded");
    return open.every(({ name }) => before[VOLUME(name.slice(name.indexOf(" ") + 1))] === undefined);
  },
  cancel(situation) {
    const stages = targets(situation).map((name) => stageOf(situation, name));
    // An instance whose volume is already deleted is unusable until its rebuild finishes.
    if (stages.some(({ at }) => at === "emptying" || at === "cloning")) return decide(situation, true);
    const done = stages.filter(({ at }) => at === "done").length;
    const end = cancelled(`Cancelled after rebuilding ${done} of ${formatCount(stages.length, "instance")}.`);
    return { steps: stepsOf(situation), end };
  },
  act: (context, _, effect) => emptyVolume(context, effect),
};

const targets = ({ operation }: Situation): readonly string[] => operation.spec.rebuild?.instances ?? [];

function decide(situation: RebuildSituation, onlyFinish = false): Decision<EmptyVolume> {
  const names = targets(situation);
  const current = names.find((name) => stageOf(situation, name).at !== "done");
  const steps = stepsOf(situation);
  if (current === undefined) {
    return { steps, end: succeeded(resultOf(situation, names)) };
  }
  const stage = stageOf(situation, current);
  if (stage.at === "cloning") return { steps, waitsFor: stage.why };
  const instance = situation.members.all.find(({ name }) => name === current);
  if (!instance)
    return { steps, end: failed(`${current} is not an instance of ${situation.cluster.metadata.name}.`) };
  if (stage.at === "emptying") return goOn(situation, instance, steps);
  if (onlyFinish) return { steps, waitsFor: "the current rebuild to finish" };
  return beginOne(situation, instance, steps);
}

function resultOf(situation: RebuildSituation, names: readonly string[]): string {
  const filled = names.filter((name) => situation.claims.get(name)?.filled === true);
  if (!isFromBackup(situation) || filled.length === 0)
    return `Rebuilt ${names.join(", ")} by cloning another instance.`;
  const each = filled.map((name) => `${name} from backup ${beforeOf(situation, BACKUP(name)) ?? "data"}`);
  const others = names.filter((name) => !filled.includes(name));
  const copied = others.length === 0 ? "" : `, and ${others.join(", ")} by cloning another instance`;
  return `Rebuilt ${each.join(", ")} and the primary's binary logs${copied}.`;
}

/**
 * The claim is marked for deletion and disappears with its pod. The checks run again, because the instance
 * may have become the primary or the last copy of the data.
 */
function goOn(
  situation: RebuildSituation,
  instance: ObservedInstance,
  steps: readonly StepNow[],
): Decision<EmptyVolume> {
  const { name } = instance;
  const pod = beforeOf(situation, POD(name));
  if (instance.pod?.uid === pod && instance.pod?.terminating === false) {
    const refused = refusal(situation, instance)?.replace(/\.$/, "");
    const waitsFor = refused === undefined ? waits(situation, instance) : `manual intervention: ${refused}`;
    if (waitsFor !== undefined) return { steps, waitsFor };
  }
  const claim = beforeOf(situation, VOLUME(name)) ?? "";
  const waitsFor = podWait(instance, pod) ?? `Kubernetes to create an empty volume for ${name}`;
  const fillFrom = beforeOf(situation, BACKUP(name));
  const more = { ...(pod !== undefined && { pod }), ...(fillFrom !== undefined && { fillFrom }) };
  return { steps, waitsFor, effect: { do: "empty", instance, claim, ...more } };
}

/** Runs the checks immediately before the data is deleted, because admission may have run hours ago. */
function beginOne(
  situation: RebuildSituation,
  instance: ObservedInstance,
  steps: readonly StepNow[],
): Decision<EmptyVolume> {
  const { name } = instance;
  const refused = refusal(situation, instance);
  if (refused !== undefined) return { steps, end: failed(refused, "Refused") };
  const waitsFor = waits(situation, instance);
  if (waitsFor !== undefined) return { steps, waitsFor };
  const claim = situation.claims.get(name)?.uid;
  if (claim === undefined) return { steps, waitsFor: `the PersistentVolumeClaim of ${name} to be created` };
  const { backup } = situation;
  if (backup && "refused" in backup) return { steps, end: failed(backup.refused, "Refused") };
  return emptyOne(instance, { steps, claim, ...(backup && { fillFrom: backup.name }) });
}

interface Emptying {
  readonly steps: readonly StepNow[];
  readonly claim: string;
  readonly fillFrom?: string;
}

function emptyOne(instance: ObservedInstance, { steps, claim, fillFrom }: Emptying): Decision<EmptyVolume> {
  const { name, member, pod: { uid: pod } = {} } = instance;
  const wait = podWait(instance, pod);
  const more = { ...(pod !== undefined && { pod }), ...(fillFrom !== undefined && { fillFrom }) };
  return {
    ...(wait !== undefined && { waitsFor: wait }),
    steps: steps.map((step) => (step.name === emptyStep(name) ? { ...step, phase: "Running" } : step)),
    before: {
      [MEMBER(name)]: member?.memberId ?? "",
      [VOLUME(name)]: claim,
      ...(pod !== undefined && { [POD(name)]: pod }),
      ...(fillFrom !== undefined && { [BACKUP(name)]: fillFrom }),
    },
    effect: { do: "empty", instance, claim, ...more },
  };
}

/** Finds a reason why the instance must not be rebuilt. */
function refusal(
  { operation, members, instances, cluster }: Situation,
  instance: ObservedInstance,
): string | undefined {
  const { name, kind, member } = instance;
  if (kind === "witness") return `${name} cannot be rebuilt because it is a witness and holds no data.`;
  if (isStopped(cluster))
    return `${cluster.metadata.name} is stopped, so there is no instance to clone. Start the cluster first.`;
  if (members.leader?.name === name)
    return `${name} cannot be rebuilt because it is the primary. Switch over first.`;
  const copies = instances.filter(
    (one) => one.kind !== "witness" && one.name !== name && one.member?.ready === true,
  );
  if (copies.length === 0)
    return `${name} may hold the last good copy of the data. Repair another instance first.`;
  if (!instance.volumeDeleted && copies.every(({ volumeDeleted }) => volumeDeleted))
    return `${name} has the only volume that is not marked for deletion. Wait until StorageHealthy is True.`;
  const errant = member?.errant ?? "";
  if (errant !== "" && operation.spec.rebuild?.acceptLoss !== true)
    return `${name} has errant transactions (${errant}) that exist on no other instance. Save any data that you need, then set acceptLoss: true.`;
  return undefined;
}

function waits(situation: Situation, instance: ObservedInstance): string | undefined {
  const { members, busy, settling, operation } = situation;
  if (!members.leader) return "a primary";
  if (busy !== undefined) return busy;
  if (settling !== undefined) return settling;
  if (isBlocked(instance)) return instance.target?.blockedBy;
  if (isRolling(situation) && lacks(instance, situation) === undefined)
    return "the rolling restart to finish";
  if (!members.mayLose(instance)) return `enough healthy voters to keep quorum without ${instance.name}`;
  if (operation.spec.force) return undefined;
  const others = members.all.filter((one) => one.name !== instance.name && isAwaited(one));
  return others.map((one) => lacks(one, situation)).find((why) => why !== undefined);
}

/** Uses the observed pods, because the status does not yet reflect a change that has just been made. */
function isRolling({ cluster, members }: Situation): boolean {
  if (cluster.spec.update.strategy !== "rolling") return false;
  const { outdated } = restartsOf(members.all);
  return [...outdated.keys()].some((one) => !isBlocked(one));
}

function stageOf(situation: RebuildSituation, name: string): Stage {
  if (recorded(situation, copyStep(situation, name))?.phase === "Succeeded") return { at: "done" };
  const claim = beforeOf(situation, VOLUME(name));
  if (claim === undefined) return { at: "waiting" };
  const present = situation.claims.get(name);
  // If the claim is recorded but not deleted, the controller exited before deleting it, or the status was
  // forged.
  if (present?.uid === claim) return { at: present.going ? "emptying" : "waiting" };
  const progress = situation.filling?.[name]?.replace(/\.$/, "");
  const why = progress === undefined ? lacksAsNew(situation, name) : `the volume of ${name}: ${progress}`;
  return why === undefined ? { at: "done" } : { at: "cloning", why };
}

/** Returns what is still needed for the new member to replace the old one, or undefined once it has. */
function lacksAsNew(situation: RebuildSituation, name: string): string | undefined {
  const { leader, countsOn } = situation.members;
  const old = beforeOf(situation, MEMBER(name)) ?? "";
  const instance = situation.instances.find((one) => one.name === name);
  if (!instance?.member || instance.member.memberId === old) return `${name} to start`;
  if (!leader) return "a primary";
  const why = lacks(instance, situation);
  if (why !== undefined) return why;
  return countsOn(old) ? `${leader.name} to remove the old member ID of ${name} from the cluster` : undefined;
}

function stepsOf(situation: RebuildSituation): readonly StepNow[] {
  return targets(situation).flatMap((name): StepNow[] => {
    const stage = stageOf(situation, name);
    const empty = {
      waiting: "Pending",
      emptying: "Running",
      cloning: "Succeeded",
      done: "Succeeded",
    } as const;
    const clone = { waiting: "Pending", emptying: "Pending", cloning: "Running", done: "Succeeded" } as const;
    return [
      { name: emptyStep(name), phase: empty[stage.at] },
      {
        name: copyStep(situation, name),
        phase: clone[stage.at],
        ...(stage.at === "cloning" && { message: `Waiting for ${stage.why}.` }),
      },
    ];
  });
}

/** A pod on a lost node never terminates. Only the user can know that the node will not come back. */
function podWait({ name, pod }: ObservedInstance, uid: string | undefined): string | undefined {
  if (!pod?.terminating || pod.uid !== uid) return undefined;
  const node = pod.node === undefined ? "" : ` on ${pod.node}`;
  return `pod ${name}-0${node} to terminate (if its node is permanently lost, run: kubectl delete pod ${name}-0 --force)`;
}
