/** Reports whether a resource of a replica cluster works now, and would be unchanged by a promotion. Pure. */
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import { getDatabaseName } from "../../../api/kinds/mysqldatabase";
import { getAccountName } from "../../../api/kinds/mysqluser";
import { shouldExistInMysql } from "./desiredAccounts";
import {
  buildApiFailureOutcome,
  buildPendingOutcome,
  buildSecretProblemOutcome,
  type AccountReconcileOutcome,
} from "./outcome";
import { findNotAtSource, findOutdatedGeneration } from "./outdatedSpec";
import type { ReplicatedResource } from "./replicatedAccounts";
import { isUserResource, type AccountResource } from "./resources";
import { findSecretProblem, type PreparedUserLogin, type UserSecretsResult } from "./secrets";
import { listNewRequests, readCompromiseRequest } from "./compromise";

export function buildReplicatedOutcome(
  object: AccountResource,
  replicated: ReplicatedResource,
  login: UserSecretsResult | undefined,
): AccountReconcileOutcome {
  const { source, isPromoted, counterpart, waitsFor } = replicated;
  const failure = login?.failure;
  const outcome =
    waitsFor === undefined
      ? compareWithSource(object, replicated, login)
      : buildPendingOutcome(object, "ClusterUnavailable", `Waiting for ${waitsFor}.`);
  // A Secret that could not be updated may still have an outdated password.
  const isTakenOver = isPromoted && !failure;
  return {
    ...(failure ? buildApiFailureOutcome(object, failure) : outcome),
    replication: {
      replicatedFrom: isTakenOver ? undefined : source,
      counterpart,
      outdatedGeneration: findOutdatedGeneration(object, replicated),
      notAtSource: isTakenOver ? undefined : findNotAtSource(object, replicated),
    },
  };
}

function compareWithSource(
  object: AccountResource,
  replicated: ReplicatedResource,
  login: UserSecretsResult | undefined,
): AccountReconcileOutcome {
  const { source, inspected, counterpart } = replicated;
  const subject = isUserResource(object)
    ? `Account ${getAccountName(object)}`
    : `Database ${getDatabaseName(object)}`;
  const ready = (message: string) => ({ phase: "Ready", reason: HEALTHY_REASON, message }) as const;
  const differs = (message: string) => buildPendingOutcome(object, "DiffersFromSource", message);
  if (!shouldExistInMysql(object))
    return inspected
      ? differs(`${subject} still exists in ${source}. Set spec.ensure: absent there too.`)
      : ready(`${subject} does not exist in MySQL.`);
  if (findOutdatedGeneration(object, replicated) !== undefined) {
    const remedy = inspected
      ? `Make the manifests equal. Applying this one has this effect: ${inspected.changes?.replace(/\.$/, "")}.`
      : "It does not exist there and may have been dropped, so delete this MySQLUser. If it is meant for this site alone, apply it again afterwards.";
    return differs(
      `${subject} has less access in ${source} than this spec allows, so a promotion would lock it. ${remedy}`,
    );
  }
  if (!inspected)
    return buildPendingOutcome(
      object,
      "NotReplicated",
      `${subject} has not arrived from ${source}, so a promotion would create it. Apply this manifest there too, or delete it here.`,
    );
  if (counterpart === undefined && object.spec.adopt !== true)
    return differs(
      `${subject} has another owner in ${source}. Declare it at both sites from one namespace or from namespaces that their clusters trust, or set spec.adopt: true.`,
    );
  const problem = findSecretProblem(login);
  if (problem) return buildSecretProblemOutcome(object, problem);
  const differences = listDifferences(object, replicated, login && "record" in login ? login : undefined);
  return differences.length > 0
    ? differs(differences.join(" "))
    : ready(`${subject} is replicated from ${source} and matches the spec.`);
}

function listDifferences(
  object: AccountResource,
  { source, inspected }: ReplicatedResource,
  login: PreparedUserLogin | undefined,
): string[] {
  const differences: string[] = [];
  if (inspected?.changes !== undefined)
    differences.push(
      `The spec differs from ${source}. Make the manifests equal, or a promotion has this effect: ${inspected.changes.replace(/\.$/, "")}.`,
    );
  if (!login || !isUserResource(object)) return differences;
  const supplied = object.spec.password?.secretName;
  if (login.matchesSource !== true)
    differences.push(
      `The password in Secret ${supplied ?? login.secret} is not the current one in ${source}, and a promotion would ${login.isOutdated ? "not apply it" : "replace that one"}.`,
      supplied === undefined
        ? "Let the source share its password (docs/disaster-recovery.md), or supply one in spec.password at both sites."
        : "Store the same password at both sites.",
    );
  if (listNewRequests(login.compromise, [readCompromiseRequest(object.metadata)]).length > 0)
    differences.push(
      `The password was reported as compromised and is unchanged. Report it in ${source} too.`,
    );
  if (object.spec.require === "x509" && login.subject !== inspected?.subject)
    differences.push(
      `The account requires another client certificate in ${source}. Use the same spec.clientCertificate at both sites.`,
    );
  return differences;
}
