/** Tells a user who enables a proxy which of its ports splits reads from writes. */
import { resourceNames } from "../../api/kinds/names";
import { createAdvice, type ValidationProblem } from "../../api/kinds/problem";
import { getServiceMysqlPort } from "../../api/plan/services";
import { PROXY_PORTS } from "../../api/wire/proxy";
import type { ClusterAdmissionChange } from "./rule";

export function explainSplitPort({ next, previous }: ClusterAdmissionChange): ValidationProblem[] {
  const type = next.spec.proxy?.type;
  if (type === previous?.spec.proxy?.type || (type !== "router" && type !== "proxysql")) return [];
  const { split, read } = PROXY_PORTS;
  const write = getServiceMysqlPort(next.spec.services?.primary);
  const lines = [
    `only port ${split} splits reads from writes. Its address is in the split-* keys of Secret ${resourceNames.appSecret(next.metadata.name)}.`,
    ...(type === "router"
      ? [`ports ${write} (primary) and ${read} (replicas) are served by HAProxy and bypass MySQL Router.`]
      : []),
  ];
  return lines.map((line) => createAdvice(["spec", "proxy", "type"], line));
}
