/** Connects to the API server that kubectl would use, with the same credentials. */
import { HttpKubeClient, type KubeClientOptions } from "../../../lib/kube/client";
import { applyProxyEnvironment } from "../../../lib/kube/connection";
import { KubeconfigCredentials } from "../kubeconfig/credentials";
import { resolveKubeconfig, type EnvironmentVariables } from "../kubeconfig/resolve";
import { parseDurationFlagMs } from "./commandLine";
import { createUsageError } from "./errors";
import type { CliProgram } from "./program";
import type { GlobalFlagValues } from "./flags";
import type { KubeconfigConnection } from "./command";

/** `onWarning` receives admission warnings and the output of -v. */
type Caller = Pick<CliProgram, "fieldManager"> & { readonly onWarning: (text: string) => void };

/** The level from which kubectl logs requests, too. Headers and bodies are never logged here. */
const REQUEST_LEVEL = 6;
const SLOW_NOTICE_MS = 10_000;
const UNAUTHORIZED = 401;

/** @throws CliError if the kubeconfig or the flags are invalid */
export function connectWithKubeconfig(
  globalFlags: GlobalFlagValues,
  environment: EnvironmentVariables,
  { fieldManager, onWarning }: Caller,
): KubeconfigConnection {
  const { v: verbosity = "0", "request-timeout": timeout } = globalFlags;
  if (!/^\d+$/.test(verbosity)) throw createUsageError(`-v must be a number, such as 6; got ${verbosity}`);
  const log = (level: number, text: string): void => {
    if (Number(verbosity) >= level) onWarning(text);
  };
  const target = resolveKubeconfig(globalFlags, environment);
  const { namespace, contexts, files } = target;
  const context = target.context || "(none)";
  const { origin } = new URL(target.cluster.server);
  for (const file of files) log(1, `Loaded kubeconfig ${file}`);
  log(1, `Using context ${context}, server ${origin}, namespace ${namespace}`);
  const credentials = new KubeconfigCredentials(target, environment);
  applyProxyEnvironment(credentials, environment);
  const notice = `Waiting for ${credentials.plugin ? "the credential plugin and " : ""}the API server at ${origin}`;
  let firstResponseTimer: NodeJS.Timeout | undefined;
  const options: KubeClientOptions = {
    onWarning,
    ...(timeout !== undefined && { timeoutMs: parseDurationFlagMs("request-timeout", timeout) }),
    onRequest: (request) => {
      log(REQUEST_LEVEL, request);
      firstResponseTimer ??= setTimeout(() => onWarning(notice), SLOW_NOTICE_MS).unref();
    },
    onResponse: (request, status, elapsedMs) => {
      clearTimeout(firstResponseTimer);
      log(REQUEST_LEVEL, `${request}: ${status} in ${elapsedMs} ms`);
      if (status === UNAUTHORIZED) credentials.plugin?.invalidate();
    },
  };
  return { api: new HttpKubeClient(credentials, fieldManager, options), namespace, context, contexts };
}
