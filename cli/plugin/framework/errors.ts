/** Converts errors to a one-line message and an exit code. */
import { getErrorMessage } from "../../../utils/errorMessage";
import { KubeError } from "../../../lib/kube/port";

/** Scripts depend on these codes, which are listed in docs/kubectl.md. */
export const CLI_EXIT_CODES = {
  done: 0,
  /** The action failed, or the object that was checked is unhealthy. */
  failed: 1,
  usage: 2,
  forbidden: 3,
  absent: 4,
  unavailable: 5,
  /** The wait timed out. Any action already started continues. */
  timedOut: 6,
  /** Interrupted with Ctrl-C: 128 + SIGINT, as in shells. */
  interrupted: 130,
} as const;

export type CliExitCode = (typeof CLI_EXIT_CODES)[keyof typeof CLI_EXIT_CODES];

/** An error whose message tells the user what is wrong and what to do. */
export class CliError extends Error {
  constructor(
    message: string,
    readonly exitCode: CliExitCode = CLI_EXIT_CODES.failed,
  ) {
    super(message);
    this.name = "CliError";
  }
}

export const createUsageError = (message: string): CliError => new CliError(message, CLI_EXIT_CODES.usage);

export function toCliError(error: unknown): CliError {
  if (error instanceof CliError) return error;
  if (error instanceof KubeError) return new CliError(formatKubeError(error), getExitCode(error));
  return new CliError(getErrorMessage(error));
}

function getExitCode({ status }: KubeError): CliExitCode {
  if (status === 401 || status === 403) return CLI_EXIT_CODES.forbidden;
  if (status === 404) return CLI_EXIT_CODES.absent;
  return status === 0 || status === 429 || status >= 500 ? CLI_EXIT_CODES.unavailable : CLI_EXIT_CODES.failed;
}

function formatKubeError({ status, action, reason }: KubeError): string {
  if (status === 401)
    return `cannot ${action}: the API server rejected your credentials (401 Unauthorized). Log in again as you would for kubectl.`;
  // The API server responds like this if the CRD is not installed.
  if (status === 404 && /^(the server could not find|404 page)/.test(reason))
    return `cannot ${action}: the API server does not have this resource type. Check that Porpoise is installed and up to date.`;
  return `cannot ${action}: ${reason}`;
}
