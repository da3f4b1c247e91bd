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
  const remedy = "Remove it: ProxySQL follows the agents alone.";
  return [refuse(["spec", "proxy", "check"], "means nothing to ProxySQL", { got: check, remedy })];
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
            `ProxySQL lets in MySQLUsers, the account in Secret ${names.appSecret(c)}, and nobody else: others connect to ${names.primaryService(c)}.`,
          ),
        ]
      : [];
  if (was && is && before.proxy?.type !== after.proxy?.type)
    return [plan(path, `proxy: others take the place of ${names.proxy(c)}'s pods, one by one`), ...accounts];
  if (was === is) return [];
  if (!is) return [plan(path, `proxy: ${c} leads to the primary at once; the proxies go two minutes later`)];
  return [
    plan(path, `proxy: ${c} leads to ${names.proxy(c)} as soon as one takes connections`),
    advise(path, "MySQL sees the proxies' addresses: accounts limited to other hosts are refused."),
    ...accounts,
  ];
}
