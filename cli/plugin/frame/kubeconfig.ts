/** Connects to the API server that kubectl would use, with the same credentials. */
import { HttpKube, type Manners } from "../../../kube/client";
import { useProxy } from "../../../kube/connection";
import { Credentials } from "../kubeconfig/credentials";
import { resolveTarget, type Environment } from "../kubeconfig/resolve";
import { readTime } from "./commandLine";
import { misused } from "./failure";
import type { Program } from "./program";
import type { CommonSwitches } from "./switches";
import type { Connection } from "./verb";

/** `warned` receives admission warnings and the output of -v. */
type Caller = Pick<Program, "fieldManager"> & { readonly warned: (text: string) => void };

/** The level from which kubectl logs requests, too. Headers and bodies are never logged here. */
const REQUEST_LEVEL = 6;
const UNAUTHORIZED = 401;

/** @throws CliError if the kubeconfig or the flags are invalid */
export function connectionOf(
  common: CommonSwitches,
  environment: Environment,
  { fieldManager, warned }: Caller,
): Connection {
  const { v: verbosity = "0", "request-timeout": timeout } = common;
  if (!/^\d+$/.test(verbosity)) throw misused(`-v must be a number, such as 6; got ${verbosity}`);
  const log = (level: number, text: string): void => {
    if (Number(verbosity) >= level) warned(text);
  };
  const target = resolveTarget(common, environment);
  const { namespace, contexts, files } = target;
  const context = target.context || "(none)";
  const { origin } = new URL(target.cluster.server);
  for (const file of files) log(1, `Loaded kubeconfig ${file}`);
  log(1, `Using context ${context}, server ${origin}, namespace ${namespace}`);
  const credentials = new Credentials(target, environment);
  useProxy(credentials, environment);
  const manners: Manners = {
    warned,
    ...(timeout !== undefined && { timeoutMs: readTime("request-timeout", timeout) }),
    onRequest: (request) => log(REQUEST_LEVEL, request),
    onResponse: (request, status, elapsedMs) => {
      log(REQUEST_LEVEL, `${request}: ${status} in ${elapsedMs} ms`);
      if (status === UNAUTHORIZED) credentials.plugin?.invalidate();
    },
  };
  return { api: new HttpKube(credentials, fieldManager, manners), namespace, context, contexts };
}
