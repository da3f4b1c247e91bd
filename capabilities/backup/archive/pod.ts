/** Keeps the archive's pod running, with an account that may tell how it is, and reads what it says. */
import type { ArchiveSettings } from "../../../api/kinds/archiveSettings";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { names } from "../../../api/kinds/names";
import { isOthers } from "../../cluster/authorities";
import { podTrouble } from "../../cluster/podTrouble";
import { hindrance } from "../jobs/hindrance";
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
  /** When its Deployment was made; absent = there is none yet. */
  readonly made?: string;
  readonly foreign?: readonly ForeignObject[];
}

export const ownDeployment = ({ name }: Pick<Context, "name">) => ({
  ...{ apiVersion: "apps/v1", kind: "Deployment" },
  name: names.archive(name),
});

export async function keepRunning(context: Context, asked: ArchiveSettings): Promise<Running> {
  const { cluster, clusterId, applier, settings } = context;
  const stored = await readOwn<Deployment>(context, ownDeployment(context));
  const place = await placeOf(context, asked, stored);
  if ("waitsFor" in place) return { ...madeAt(stored), trouble: `It waits for ${place.waitsFor}.` };
  const [pods, jobs] = await podsOf(context);
  const needy = whoNeedsIt(jobs, {
    claim: claimLabel(place)[LABEL.claim],
    node: pods.flatMap(({ spec }) => spec?.nodeName ?? [])[0],
    now: context.now,
  });
  // Its pod is refused while its account, which goes with the Deployment, is not there.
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
  // Its credentials may have changed where they come from.
  const isNew = configIn(stored?.spec?.template) !== config || said.state?.problem !== undefined;
  const unlent = isNew ? await lend(context, input, made) : {};
  return { ...madeAt(made), ...said, ...unlent, ...(others.length > 0 && { foreign: others }) };
}

/** MySQL's port has a certificate by which nobody of ours may trust it. */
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
    return { trouble: `It waits for ${error.message}.` };
  }
}

/** What its program says, and what Kubernetes says of it. */
async function saidBy(
  { kube }: Context,
  made: Deployment,
  { pod, needy }: Readonly<Record<"pod" | "needy", Pod | undefined>>,
): Promise<Pick<Running, "state" | "trouble" | "isWithoutPod" | "asideFor">> {
  if (needy) return { asideFor: ownerText(needy) };
  const state = pod && stateIn(pod);
  // Volumes and Secrets that are missing are told there alone.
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

/** @returns the archive's own, and all others of the cluster */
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

/** What its program was told: a pod of before says nothing of what is asked now. */
const configIn = (template: { readonly metadata?: Pick<Pod["metadata"], "annotations"> } | undefined) =>
  template?.metadata?.annotations?.[ANNOTATION.job];

/** Why it does not run, by Kubernetes' own words. */
function troubleOf(made: Deployment, pod: Pod | undefined, told: readonly ToldEvent[]): string | undefined {
  const refused = made.status?.conditions?.find(
    ({ type, status: is }) => type === "ReplicaFailure" && is === "True",
  );
  if (!pod) return refused?.message === undefined ? undefined : `Kubernetes makes no pod: ${refused.message}`;
  const { name } = pod.metadata;
  const waits = pod.status?.phase === "Pending" ? hindrance(made, pod, told) : undefined;
  const why = waits?.replace(`its pod ${name}: `, "") ?? podTrouble(pod)?.message;
  return why === undefined ? undefined : `Its pod ${name} does not run: ${why}`;
}
