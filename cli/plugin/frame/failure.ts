/** Converts errors to a one-line message and an exit code. */
import { errorText } from "../../../api/kinds/errorText";
import { KubeError } from "../../../kube/port";

/** Scripts depend on these codes, which are listed in docs/kubectl.md. */
export const EXIT = {
  done: 0,
  /** The action failed, or the object that was checked is unhealthy. */
  failed: 1,
  /** The command line is wrong. */
  usage: 2,
  /** Kubernetes denied the request. */
  forbidden: 3,
  absent: 4,
  /** The API server is unreachable or temporarily unavailable. */
  away: 5,
  /** The wait timed out. Any action already started continues. */
  timedOut: 6,
  /** Interrupted with Ctrl-C: 128 + SIGINT, as in shells. */
  interrupted: 130,
} as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

/** An error whose message tells the user what is wrong and what to do. */
export class Failure extends Error {
  constructor(
    message: string,
    readonly exit: ExitCode = EXIT.failed,
  ) {
    super(message);
    this.name = "CliError";
  }
}

export const misused = (message: string): Failure => new Failure(message, EXIT.usage);

export function failureOf(error: unknown): Failure {
  if (error instanceof Failure) return error;
  if (error instanceof KubeError) return new Failure(sentenceOf(error), exitOf(error));
  return new Failure(errorText(error));
}

function exitOf({ status }: KubeError): ExitCode {
  if (status === 401 || status === 403) return EXIT.forbidden;
  if (status === 404) return EXIT.absent;
  return status === 0 || status === 429 || status >= 500 ? EXIT.away : EXIT.failed;
}

function sentenceOf({ status, what, reason }: KubeError): string {
  if (status === 401)
    return `cannot ${what}: the API server rejected your credentials (401 Unauthorized). Log in again as you would for kubectl.`;
  // The API server responds like this if the CRD is not installed.
  if (status === 404 && /^(the server could not find|404 page)/.test(reason))
    return `cannot ${what}: the API server does not have this resource type. Check that Porpoise is installed and up to date.`;
  return `cannot ${what}: ${reason}`;
}
