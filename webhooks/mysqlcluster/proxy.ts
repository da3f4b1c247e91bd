/** Describes how adding, removing or replacing a proxy affects clients. */
import { resourceNames } from "../../api/kinds/names";
import { createAdvice, createPlanEntry, rejectField, type ValidationProblem } from "../../api/kinds/problem";
import { hasProxy } from "../../api/plan/services";
import type { SpecChange } from "../../api/plan/state";
import { describePlacementChange, validateProxyPlacement } from "./proxyPlacement";
import type { ClusterAdmissionChange } from "./rule";

export const validateProxy = (change: ClusterAdmissionChange): ValidationProblem[] => [
  ...rejectUnusedCheck(change),
  ...validateProxyPlacement(change),
];

export const describeProxyChange = (clusterName: string, specs: SpecChange): ValidationProblem[] => [
  ...describeTypeChange(clusterName, specs),
  ...describePlacementChange(clusterName, specs),
];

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
      "MySQL sees the proxy's address as the client host, so accounts limited to other hosts cannot log in.",
    ),
    ...accounts,
  ];
}
