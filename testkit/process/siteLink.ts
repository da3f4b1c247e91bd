/** `backup.js link` as a process between two clusters on loopback. */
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
  /** Leads to whoever leads `from`. */
  readonly primary?: Service | undefined;
  readonly archive?: FromCluster["archive"];
  readonly to: Cluster;
  readonly port: number;
}

/** It listens at 127.0.0.1. Whoever starts it ends it. */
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

/** All clusters of tests have the same. */
function accountOf({ directory }: Cluster, port: number, { username, password } = MEMBERS): string {
  const account = join(directory, `link-${port}`, username);
  mkdirSync(account, { recursive: true });
  writeFileSync(join(account, "repl-username"), username);
  writeFileSync(join(account, "repl-password"), password);
  return account;
}
