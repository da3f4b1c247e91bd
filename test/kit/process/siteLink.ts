/** Runs the replication link (`backup.js link`) as a process between two loopback clusters. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { deriveLinkLogin } from "../../../api/mysql/linkAccount";
import type { ClusterLinkSource, ExternalLinkSource, ReplicationLinkConfig } from "../../../api/wire/link";
import type { LoopbackService } from "../applications/service";
import { startBackupJobProcess, type BackupJobProcess } from "../backup/backupJob";
import { TEST_MYSQL_ACCOUNTS, type LoopbackCluster } from "./cluster";

const REPLICATION_LOGIN = { username: "porpoise_repl", password: TEST_MYSQL_ACCOUNTS.system.password };

export interface ClusterLinkOptions {
  readonly sourceCluster: LoopbackCluster;
  /** A Service that routes to the primary of `sourceCluster`. */
  readonly primaryService?: LoopbackService | undefined;
  readonly archive?: ClusterLinkSource["archive"];
  readonly announcement?: ClusterLinkSource["announcement"];
  readonly replicaCluster: LoopbackCluster;
  readonly port: number;
}

/** The link listens on 127.0.0.1. The caller must stop it. */
export function startLinkBetweenClusters({
  sourceCluster,
  primaryService,
  replicaCluster,
  port,
  archive,
  announcement,
}: ClusterLinkOptions): BackupJobProcess {
  return startReplicationLinkProcess(replicaCluster, port, {
    ...(primaryService && {
      live: {
        source: { host: "127.0.0.1", port: primaryService.port },
        account: writeAccountFiles(replicaCluster, port, deriveLinkLogin(REPLICATION_LOGIN.password)),
        tls: join(sourceCluster.directory, "agent-tls"),
      },
    }),
    ...(archive && { archive }),
    ...(announcement && { announcement }),
    agents: [TEST_MYSQL_ACCOUNTS.system.username, "porpoise_repl"],
  });
}

export function startReplicationLinkProcess(
  to: LoopbackCluster,
  port: number,
  source: ClusterLinkSource | ExternalLinkSource,
): BackupJobProcess {
  const own = { account: writeAccountFiles(to, port), tls: join(to.directory, "agent-tls") };
  const config: ReplicationLinkConfig = {
    ...source,
    listen: { host: "127.0.0.1", port },
    own,
    ...(to.options.encryptionKey !== undefined && { isEncrypted: true }),
  };
  return startBackupJobProcess(join(to.directory, `link-${port}`), "link", config);
}

/** The default login is the same in all test clusters. */
function writeAccountFiles(
  { directory }: LoopbackCluster,
  port: number,
  { username, password } = REPLICATION_LOGIN,
): string {
  const account = join(directory, `link-${port}`, username);
  mkdirSync(account, { recursive: true });
  writeFileSync(join(account, "repl-username"), username);
  writeFileSync(join(account, "repl-password"), password);
  return account;
}
