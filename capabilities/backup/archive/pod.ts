/** Keeps the archiver pod running, allows it to report its state, and reads that state. */
import type { ArchiveSettings } from "../../../api/kinds/archiveSettings";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { names } from "../../../api/kinds/names";
import { isOthers } from "../../cluster/authorities";
import { podTrouble } from "../../cluster/podTrouble";
import { describePodBlocker } from "../jobs/hindrance";
import { lendSecrets, NotLent } from "../jobs/launch";
import { claimLabel } from "../jobs/sameNode";
import { readEvents, type ToldEvent } from "../../../kube/events";
import type { ForeignObject } from "../../../kube/foreign";
import type { Pod } from "../../../kube/objects";
import type { Context } from "../../run/context";
import { readOwn } from "../../run/ownObject";
import {
  companionsOf,
  COMPONENT,
  deploymentOf,
  programOf,
  type ArchiveInput,
  type Deployment,
} from "./deployment";
import type { FoundArchive } from "../../run/observedBackups";
import { placeOf } from "./place";
import { stateIn } from "./state";
import { ownerText, whoNeedsIt } from "./yieldNode";

interface Running extends Pick<FoundArchive, "state" | "trouble" | "asideFor" | "isWithoutPod"> {
  /** The Deployment's creation time. Absent if it does not exist yet. */
  readonly made?: string;
  readonly foreign?: readonly ForeignObject[];
}

export const ownDeployment = ({ name }: Pick<Context, "name">) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  name: names.archive(name),
});

export async function keepRunning(context: Context, asked: ArchiveSettings): Promise<Running> {
  const { cluster, clusterId, applier, settings } = context;
  const stored = await readOwn<Deployment>(context, ownDeployment(context));
  const place = await placeOf(context, asked, stored);
  if ("waitsFor" in place)
    return { ...madeAt(stored), trouble: `The archiver is waiting for ${place.waitsFor}.` };
  const [pods, jobs] = await podsOf(context);
  const needy = whoNeedsIt(jobs, {
    claim: claimLabel(place)[LABEL.claim],
    node: pods.flatMap(({ spec }) => spec?.nodeName ?? [])[0],
    now: context.now,
  });
  // A new Deployment starts without replicas: its pod would be rejected until the ServiceAccount that it owns
  // exists.
  const isAside = !stored || needy !== undefined;
  const isCertified = showsOthers(context);
  const input = { cluster, clusterId, asked, place, isAside, isCertified };
  const wanted = deploymentOf(input, settings);
  const foreign = await applier.all([wanted]);
  const made = stored ?? (await readOwn<Deployment>(context, ownDeployment(context)));
  if (foreign.length > 0 || !made) return { foreign };
  const names = pods.map(({ metadata }) => metadata.name);
  const others = await applier.all(companionsOf(input, made, names));
  const config = configIn(wanted.spec?.template);
  const pod = pods.find((one) => configIn(one) === config);
  const said = await saidBy(context, made, { pod, needy });
  // The original credentials may have changed since they were copied.
  const isNew = configIn(stored?.spec?.template) !== config || said.state?.problem !== undefined;
  const unlent = isNew ? await lend(context, input, made) : {};
  return { ...madeAt(made), ...said, ...unlent, ...(others.length > 0 && { foreign: others }) };
}

/**
 * Returns whether the client port presents an externally issued certificate, which Porpoise's own pods must
 * not trust.
 */
const showsOthers = ({ secrets, name }: Context): boolean => isOthers(secrets.get(names.tlsSecret(name)));

async function lend(
  { kube, namespace }: Context,
  input: ArchiveInput,
  made: Deployment,
): Promise<Pick<Running, "trouble">> {
  try {
    await lendSecrets(kube, { ...programOf(input), namespace }, made);
    return {};
  } catch (error) {
    if (!(error instanceof NotLent)) throw error;
    return { trouble: `The archiver is waiting for ${error.message}.` };
  }
}

/** Combines the archiver's own report with what Kubernetes reports about its pod. */
async function saidBy(
  { kube }: Context,
  made: Deployment,
  { pod, needy }: Readonly<Record<"pod" | "needy", Pod | undefined>>,
): Promise<Pick<Running, "state" | "trouble" | "isWithoutPod" | "asideFor">> {
  if (needy) return { asideFor: ownerText(needy) };
  const state = pod && stateIn(pod);
  // Missing volumes and Secrets are reported only in events.
  const told = pod?.status?.phase === "Pending" ? await toldOf(kube, pod) : [];
  const trouble = troubleOf(made, pod, told);
  if (!pod && trouble === undefined) return { isWithoutPod: true };
  return { ...(state && { state }), ...(trouble !== undefined && { trouble }) };
}

const toldOf = (kube: Context["kube"], { metadata: { namespace, uid = "" } }: Pod) =>
  readEvents(kube, namespace, { "involvedObject.uid": uid });

const madeAt = (stored: Deployment | undefined): Pick<Running, "made"> => {
  const made = stored?.metadata.creationTimestamp;
  return made === undefined ? {} : { made };
};

/** Returns the archiver's pods and the cluster's other pods. */
async function podsOf({
  kube,
  name,
  namespace,
}: Context): Promise<[own: readonly Pod[], others: readonly Pod[]]> {
  const labels = { [LABEL.cluster]: name };
  const all = await kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels });
  const present = all.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const isOwn = ({ metadata }: Pod): boolean => metadata.labels?.[LABEL.component] === COMPONENT;
  return [present.filter(isOwn), present.filter((pod) => !isOwn(pod))];
}

/** Returns a pod's archiver configuration. Reports from a pod with an outdated configuration are ignored. */
const configIn = (template: { readonly metadata?: Pick<Pod["metadata"], "annotations"> } | undefined) =>
  template?.metadata?.annotations?.[ANNOTATION.job];

/** Explains why the archiver is not running, quoting Kubernetes. */
function troubleOf(made: Deployment, pod: Pod | undefined, told: readonly ToldEvent[]): string | undefined {
  const refused = made.status?.conditions?.find(
    ({ type, status: is }) => type === "ReplicaFailure" && is === "True",
  );
  if (!pod)
    return refused?.message === undefined
      ? undefined
      : `Kubernetes cannot create the archiver pod: ${refused.message}`;
  const { name } = pod.metadata;
  const blocker = pod.status?.phase === "Pending" ? describePodBlocker(made, pod, told) : undefined;
  const why = blocker ?? podTrouble(pod)?.message;
  return why === undefined ? undefined : `Archiver pod ${name} is not running: ${why}`;
}
