/**
 * Reloads the certificates that mysqld presents to clients, and to members on the replication port
 * (replicationPort.ts). mysqld reads the files only at startup and may outlive them. Verifying clients and
 * replicas could then not connect, and no replica would acknowledge commits after the next election.
 */
import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { inForceDigest } from "../../api/plan/inForce";
import { errorText } from "../../api/kinds/errorText";
import { fingerprint, readCertificates } from "../peers/certificates";
import { syncSecret } from "./secretSync";
import type { Server } from "./server";
import { withTimeout } from "../timeout";

/** The reload takes 5 ms; it reads three files. */
const LIMIT_MS = 5_000;

interface Shown {
  /** The certificate's name in log messages. */
  readonly what: string;
  readonly name: "mysqld" | "entrance";
  readonly directory: string;
  readonly reload: string;
  /** Whether the running mysqld uses this certificate. */
  has(): Promise<boolean>;
}

/**
 * Makes mysqld reload its certificate files whenever they differ from those it has loaded, and once after
 * each start. If the files are invalid, the current certificate stays in effect. A reload keeps connections
 * open and writes nothing to the binary log.
 */
export function keepCertificates(server: Server, answers: () => boolean): void {
  const { serverTls, agentTls } = server.options.paths;
  if (serverTls !== undefined)
    keep(server, answers, {
      what: "server certificate",
      name: "mysqld",
      directory: serverTls,
      reload: "ALTER INSTANCE RELOAD TLS",
      has: () => Promise.resolve(true),
    });
  if (agentTls !== undefined)
    keep(server, answers, {
      what: "replication certificate",
      name: "entrance",
      directory: agentTls,
      reload: "ALTER INSTANCE RELOAD TLS FOR CHANNEL mysql_admin",
      has: async () => /^admin_address=/m.test(await readFile(server.configFile, "utf8")),
    });
}

function keep(server: Server, answers: () => boolean, { what, name, directory, reload, has }: Shown): void {
  const { log } = server.options;
  const mounted = {
    async wanted() {
      const { runningPid: pid } = server;
      if (pid === undefined || !answers() || !(await has())) return undefined;
      return `${pid} ${fingerprint(await readCertificates(directory))}`;
    },
    async apply() {
      const { cert, ca } = await readCertificates(directory);
      await run(server, reload);
      server.certificates = { ...server.certificates, [name]: inForceDigest(cert, ca) };
      const until = new X509Certificate(cert).validTo;
      if (name === "mysqld") server.certificateEndsAt = Date.parse(until);
      log(`loaded the ${what}`, { until });
    },
    onError: (error: unknown) =>
      log(`failed to load the ${what}; mysqld keeps using the previous one`, { error: errorText(error) }),
  };
  syncSecret(mounted, server.limits.filesMs);
}

/** @throws the server's error */
async function run(server: Server, reload: string): Promise<void> {
  const session = server.session("tls");
  const late = (): Error => new Error(`mysqld did not respond within ${LIMIT_MS} ms`);
  try {
    await withTimeout(session.query(reload), LIMIT_MS, late);
  } catch (error) {
    // The statement is abandoned, not killed. Actions wait until killed statements are gone, and a late
    // reload is harmless.
    session.drop(late());
    throw error;
  }
}
