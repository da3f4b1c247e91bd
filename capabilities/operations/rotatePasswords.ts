/**
 * Rotates passwords. The operation annotates each MySQLUser that has a generated password, and
 * capabilities/accounts/users changes the password. Repeating a request with the same timestamp has no further effect.
 */
import { getClusterNamespace } from "../../api/kinds/object";
import { parseDurationMs } from "../../api/kinds/duration";
import {
  DEFAULT_PASSWORD_OVERLAP,
  getAccountName,
  MYSQLUSER_KIND,
  type MySQLUser,
} from "../../api/kinds/mysqluser";
import { ANNOTATION } from "../../api/kinds/labels";
import { API_VERSION } from "../../api/kinds/names";
import { toObjectRef, type KubeObject } from "../../lib/kube/objects";
import type { KubeClient } from "../../lib/kube/port";
import { formatRfc3339 } from "../../lib/kube/time";
import { formatCount } from "../../utils/formatCount";
import { createAllowedNamespaceCheck } from "../core/records/store";
import type { ReconcileContext } from "../core/reconciler/context";
import {
  REQUESTED_AT_KEY,
  getPreOperationValue,
  buildCancelledOutcome,
  buildFailedOutcome,
  buildSucceededOutcome,
  type OperationDecision,
  type OperationProcedure,
  type OperationSituation,
} from "./decision";
import type { DefaultedOperation } from "./status";

const STEP = "replace the passwords";

type RotatedUser = MySQLUser & KubeObject;

interface Facts {
  readonly users: readonly RotatedUser[];
}

interface RenewPasswords {
  readonly action: "renewPasswords";
  readonly users: readonly RotatedUser[];
  readonly requestedAt: string;
  readonly discard: "auto" | "manual";
}

export const passwordRotationProcedure: OperationProcedure<Facts, RenewPasswords> = {
  readFacts: async (context, { operation }) => ({ users: await listUsersToRotate(context, operation) }),
  begin(situation) {
    return {
      steps: [{ name: STEP, phase: "Pending" }],
      before: { [REQUESTED_AT_KEY]: formatRfc3339(situation.now) },
    };
  },
  decideNext: decide,
  canEndImmediately: () => true,
  cancel: ({ operation }) => ({
    steps: operation.status?.steps ?? [],
    finalOutcome: buildCancelledOutcome(
      "Cancelled. Password changes that were already requested will still complete.",
    ),
  }),
  applyEffect: ({ kube }, _, effect) => requestNewPasswords(kube, effect),
};

function decide(situation: OperationSituation & Facts): OperationDecision<RenewPasswords> {
  const { accounts, discard = "auto" } = situation.operation.spec.rotate ?? {};
  const requestedAt = getPreOperationValue(situation, REQUESTED_AT_KEY) ?? "";
  const { users } = situation;
  const unknown = (accounts ?? []).filter((name) => !users.some((user) => getAccountName(user) === name));
  const steps = [{ name: STEP, phase: "Running" }] as const;
  if (unknown.length > 0)
    return {
      steps,
      finalOutcome: buildFailedOutcome(
        `Cannot rotate ${unknown.join(", ")}: only accounts of a MySQLUser with a generated password can be rotated.`,
      ),
    };
  if (users.length === 0)
    return {
      steps,
      finalOutcome: buildFailedOutcome(
        "No password was rotated, because the cluster has no MySQLUser with a generated password. To change any other password, edit its Secret.",
      ),
    };
  const unannotated = users.filter(
    ({ metadata }) => (metadata.annotations?.[ANNOTATION.rotate] ?? "") < requestedAt,
  );
  const waiting = users.filter(({ status }) => (status?.passwordChangedAt ?? "") < requestedAt);
  if (waiting.length === 0)
    return {
      steps: [{ name: STEP, phase: "Succeeded" }],
      finalOutcome: buildSucceededOutcome(
        `Rotated ${formatCount(users.length, "password")}. Previous passwords remain valid ${discard === "manual" ? "until the next password change" : describeOverlap(situation)}.`,
      ),
    };
  const names = waiting.slice(0, 5).map(getAccountName).join(", ");
  const more = waiting.length > 5 ? ` and ${waiting.length - 5} more` : "";
  return {
    steps,
    waitsFor: `new passwords for ${names}${more}`,
    ...(unannotated.length > 0 && {
      effect: { action: "renewPasswords", users: unannotated, requestedAt, discard },
    }),
  };
}

/** Gives the time at which the first overlap ends. */
function describeOverlap({ cluster, users }: OperationSituation & Facts): string {
  const overlap = cluster.spec.passwords?.overlap ?? DEFAULT_PASSWORD_OVERLAP;
  const changedAtMs = Math.min(...users.map(({ status }) => Date.parse(status?.passwordChangedAt ?? "")));
  return `for the overlap of ${overlap}, until ${formatRfc3339(new Date(changedAtMs + parseDurationMs(overlap)))}`;
}

/** Only generated passwords are rotated. */
async function listUsersToRotate(
  { kube, namespace, name, cluster }: ReconcileContext,
  { spec }: DefaultedOperation,
): Promise<readonly RotatedUser[]> {
  const isNamespaceAllowed = createAllowedNamespaceCheck(`${namespace}/${name}`, cluster);
  const all = await kube.list<RotatedUser>({ apiVersion: API_VERSION, kind: MYSQLUSER_KIND });
  return all.filter(
    (user) =>
      user.spec.cluster === name &&
      getClusterNamespace(user) === namespace &&
      isNamespaceAllowed(user.metadata.namespace) &&
      user.metadata.deletionTimestamp === undefined &&
      user.spec.password === undefined &&
      user.spec.ensure !== "absent" &&
      (spec.rotate?.accounts?.includes(getAccountName(user)) ?? true),
  );
}

async function requestNewPasswords(
  kube: KubeClient,
  { users, requestedAt, discard }: RenewPasswords,
): Promise<undefined> {
  const annotations = {
    [ANNOTATION.rotate]: requestedAt,
    [ANNOTATION.discard]: discard === "manual" ? discard : null,
  };
  for (const user of users) await kube.patch(toObjectRef(user), { metadata: { annotations } });
}
