/** Applies the spec's CPU and memory to running pods, where Kubernetes can resize them in place. */
import { ANNOTATION } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { planOf, stepOf } from "../../api/plan/plan";
import { isAway } from "../../kube/errors";
import { KubeError } from "../../kube/port";
import { rfc3339 } from "../../kube/time";
import type { ObservedInstance } from "../cluster/instance";
import { named } from "../cluster/planned";
import { isDone, type ResizeNote } from "../cluster/sizing";
import type { Context } from "../run/context";
import type { Observed } from "../run/observed";
import { statesOf } from "../run/restarts";
import { decideResize } from "./decide";

/** A failure reason is embedded in other messages, so it is kept short. */
const WHY_MAX = 300;

/** Runs before the rollout, which restarts the pods that cannot be resized in place. */
export async function reconcileResizes(context: Context): Promise<Partial<Observed>> {
  const { all } = context.members;
  const done = all.filter(({ sizing }) => sizing !== undefined && isDone(sizing));
  await Promise.all(done.map((instance) => note(context, instance, { done: true })));
  const due = dueOf(all);
  const resizes = await Promise.all(due.map((instance) => advance(context, instance)));
  return resizes.length === 0 ? {} : { resizes };
}

/** Uses the same plan that admission prints. */
function dueOf(all: readonly ObservedInstance[]): readonly ObservedInstance[] {
  const steps = planOf(statesOf(all));
  return named(stepOf(steps, "resize")?.members.map(({ name }) => name) ?? [], all);
}

type Found = Observed["resizes"][number];

async function advance(context: Context, instance: ObservedInstance): Promise<Found> {
  const { name } = instance;
  const step = decideResize(instance, context.now);
  switch (step.do) {
    case "nothing":
      return { name, waitsFor: `pod ${names.pod(name)} to start` };
    case "wait":
      return { name, waitsFor: step.waitsFor };
    case "begin":
      await note(context, instance);
      return { name, waitsFor: "the resize to start" };
    case "giveUp":
      await note(context, instance, { failed: step.why.slice(0, WHY_MAX) });
      return { name, waitsFor: `a restart: ${step.why}` };
    case "ask":
      return { name, waitsFor: await ask(context, instance) };
  }
}

/** Returns what the resize waits for next. Throws if the API server is unavailable or reports a conflict. */
async function ask(context: Context, instance: ObservedInstance): Promise<string> {
  const { name, sizing } = instance;
  const pod = { apiVersion: "v1", kind: "Pod", namespace: context.namespace, name: names.pod(name) };
  try {
    await context.kube.resize(pod, { name: "mysql", resources: sizing?.to ?? {} });
  } catch (error) {
    if (!(error instanceof KubeError) || isAway(error) || error.status === 409) throw error;
    const why = `Kubernetes rejected the in-place resize: ${error.reason}`;
    await note(context, instance, { failed: why.slice(0, WHY_MAX) });
    return `a restart: ${why}`;
  }
  // The node's timeout starts now.
  await note(context, instance);
  return "the node to resize the pod";
}

async function note(
  { kube, namespace, now }: Context,
  { name, pod, target, sizing }: ObservedInstance,
  outcome: Pick<ResizeNote, "done" | "failed"> = {},
): Promise<void> {
  const known: ResizeNote = {
    pod: pod?.uid ?? "",
    made: sizing?.made ?? {},
    revision: target?.revision ?? "",
    since: rfc3339(now),
    ...outcome,
  };
  const annotations = { [ANNOTATION.resize]: JSON.stringify(known) };
  const set = { apiVersion: "apps/v1", kind: "StatefulSet", namespace, name };
  await kube.patch(set, { metadata: { annotations } });
}
