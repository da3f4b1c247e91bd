/** Runs the replication link (`backup.js link`) as a process between two loopback clusters. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { linkLogin } from "../../api/mysql/linkAccount";
import type { FromCluster, FromOutside, LinkConfig } from "../../api/wire/link";
import type { Service } from "../applications/service";
import { startJob, type Job } from "./backupJob";
import { ACCOUNTS, type Cluster } from "./cluster";

const MEMBERS = { username: "porpoise_repl", password: ACCOUNTS.system.password };

export interface LinkBetween {
  readonly from: Cluster;
  /** A Service that routes to the primary of `from`. */
  readonly primary?: Service | undefined;
  readonly archive?: FromCluster["archive"];
  readonly to: Cluster;
  readonly port: number;
}

/** The link listens on 127.0.0.1. The caller must stop it. */
export function startLink({ from, primary, to, port, archive }: LinkBetween): Job {
  return startLinkOf(to, port, {
    ...(primary && {
      live: {
        source: { host: "127.0.0.1", port: primary.port },
        account: accountOf(to, port, linkLogin(MEMBERS.password)),
        tls: join(from.directory, "agent-tls"),
      },
    }),
    ...(archive && { archive }),
    agents: [ACCOUNTS.system.username, "porpoise_repl"],
  });
}

export function startLinkOf(to: Cluster, port: number, source: FromCluster | FromOutside): Job {
  const own = { account: accountOf(to, port), tls: join(to.directory, "agent-tls") };
  const config: LinkConfig = { ...source, listen: { host: "127.0.0.1", port }, own };
  return startJob(join(to.directory, `link-${port}`), "link", config);
}

/** The default login is the same in all test clusters. */
function accountOf({ directory }: Cluster, port: number, { username, password } = MEMBERS): string {
  const account = join(directory, `link-${port}`, username);
  mkdirSync(account, { recursive: true });
  writeFileSync(join(account, "repl-username"), username);
  writeFileSync(join(account, "repl-password"), password);
  return account;
}
