/** Describes how adding, removing or replacing a proxy affects clients. */
import { listAllowedNamespaces } from "../../api/kinds/allowedNamespaces";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { MySQLUser } from "../../api/kinds/mysqluser";
import { resourceNames } from "../../api/kinds/names";
import { createAdvice, createPlanEntry, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { hasProxy } from "../../api/plan/services";
import type { SpecChange } from "../../api/plan/state";
import { listResourcesForCluster } from "../common/cluster";
import type { AdmissionReader } from "../common/reader";
import { needsClientAddresses } from "../mysqluser/account";
import { describePlacementChange, validateProxyPlacement } from "./proxyPlacement";
import type { ClusterAdmissionChange, ClusterAdmissionFacts } from "./rule";

export const validateProxy = (change: ClusterAdmissionChange): ValidationProblem[] => [
  ...rejectUnusedCheck(change),
  ...rejectUsersWithHosts(change),
  ...validateProxyPlacement(change),
];

export const describeProxyChange = (clusterName: string, specs: SpecChange): ValidationProblem[] => [
  ...describeTypeChange(clusterName, specs),
  ...describePlacementChange(clusterName, specs),
];

/** A new cluster has no accounts yet, and the controller creates none that its proxy would expose. */
export async function readUsersWithHosts(
  next: MySQLCluster,
  previous: MySQLCluster | undefined,
  reader: AdmissionReader,
): Promise<Pick<ClusterAdmissionFacts, "usersWithHosts">> {
  if (!previous || hasProxy(previous.spec) || !hasProxy(next.spec)) return {};
  const where = { namespaces: listAllowedNamespaces(next), reader };
  const { items } = await listResourcesForCluster<MySQLUser>("MySQLUser", next.metadata, where);
  const users = items.filter(needsClientAddresses);
  return { usersWithHosts: users.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`) };
}

function rejectUsersWithHosts({ next, facts }: ClusterAdmissionChange): ValidationProblem[] {
  const [first, ...others] = facts.usersWithHosts ?? [];
  if (first === undefined) return [];
  const users = `MySQLUser ${first}${others.length > 0 ? ` and ${others.length} more` : ""}`;
  return [
    rejectField(["spec", "proxy", "type"], `would hide the clients' addresses from spec.hosts of ${users}`, {
      got: next.spec.proxy?.type,
      remedy: "Remove those hosts, and set spec.networkPolicy.clients instead.",
    }),
  ];
}

function rejectUnusedCheck({ next }: ClusterAdmissionChange): ValidationProblem[] {
  const { type, check } = next.spec.proxy ?? {};
  if (type !== "proxysql" || check === undefined) return [];
  const remedy = "Remove it, because ProxySQL gets member health from the agents.";
  return [rejectField(["spec", "proxy", "check"], "is not used by ProxySQL", { got: check, remedy })];
}

function describeTypeChange(clusterName: string, { before, after }: SpecChange): ValidationProblem[] {
  const [hadProxy, willHaveProxy] = [hasProxy(before), hasProxy(after)];
  const path = ["spec", "proxy", "type"];
  const isProxySql = [before, after].map(({ proxy }) => proxy?.type === "proxysql");
  const accounts =
    isProxySql[1] && !isProxySql[0]
      ? [
          createAdvice(
            path,
            `ProxySQL accepts only MySQLUsers and the account in Secret ${resourceNames.appSecret(clusterName)}. Other accounts must use ${resourceNames.primaryService(clusterName)}.`,
          ),
        ]
      : [];
  if (hadProxy && willHaveProxy && before.proxy?.type !== after.proxy?.type)
    return [
      createPlanEntry(
        path,
        `proxy: the pods of ${resourceNames.proxy(clusterName)} are replaced one at a time`,
      ),
      ...accounts,
    ];
  if (hadProxy === willHaveProxy) return [];
  if (!willHaveProxy)
    return [
      createPlanEntry(
        path,
        `proxy: Service ${clusterName} routes to the primary immediately; the proxy pods are deleted two minutes later`,
      ),
    ];
  return [
    createPlanEntry(
      path,
      `proxy: Service ${clusterName} routes to ${resourceNames.proxy(clusterName)} as soon as a proxy pod is ready`,
    ),
    createAdvice(
      path,
      "MySQL sees the proxy's address, so accounts made with SQL for specific hosts cannot log in through it.",
    ),
    ...accounts,
  ];
}
