import { parseArgs } from "node:util";
import { listInstanceNames, MYSQLCLUSTER_KIND } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { listClustersInScope } from "../framework/clusters";
import { GLOBAL_FLAGS, type GlobalFlagValues } from "../framework/flags";
import type { CommandInvocation } from "../framework/command";
import type { CompletionLookupKind } from "./candidates";

const LOOKUP_TIMEOUT = "3s";

/** Reads the global flags of a command line that is still being typed, ignoring errors. */
export function parsePartialGlobalFlags(line: readonly string[]): GlobalFlagValues {
  const options = Object.fromEntries(
    Object.entries(GLOBAL_FLAGS).map(([name, one]) => [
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
    ...(Object.fromEntries(texts) as Partial<GlobalFlagValues>),
    "request-timeout": LOOKUP_TIMEOUT,
    output: undefined,
    v: undefined,
  } as GlobalFlagValues;
}

const KINDS: Partial<Readonly<Record<CompletionLookupKind, string>>> = {
  CLUSTER: MYSQLCLUSTER_KIND,
  BACKUP: "MySQLBackup",
  OPERATION: "MySQLOperation",
  USER: "MySQLUser",
};

/** @throws if the API server does not respond */
export async function lookUpCompletionNames(
  call: CommandInvocation,
  lookup: CompletionLookupKind,
): Promise<string[]> {
  const connection = await call.connect();
  const { api, namespace } = connection;
  if (lookup === "CONTEXT") return [...connection.contexts];
  if (lookup === "INSTANCE") return (await listClustersInScope(call)).flatMap(listInstanceNames);
  if (lookup === "NAMESPACE") {
    const all = await api.list({ apiVersion: "v1", kind: "Namespace" });
    return all.map(({ metadata }) => metadata.name);
  }
  const kind = KINDS[lookup];
  if (kind === undefined) return [];
  const where = call.globalFlags["all-namespaces"] ? {} : { namespace };
  return (await api.list({ apiVersion: API_VERSION, kind, ...where })).map(({ metadata }) => metadata.name);
}
