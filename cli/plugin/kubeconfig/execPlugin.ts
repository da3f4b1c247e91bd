/** Runs a kubeconfig's credential plugin, such as kubelogin, on the user's terminal. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { isatty } from "node:tty";
import { getErrorMessage } from "../../../utils/errorMessage";
import { CliError } from "../framework/errors";
import type { KubeconfigClusterEntry, KubeconfigExecEntry } from "./file";
import type { EnvironmentVariables } from "./resolve";

/** The status of an ExecCredential. */
interface Credential {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
  readonly expirationTimestamp?: string;
}

/** Leaves time for a login in a browser. */
const LOGIN_LIMIT_MS = 10 * 60_000;

export class ExecCredentialPlugin {
  private cached: Credential | undefined;
  private running: Promise<Credential> | undefined;

  constructor(
    private readonly exec: KubeconfigExecEntry,
    private readonly cluster: KubeconfigClusterEntry,
    private readonly environment: EnvironmentVariables,
  ) {}

  /** Concurrent requests share one login. A credential is reused until it expires or is rejected. */
  async getCredential(): Promise<Credential> {
    const isExpired = Date.parse(this.cached?.expirationTimestamp ?? "") <= Date.now();
    if (this.cached && !isExpired) return this.cached;
    this.running ??= this.run()
      .then((credential) => (this.cached = credential))
      .finally(() => (this.running = undefined));
    return this.running;
  }

  invalidate(): void {
    this.cached = undefined;
  }

  private async run(): Promise<Credential> {
    const { command, args = [], env = [], installHint = "", interactiveMode, provideClusterInfo } = this.exec;
    const { apiVersion = "client.authentication.k8s.io/v1beta1" } = this.exec;
    if (command === undefined)
      throw new CliError("the kubeconfig's user has an exec section without a command");
    const failure = (problem: string): CliError =>
      new CliError(`the credential plugin ${command} ${problem}`);
    const interactive = interactiveMode !== "Never" && isatty(0);
    if (interactiveMode === "Always" && !interactive)
      throw failure("has interactiveMode Always, but standard input is not a terminal");
    const spec = { interactive, ...(provideClusterInfo && { cluster: describeCluster(this.cluster) }) };
    const child = spawn(command, args, {
      env: {
        ...this.environment,
        ...Object.fromEntries(env.map(({ name, value }) => [name, value])),
        KUBERNETES_EXEC_INFO: JSON.stringify({ kind: "ExecCredential", apiVersion, spec }),
      },
      // Piped input is not the plugin's: it may be the SQL of `sql shop < changes.sql`.
      stdio: [interactive ? "inherit" : "ignore", "pipe", "inherit"],
    });
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => (output += text));
    const signal = AbortSignal.timeout(LOGIN_LIMIT_MS);
    await once(child, "close", { signal }).catch((error: unknown) => {
      if (signal.aborted) {
        child.kill("SIGKILL");
        child.stdout.destroy();
        throw failure(`did not finish within ${LOGIN_LIMIT_MS / 60_000} minutes`);
      }
      throw failure(`could not be started: ${getErrorMessage(error)}. ${installHint}`.trim());
    });
    if (child.exitCode !== 0)
      throw failure(`failed with ${child.signalCode ?? `exit code ${child.exitCode}`}`);
    const credential = parseCredential(output);
    if (!credential)
      throw failure("printed no ExecCredential with a token, or with a certificate and its key");
    return credential;
  }
}

function describeCluster({
  "certificate-authority": caFile,
  extensions,
  ...cluster
}: KubeconfigClusterEntry): object {
  return {
    ...cluster,
    ...(caFile && { "certificate-authority-data": readFileSync(caFile, "base64") }),
    config: extensions?.find(({ name }) => name === "client.authentication.k8s.io/exec")?.extension ?? null,
  };
}

/** The parser's error is dropped, because it would quote the plugin's output. */
function parseCredential(output: string): Credential | undefined {
  try {
    const { status } = JSON.parse(output) as { readonly status: Credential };
    return status.token || (status.clientCertificateData && status.clientKeyData) ? status : undefined;
  } catch {
    return undefined;
  }
}
