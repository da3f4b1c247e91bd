/**
 * The cluster that application tests run against, on loopback or in the sandbox, and its injectable faults.
 */

export interface ApplicationAccount {
  readonly username: string;
  readonly password: string;
  readonly database: string;
}

/** The contents of the account's Secret, and the IP address that its `host` resolves to. */
export interface ApplicationLogin extends ApplicationAccount {
  readonly host: string;
  readonly ip: string;
  readonly port: number;
  /** The CA certificate in PEM format. */
  readonly ca: string;
}

/** Reverts a fault, unless the cluster recovers from it automatically. */
export type RevertApplicationFault = () => Promise<void>;

export const APPLICATION_FAULTS = ["mysqld killed", "planned switchover", "primary frozen"] as const;
/** A fault that also rotates the account's password and the cluster's CA. It requires a controller. */
export const CREDENTIAL_ROTATION_FAULT = "renewal, mysqld killed";
export type ApplicationFault = (typeof APPLICATION_FAULTS)[number] | typeof CREDENTIAL_ROTATION_FAULT;

export interface ApplicationTestCluster {
  readonly login: ApplicationLogin;
  readonly listenAddress: string;
  /** Wraps a command so that it runs where the Service is reachable. */
  readonly wrapCommand: (command: readonly string[]) => string[];
  /**
   * Keeps `password` and `ca.crt` in the folder up to date, like a mounted Secret. Returns a function that
   * stops the updates.
   */
  mountSecret(folder: string): Promise<() => void>;
  /** Waits until there is a primary and all members replicate from it. */
  waitUntilHealthy(): Promise<void>;
  /** Injects the fault into the current primary. */
  injectFault(fault: ApplicationFault): Promise<RevertApplicationFault>;
  /** Runs a query on the primary as the application account. */
  query(statement: string): Promise<Record<string, unknown>[]>;
  close(): Promise<void>;
}
