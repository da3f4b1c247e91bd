/** Describes how adding, removing or replacing a proxy affects clients. */
import { names } from "../../api/kinds/names";
import { advise, plan, refuse, type Problem } from "../../api/kinds/problem";
import { hasProxy } from "../../api/plan/services";
import type { SpecChange } from "../../api/plan/state";
import type { Change } from "./rule";

/** Rejects settings that the proxy type does not use. */
export function validateProxy({ next }: Change): Problem[] {
  const { type, check } = next.spec.proxy ?? {};
  if (type !== "proxysql" || check === undefined) return [];
  const remedy = "Remove it, because ProxySQL gets member health from the agents.";
  return [refuse(["spec", "proxy", "check"], "is not used by ProxySQL", { got: check, remedy })];
}

export function proxyLines(c: string, { before, after }: SpecChange): Problem[] {
  const [was, is] = [hasProxy(before), hasProxy(after)];
  const path = ["spec", "proxy", "type"];
  const knows = [before, after].map(({ proxy }) => proxy?.type === "proxysql");
  const accounts =
    knows[1] && !knows[0]
      ? [
          advise(
            path,
            `ProxySQL accepts only MySQLUsers and the account in Secret ${names.appSecret(c)}. Other accounts must use ${names.primaryService(c)}.`,
          ),
        ]
      : [];
  if (was && is && before.proxy?.type !== after.proxy?.type)
    return [plan(path, `proxy: the pods of ${names.proxy(c)} are replaced one at a time`), ...accounts];
  if (was === is) return [];
  if (!is)
    return [
      plan(
        path,
        `proxy: Service ${c} routes to the primary immediately; the proxy pods are deleted two minutes later`,
      ),
    ];
  return [
    plan(path, `proxy: Service ${c} routes to ${names.proxy(c)} as soon as a proxy pod is ready`),
    advise(
      path,
      "MySQL sees the proxy's address as the client host, so accounts limited to other hosts cannot log in.",
    ),
    ...accounts,
  ];
}
