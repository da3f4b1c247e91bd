/**
 * Rotates passwords. The operation annotates each MySQLUser that has a generated password, and
 * capabilities/users changes the password. Repeating a request with the same timestamp has no further effect.
 */
import { clusterNamespaceOf } from "../../api/kinds/object";
import { accountName, MYSQLUSER_KIND, type MySQLUser } from "../../api/kinds/mysqluser";
import { ANNOTATION } from "../../api/kinds/labels";
import { API_VERSION } from "../../api/kinds/names";
import { refOf, type KubeObject } from "../../kube/objects";
import type { Kube } from "../../kube/port";
import { rfc3339 } from "../../kube/time";
import { formatCount } from "../../lib/formatCount";
import { admittedBy } from "../records/store";
import type { Context } from "../run/context";
import {
  beforeOf,
  cancelled,
  failed,
  succeeded,
  type Decision,
  type Procedure,
  type Situation,
} from "./decision";
import type { Operation } from "./record";

const STEP = "replace the passwords";
/** A key in `status.before`. */
const ASKED = "asked";

type RotatedUser = MySQLUser & KubeObject;

interface Facts {
  /** The users whose passwords are rotated. */
  readonly users: readonly RotatedUser[];
}

interface RenewPasswords {
  readonly do: "renewPasswords";
  readonly users: readonly RotatedUser[];
  readonly asked: string;
  readonly discard: "auto" | "manual";
}

export const rotatePasswords: Procedure<Facts, RenewPasswords> = {
  read: async (context, { operation }) => ({ users: await rotatedUsers(context, operation) }),
  begin(situation) {
    return { steps: [{ name: STEP, phase: "Pending" }], before: { [ASKED]: rfc3339(situation.now) } };
  },
  next: decide,
  isWhole: () => true,
  cancel: ({ operation }) => ({
    steps: operation.status?.steps ?? [],
    end: cancelled("Cancelled. Password changes that were already requested will still complete."),
  }),
  act: ({ kube }, _, effect) => askForEach(kube, effect),
};

function decide(situation: Situation & Facts): Decision<RenewPasswords> {
  const { accounts, discard = "auto" } = situation.operation.spec.rotate ?? {};
  const asked = beforeOf(situation, ASKED) ?? "";
  const { users } = situation;
  const unknown = (accounts ?? []).filter((name) => !users.some((user) => accountName(user) === name));
  const steps = [{ name: STEP, phase: "Running" }] as const;
  if (unknown.length > 0)
    return {
      steps,
      end: failed(
        `Cannot rotate ${unknown.join(", ")}: only accounts of a MySQLUser with a generated password can be rotated.`,
      ),
    };
  const unasked = users.filter(({ metadata }) => (metadata.annotations?.[ANNOTATION.rotate] ?? "") < asked);
  const waiting = users.filter(({ status }) => (status?.passwordChangedAt ?? "") < asked);
  const validity = discard === "manual" ? "until the next password change" : "during the grace period";
  if (waiting.length === 0)
    return {
      steps: [{ name: STEP, phase: "Succeeded" }],
      end: succeeded(
        `Rotated ${formatCount(users.length, "password")}. Previous passwords remain valid ${validity}.`,
      ),
    };
  const names = waiting.slice(0, 5).map(accountName).join(", ");
  const more = waiting.length > 5 ? ` and ${waiting.length - 5} more` : "";
  return {
    steps,
    waitsFor: `new passwords for ${names}${more}`,
    ...(unasked.length > 0 && { effect: { do: "renewPasswords", users: unasked, asked, discard } }),
  };
}

/** Only generated passwords are rotated. */
async function rotatedUsers(
  { kube, namespace, name, cluster }: Context,
  { spec }: Operation,
): Promise<readonly RotatedUser[]> {
  const isAdmitted = admittedBy(`${namespace}/${name}`, cluster);
  const all = await kube.list<RotatedUser>({ apiVersion: API_VERSION, kind: MYSQLUSER_KIND });
  return all.filter(
    (user) =>
      user.spec.cluster === name &&
      clusterNamespaceOf(user) === namespace &&
      isAdmitted(user.metadata.namespace) &&
      user.metadata.deletionTimestamp === undefined &&
      user.spec.password === undefined &&
      user.spec.ensure !== "absent" &&
      (spec.rotate?.accounts?.includes(accountName(user)) ?? true),
  );
}

async function askForEach(kube: Kube, { users, asked, discard }: RenewPasswords): Promise<undefined> {
  const annotations = {
    [ANNOTATION.rotate]: asked,
    [ANNOTATION.discard]: discard === "manual" ? discard : null,
  };
  for (const user of users) await kube.patch(refOf(user), { metadata: { annotations } });
}
