/** Looks up completion candidates in the API server or the kubeconfig. */
import { parseArgs } from "node:util";
import { instanceNames, MYSQLCLUSTER_KIND } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { clustersOf } from "../frame/clusters";
import { COMMON, type CommonSwitches } from "../frame/switches";
import type { Call } from "../frame/verb";
import type { Asked } from "./words";

const PATIENCE = "3s";

/** Reads the global flags of a command line that is still being typed, ignoring errors. */
export function switchesIn(line: readonly string[]): CommonSwitches {
  const options = Object.fromEntries(
    Object.entries(COMMON).map(([name, one]) => [
      name,
      { type: one.type, multiple: "multiple" in one, ...("short" in one && { short: one.short }) },
    ]),
  );
  const { values } = parseArgs({ args: [...line], options, strict: false, allowPositionals: true });
  const texts = Object.entries(values).filter(([, value]) => value !== "" && value !== undefined);
  return {
    "as-group": [],
    "all-namespaces": false,
    help: false,
    ...(Object.fromEntries(texts) as Partial<CommonSwitches>),
    "request-timeout": PATIENCE,
    output: undefined,
    v: undefined,
  } as CommonSwitches;
}

const KINDS: Partial<Readonly<Record<Asked, string>>> = {
  CLUSTER: MYSQLCLUSTER_KIND,
  BACKUP: "MySQLBackup",
  OPERATION: "MySQLOperation",
  USER: "MySQLUser",
};

/** @throws if the API server does not respond */
export async function namesOf(call: Call, asked: Asked): Promise<string[]> {
  const connection = await call.connect();
  const { api, namespace } = connection;
  if (asked === "CONTEXT") return [...connection.contexts];
  if (asked === "INSTANCE") return (await clustersOf(call)).flatMap(instanceNames);
  if (asked === "NAMESPACE") {
    const all = await api.list({ apiVersion: "v1", kind: "Namespace" });
    return all.map(({ metadata }) => metadata.name);
  }
  const kind = KINDS[asked];
  if (kind === undefined) return [];
  const where = call.common["all-namespaces"] ? {} : { namespace };
  return (await api.list({ apiVersion: API_VERSION, kind, ...where })).map(({ metadata }) => metadata.name);
}
