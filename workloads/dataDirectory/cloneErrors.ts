/** Adds a remedy to the errors of a Job's clone. */
import { appendDiskFullHint } from "../job/diskErrors";

/** The donor is contacted both by the recipient's mysqld and by the Job's own connections. */
const NETWORK_ERRORS = [
  /Can't connect to MySQL server|Unknown MySQL server host|Lost connection to MySQL server|communication packets/,
  /connect (ECONNREFUSED [^/]|EHOSTUNREACH|ENETUNREACH|ETIMEDOUT)|getaddrinfo |the donor became unavailable/,
  /^(read ECONNRESET|write EPIPE|Client network socket disconnected)/,
];

export function describeCloneFailure(instance: string, error: string): string {
  const cause = NETWORK_ERRORS.some((pattern) => pattern.test(error))
    ? `${error.replace(/\.$/, "")}. Check that the donor is running and that the Job's pod can reach it`
    : appendDiskFullHint(error);
  return `failed to clone ${instance}: ${cause}`;
}
