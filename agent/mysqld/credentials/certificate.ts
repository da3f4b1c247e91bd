/**
 * Reloads the certificates that mysqld presents to clients, and to members on the replication port
 * (replicationPort.ts). mysqld reads the files only at startup and may outlive them. Verifying clients and
 * replicas could then not connect, and no replica would acknowledge commits after the next election.
 */
import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { digestActiveCertificate } from "../../../api/plan/activeCertificate";
import { getErrorMessage } from "../../../utils/errorMessage";
import { fingerprintCertificates, readCertificates } from "../../peers/certificates";
import { syncSecretToMysqld } from "./secretSync";
import type { MysqldServer } from "../server";
import { withTimeout } from "../../runtime/timeout";

/** The reload takes 5 ms; it reads three files. */
const RELOAD_TIMEOUT_MS = 5_000;

interface ServedCertificate {
  /** The certificate's name in log messages. */
  readonly description: string;
  /** Its key in the member's status, where `entrance` is the replication port. */
  readonly name: "mysqld" | "entrance";
  readonly directory: string;
  readonly reloadSql: string;
  isInUse(): Promise<boolean>;
}

/**
 * Makes mysqld reload its certificate files whenever they differ from those it has loaded, and once after
 * each start. If the files are invalid, the current certificate stays in effect. A reload keeps connections
 * open and writes nothing to the binary log.
 */
export function watchMysqldCertificates(server: MysqldServer, isResponsive: () => boolean): void {
  const { serverTls, agentTls } = server.options.paths;
  if (serverTls !== undefined)
    watchCertificate(server, isResponsive, {
      description: "server certificate",
      name: "mysqld",
      directory: serverTls,
      reloadSql: "ALTER INSTANCE RELOAD TLS",
      isInUse: () => Promise.resolve(true),
    });
  if (agentTls !== undefined)
    watchCertificate(server, isResponsive, {
      description: "replication certificate",
      name: "entrance",
      directory: agentTls,
      reloadSql: "ALTER INSTANCE RELOAD TLS FOR CHANNEL mysql_admin",
      isInUse: async () => /^admin_address=/m.test(await readFile(server.configFile, "utf8")),
    });
}

function watchCertificate(
  server: MysqldServer,
  isResponsive: () => boolean,
  { description, name, directory, reloadSql, isInUse }: ServedCertificate,
): void {
  const { log } = server.options;
  const mounted = {
    async readDesiredDigest() {
      const { runningPid: pid } = server;
      if (pid === undefined || !isResponsive() || !(await isInUse())) return undefined;
      return `${pid} ${fingerprintCertificates(await readCertificates(directory))}`;
    },
    async apply() {
      const { cert, ca } = await readCertificates(directory);
      await runReload(server, reloadSql);
      server.certificates = { ...server.certificates, [name]: digestActiveCertificate(cert, ca) };
      const until = new X509Certificate(cert).validTo;
      if (name === "mysqld") server.certificateExpiresAt = Date.parse(until);
      log(`loaded the ${description}`, { until });
    },
    onError: (error: unknown) =>
      log(`failed to load the ${description}; mysqld keeps using the previous one`, {
        error: getErrorMessage(error),
      }),
  };
  syncSecretToMysqld(mounted, server.limits.secretPollMs);
}

/** @throws the server's error */
async function runReload(server: MysqldServer, reload: string): Promise<void> {
  const session = server.session("tls");
  const createTimeoutError = (): Error => new Error(`mysqld did not respond within ${RELOAD_TIMEOUT_MS} ms`);
  try {
    await withTimeout(session.query(reload), RELOAD_TIMEOUT_MS, createTimeoutError);
  } catch (error) {
    // The statement is abandoned, not killed. Actions wait until killed statements are gone, and a late
    // reload is harmless.
    session.drop(createTimeoutError());
    throw error;
  }
}
