/** The configuration of `backup.js binlog-gateway`, the program behind the Service `<cluster>-binlog`. */
import type { ArchiverConfig } from "./archive";

export interface BinlogGatewayConfig {
  readonly listen: { readonly host?: string; readonly port: number };
  /** The Service to which client sessions are forwarded. */
  readonly primary: { readonly host: string; readonly port: number };
  /** The folder with mysqld's own `tls.crt`, `tls.key` and `ca.crt`. */
  readonly serverTls: string;
  /** The connection on which the gateway asks the primary about accounts and commits. */
  readonly control: Pick<ArchiverConfig, "source" | "account" | "tls">;
  /** The agents' accounts, whose names users can choose. They cannot log in through the gateway. */
  readonly internalUsers: readonly string[];
  /** False for Group Replication, which logs a transaction only after a majority has accepted it. */
  readonly waitsForCommits: boolean;
}
