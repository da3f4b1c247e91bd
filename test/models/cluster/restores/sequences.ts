/** Runs a sequence, ends its faults and checks that everything finishes. */
import type { MySQLBackup } from "../../../../api/kinds/mysqlbackup";
import type { MySQLRestore } from "../../../../api/kinds/mysqlrestore";
import { Violation } from "../rules";
import { deleteObject } from "./faults";
import type { Sequence } from "./generator";
import { readMessage, type Task } from "./reports";
import { ROUTINE_WORK, STEPS } from "./steps";
import { awaitsConclusion, buildStoreSecret, World } from "./world";

export interface Outcome {
  readonly sequence: Sequence;
  readonly world: World;
  readonly violation?: Violation;
}

/** More than the restores and stops of any sequence need. */
const MAX_DECISIONS = 12;

async function runStep(world: World, step: string): Promise<void> {
  const run = STEPS[step];
  if (!run) throw new Error(`there is no step "${step}"`);
  world.transcript.push(step);
  await run(world);
}

/** Whether the administrator has deleted the backup that the restore needs, and the restore says so. */
function isHopeless({ server }: World, restore: MySQLRestore): boolean {
  const {
    metadata,
    spec: { backup },
  } = restore;
  const message = readMessage(restore);
  if (metadata.deletionTimestamp !== undefined) return false;
  return backup !== undefined && !server.findByName("MySQLBackup", backup) && message.includes(backup);
}

/** A failed deletion of a backup announces its next attempt, which can be later than any other timeout. */
const findDeletionRetryDelayMs = ({ server }: World): number | undefined =>
  server
    .all<MySQLBackup>("MySQLBackup")
    .filter(({ metadata }) => metadata.deletionTimestamp !== undefined)
    .map(({ status }) => Date.parse(status?.retryAt ?? "") - server.clockMs)
    .find((delayMs) => delayMs > 0);

/** Returns the next decision that only the administrator can take. Cancelling work to end a wait is not among them. */
function findDecision(world: World): (() => unknown) | undefined {
  const { cluster, openRestores, openTasks } = world;
  if (!cluster) return () => runStep(world, "re-create the cluster");
  if (cluster.spec.stopped === true)
    return openTasks.some(({ metadata }) => metadata.name.startsWith("start"))
      ? undefined
      : () => runStep(world, "start");
  // A cluster that was re-created with too few instances names the size that brings its voters back.
  if (/"instances":[23]/.test(cluster.status?.nextStep?.command ?? ""))
    return () => runStep(world, "scale to 3");
  const undecided = openRestores.find(awaitsConclusion);
  if (undecided && !readMessage(undecided).includes("spec.conclude"))
    throw new Violation("a message outlasts its wait", readMessage(undecided));
  if (undecided) return () => runStep(world, "accept");
  const hopeless = openRestores.find((restore) => isHopeless(world, restore));
  if (hopeless) return () => deleteObject(world, hopeless);
  const retryDelayMs = findDeletionRetryDelayMs(world);
  if (retryDelayMs !== undefined) return () => world.advance(retryDelayMs);
  return findAdvisedRepair(world);
}

function findAdvisedRepair(world: World): (() => unknown) | undefined {
  const messages = world.openTasks.map(readMessage).join("\n");
  const [, secret] = /secret "(.*?)" not found\. Create the missing Secret/.exec(messages) ?? [];
  if (secret !== undefined) return () => world.server.store(buildStoreSecret(secret));
  const [, instance] = /kubectl exec (\S+)-0 .* rm -r \S+former/.exec(messages) ?? [];
  const member = world.agents.findVolume(instance);
  return member && (() => (member.former = undefined));
}

async function finish(world: World): Promise<void> {
  await runStep(world, "end the faults");
  await world.settle();
  for (let count = 0; count < MAX_DECISIONS; count++) {
    const decide = findDecision(world);
    if (!decide) break;
    await decide();
    await world.settle();
  }
  const waits = world.openTasks.map((task) => `${task.metadata.name}: ${readMessage(task)}`);
  if (waits.length > 0) throw new Violation("work never finishes", waits.join(" "));
  if (!world.isAtRest())
    throw new Violation("the cluster does not recover", `phase ${world.cluster?.status?.phase}`);
  world.ledger.checkReports();
  const refused = world.server
    .all<Task>("MySQLRestore")
    .map(readMessage)
    .find((one) => one.includes("recovery window"));
  if (refused !== undefined)
    throw new Violation("the controller refuses a time that the plan approved", refused);
}

function checkBackups({ server }: World): void {
  const failed = server.all<Task>("MySQLBackup").find(({ status }) => status?.phase === "Failed");
  if (failed) throw new Violation("routine work broke a backup", readMessage(failed));
}

export async function runSequence(sequence: Sequence): Promise<Outcome> {
  const world = await World.start(sequence.instances);
  try {
    let isRoutine = true;
    for (const step of sequence.steps) {
      await runStep(world, step);
      isRoutine &&= step in ROUTINE_WORK || step.startsWith("wait");
      if (isRoutine) checkBackups(world);
    }
    await finish(world);
    if (isRoutine) checkBackups(world);
    return { sequence, world };
  } catch (cause) {
    if (cause instanceof Violation) return { sequence, world, violation: cause };
    throw new Error(world.describe(), { cause });
  }
}

/** Removes steps for as long as the sequence fails the same check. */
export async function shrink(failure: Outcome): Promise<Outcome> {
  let shortest = failure;
  for (let index = failure.sequence.steps.length - 1; index >= 0; index--) {
    const { instances, steps } = shortest.sequence;
    const outcome = await runSequence({ instances, steps: steps.filter((_, at) => at !== index) });
    if (outcome.violation?.check === failure.violation?.check) shortest = outcome;
  }
  return shortest;
}

export const describeFailure = ({ sequence, world, violation }: Outcome): string =>
  [violation?.message, JSON.stringify(sequence), world.describe()].join("\n");
