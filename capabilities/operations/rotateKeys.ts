/**
 * Rotates the encryption master keys. The operation annotates the cluster with the time of the request, which
 * is sent to every agent. mysqld creates new keys at its next start, so a rolling restart completes the
 * rotation.
 */
import { ANNOTATION } from "../../api/kinds/labels";
import { toObjectRef } from "../../lib/kube/objects";
import { formatRfc3339 } from "../../lib/kube/time";
import type { ObservedInstance } from "../core/cluster/instance";
import {
  getPreOperationValue,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import { restartProcedure } from "./restart";

/** A key in `status.before`. The other keys belong to the restart procedure. */
const REQUESTED_AT_KEY = "asked";

interface RenewKeys {
  readonly do: "renewKeys";
  readonly asked: string;
}

export const masterKeyRotationProcedure: OperationProcedure<object, RenewKeys> = {
  begin(situation) {
    const beginning = restartProcedure.begin(asRestart(situation));
    if ("waitsFor" in beginning) return beginning;
    return {
      ...beginning,
      before: { ...beginning.before, [REQUESTED_AT_KEY]: formatRfc3339(situation.now) },
    };
  },
  next: decide,
  canEndImmediately: () => true, // Members with old and new keys can run together.
  cancel: (situation) => restartProcedure.cancel(asRestart(situation)),
  async act({ kube, cluster }, _, { asked: requestedAt }) {
    await kube.patch(toObjectRef(cluster), {
      metadata: { annotations: { [ANNOTATION.rotate]: requestedAt } },
    });
    return undefined;
  },
};

function decide(situation: OperationSituation): OperationDecision<RenewKeys> {
  const requestedAt = getPreOperationValue(situation, REQUESTED_AT_KEY) ?? "";
  const { steps = [] } = situation.operation.status ?? {};
  const { annotations } = situation.cluster.metadata;
  if ((annotations?.[ANNOTATION.rotate] ?? "") < requestedAt)
    return {
      steps,
      effect: { do: "renewKeys", asked: requestedAt },
      waitsFor: "the agents to receive the rotation request",
    };
  const members = listDataInstances(situation);
  // A pod that restarts before its agent has received the request would keep its old keys.
  const unaware = members.filter(({ member }) => (member?.keyring?.asked ?? "") < requestedAt);
  if (unaware.length > 0) return { steps, waitsFor: `${joinNames(unaware)} to receive the rotation request` };
  const decision = restartProcedure.next(asRestart(situation));
  if (decision.end === undefined) return decision;
  const unrotated = members.filter(({ member }) => (member?.keyring?.rotation ?? "") < requestedAt);
  if (unrotated.length > 0)
    return { steps: decision.steps, waitsFor: `new master keys on ${joinNames(unrotated)}` };
  return { ...decision, end: buildSucceededOutcome(`Rotated the master keys on ${joinNames(members)}.`) };
}

const joinNames = (members: readonly ObservedInstance[]): string =>
  members.map(({ name }) => name).join(", ");

const listDataInstances = ({ members }: OperationSituation): readonly ObservedInstance[] =>
  members.all.filter(({ kind }) => kind !== "witness");

/** Presents the operation as a restart of every member that holds data. */
function asRestart(situation: OperationSituation): OperationSituation {
  const { operation } = situation;
  const { [REQUESTED_AT_KEY]: _, ...before } = operation.status?.before ?? {};
  const instances = listDataInstances(situation).map(({ name }) => name);
  return {
    ...situation,
    operation: {
      ...operation,
      spec: { ...operation.spec, restart: { instances } },
      ...(operation.status && { status: { ...operation.status, before } }),
    },
  };
}
