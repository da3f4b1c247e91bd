/** What `backup.js clone` is told. */
import type { BackupConfig, RestoreConfig } from "./backups";

/** The data of another cluster. `account` and `tls` are that one's. */
export interface CloneConfig
  extends
    Pick<BackupConfig, "source" | "account" | "tls" | "clusterId" | "mysqld" | "encryption">,
    Pick<RestoreConfig, "data" | "beside"> {
  /** Asked whether all of the copy is committed; absent = it is the source. */
  readonly primary?: { readonly host: string; readonly port: number; readonly isEveryone?: true };
}
