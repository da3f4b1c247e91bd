/**
 * Rotates the encryption master keys. The operation annotates the cluster with the time of the request, which
 * is sent to every agent. mysqld creates new keys at its next start, so a rolling restart completes the
 * rotation.
 */
import { ANNOTATION } from "../../api/kinds/labels";
import { refOf } from "../../kube/objects";
import { rfc3339 } from "../../kube/time";
import type { ObservedInstance } from "../cluster/instance";
import { beforeOf, succeeded, type Decision, type Procedure, type Situation } from "./decision";
import { restart } from "./restart";

/** A key in `status.before`. The other keys belong to the restart procedure. */
const ASKED = "asked";

interface RenewKeys {
  readonly do: "renewKeys";
  readonly asked: string;
}

export const rotateKeys: Procedure<object, RenewKeys> = {
  begin(situation) {
    const beginning = restart.begin(asRestart(situation));
    if ("waitsFor" in beginning) return beginning;
    return { ...beginning, before: { ...beginning.before, [ASKED]: rfc3339(situation.now) } };
  },
  next: decide,
  isWhole: () => true, // Members with old and new keys can run together.
  cancel: (situation) => restart.cancel(asRestart(situation)),
  async act({ kube, cluster }, _, { asked }) {
    await kube.patch(refOf(cluster), { metadata: { annotations: { [ANNOTATION.rotate]: asked } } });
    return undefined;
  },
};

function decide(situation: Situation): Decision<RenewKeys> {
  const asked = beforeOf(situation, ASKED) ?? "";
  const { steps = [] } = situation.operation.status ?? {};
  const { annotations } = situation.cluster.metadata;
  if ((annotations?.[ANNOTATION.rotate] ?? "") < asked)
    return {
      steps,
      effect: { do: "renewKeys", asked },
      waitsFor: "the agents to receive the rotation request",
    };
  const members = withData(situation);
  // A pod that restarts before its agent has received the request would keep its old keys.
  const deaf = members.filter(({ member }) => (member?.keyring?.asked ?? "") < asked);
  if (deaf.length > 0) return { steps, waitsFor: `${listed(deaf)} to receive the rotation request` };
  const decision = restart.next(asRestart(situation));
  if (decision.end === undefined) return decision;
  const late = members.filter(({ member }) => (member?.keyring?.rotation ?? "") < asked);
  if (late.length > 0) return { steps: decision.steps, waitsFor: `new master keys on ${listed(late)}` };
  return { ...decision, end: succeeded(`Rotated the master keys on ${listed(members)}.`) };
}

const listed = (members: readonly ObservedInstance[]): string => members.map(({ name }) => name).join(", ");

const withData = ({ members }: Situation): readonly ObservedInstance[] =>
  members.all.filter(({ kind }) => kind !== "witness");

/** Presents the operation as a restart of every member that holds data. */
function asRestart(situation: Situation): Situation {
  const { operation } = situation;
  const { [ASKED]: _, ...before } = operation.status?.before ?? {};
  const instances = withData(situation).map(({ name }) => name);
  return {
    ...situation,
    operation: {
      ...operation,
      spec: { ...operation.spec, restart: { instances } },
      ...(operation.status && { status: { ...operation.status, before } }),
    },
  };
}
