/** Describes the approvals and the access of accounts that end when namespaces are removed from a cluster's lists (docs/adr/0080). */
import { formatQualifiedName, evaluateApprovals } from "../../api/kinds/approvals";
import { listRemovedNamespaces, listsNamespace, NAMESPACE_WILDCARD } from "../../api/kinds/listedNamespaces";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { createPlanEntry, type ValidationProblem } from "../../api/kinds/problem";
import type { AdmissionReader } from "../common/reader";
import { formatPlanList } from "./planFormat";
import type { ClusterAdmissionChange, ClusterAdmissionFacts } from "./rule";

/** For more namespaces than this, one request lists the clusters of all namespaces. */
const MAX_LIST_REQUESTS = 8;
/** Further approvals are counted, so that restarts and data loss are never cut from the plan. */
const MAX_NAMED_APPROVALS = 8;

export async function readClustersLosingAccess(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  reader: AdmissionReader,
): Promise<Pick<ClusterAdmissionFacts, "losingAccess">> {
  const removed = previous ? listRemovedNamespaces(next, previous) : [];
  if (removed.length === 0) return {};
  const listsAll = removed.includes(NAMESPACE_WILDCARD) || removed.length > MAX_LIST_REQUESTS;
  const lists = await Promise.all(
    (listsAll ? [undefined] : removed).map((namespace) =>
      reader.list<MySQLCluster>("MySQLCluster", namespace),
    ),
  );
  const clusters = lists.flatMap((list) => list ?? []);
  return { losingAccess: { clusters, isComplete: !lists.includes(undefined) } };
}

export function describeEndingApprovals({
  next,
  previous,
  facts,
}: ClusterAdmissionChange): ValidationProblem[] {
  if (previous === undefined || facts.losingAccess === undefined) return [];
  const { clusters, isComplete } = facts.losingAccess;
  const ending = clusters
    .filter(
      ({ metadata: { namespace } }) =>
        listsNamespace(previous, namespace) && !listsNamespace(next, namespace),
    )
    .flatMap((cluster) =>
      (["replicate", "clone"] as const)
        .filter((action) => evaluateApprovals(cluster, action, previous).kind === "valid")
        .map((action) => `${formatQualifiedName(cluster)} (${action})`),
    );
  const unnamed = ending.length - MAX_NAMED_APPROVALS;
  const items = [
    ...ending.slice(0, MAX_NAMED_APPROVALS),
    ...(unnamed > 0 ? [`${unnamed} more`] : []),
    ...(isComplete ? [] : ["any in the removed namespaces that could not be read"]),
  ];
  if (items.length === 0) return [];
  return [
    ...formatPlanList({ label: "approvals that end", items, separator: ", ", suffix: "" }),
    "irreversible: listing a namespace again restores no approval; change the passwords that it received",
  ].map((line) => createPlanEntry(["spec", "allowedNamespaces"], line));
}

/** The controller applies the lists to existing MySQLUsers too (capabilities/accounts/users/restrictions.ts). */
export function describeRestrictedAccounts({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  if (previous === undefined) return [];
  const { trustedNamespaces: trusted = [] } = next.spec ?? {};
  const distrusted = (previous.spec?.trustedNamespaces ?? []).filter(
    (one) => !trusted.includes(one) && !trusted.includes(NAMESPACE_WILDCARD),
  );
  const removed = listRemovedNamespaces(next, previous);
  const describe = (field: string, label: string, entries: readonly string[], wildcard: string) => {
    const items = entries.flatMap((one) =>
      one === NAMESPACE_WILDCARD ? wildcard : one === next.metadata.namespace ? [] : one,
    );
    const named =
      items.length > MAX_NAMED_APPROVALS
        ? [...items.slice(0, MAX_NAMED_APPROVALS), `${items.length - MAX_NAMED_APPROVALS} more`]
        : items;
    const lines =
      items.length === 0 ? [] : formatPlanList({ label, items: named, separator: ", ", suffix: "" });
    return lines.map((line) => createPlanEntry(["spec", field], line));
  };
  return [
    ...describe(
      "allowedNamespaces",
      "lock the accounts of MySQLUsers in",
      removed,
      "all unlisted namespaces",
    ),
    ...describe(
      "trustedNamespaces",
      "revoke the roles and privileged grants of MySQLUsers in",
      distrusted.filter((one) => !removed.includes(one)),
      "all untrusted namespaces",
    ),
  ];
}
