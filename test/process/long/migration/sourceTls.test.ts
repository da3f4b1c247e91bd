/** Connects to real servers that have no TLS, or only TLS 1.1, in each `tls.mode`. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { ExternalServerConfig } from "../../../../api/wire/externalServer";
import { runHostCommand } from "../../../../scripts/lib/run";
import { ExternalServerSession } from "../../../../workloads/migration/server";
import { ExternalTestServer } from "../../../kit/migration/externalServer";

const PORT = 29_731;
const CREATE_ACCOUNT = "CREATE USER mover IDENTIFIED BY 'Mover-1'";

let directory: string;
let source: ExternalTestServer | undefined;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "source-tls-"));
  writeFileSync(join(directory, "username"), "mover");
  writeFileSync(join(directory, "password"), "Mover-1");
});

afterEach(async () => {
  await source?.close();
  rmSync(directory, { recursive: true, force: true });
});

async function readTlsVersion(settings: Partial<ExternalServerConfig>): Promise<unknown> {
  const endpoints = [{ host: "127.0.0.1", port: PORT }];
  const session = await ExternalServerSession.connectToAny({
    endpoints,
    account: directory,
    verify: "none",
    ...settings,
  });
  return (await session.queryRow("SHOW STATUS LIKE 'Ssl_version'").finally(() => session.close()))["Value"];
}

test("connects to a MariaDB without TLS only when TLS is disabled", async () => {
  source = await ExternalTestServer.start("mariadb", { directory, port: PORT, tls: false });
  await source.run([CREATE_ACCOUNT]);
  await expect(readTlsVersion({})).rejects.toThrow("set tls.mode: disabled");
  await expect(readTlsVersion({ tlsMode: "legacy" })).rejects.toThrow("set tls.mode: disabled");
  expect(await readTlsVersion({ tlsMode: "disabled", verify: "identity" })).toBe("");
  await source.run(["ALTER USER mover REQUIRE SSL"]);
  await expect(readTlsVersion({ tlsMode: "disabled" })).rejects.toThrow("the account does not require TLS");
}, 600_000);

test("connects to MySQL 5.7.20 with TLS 1.1 only in legacy mode, and still verifies its certificate", async () => {
  // yaSSL reads only RSA keys in PKCS #1 format.
  const [key, ca] = [join(directory, "rsa.key"), join(directory, "rsa.crt")];
  await runHostCommand("openssl", ["genrsa", "-traditional", "-out", key, "2048"]);
  await runHostCommand("openssl", ["req", "-x509", "-key", key, "-subj", "/CN=old", "-out", ca]);
  const options = [`--ssl-key=${key}`, `--ssl-cert=${ca}`];
  source = await ExternalTestServer.start("5.7.20", { directory, port: PORT, options });
  await source.run([CREATE_ACCOUNT, "SET GLOBAL require_secure_transport=ON"]);
  await expect(readTlsVersion({})).rejects.toThrow(/failed \(unsupported protocol\).+set tls.mode: legacy$/);
  expect(await readTlsVersion({ tlsMode: "legacy", verify: "ca", ca })).toBe("TLSv1.1");
  await expect(readTlsVersion({ tlsMode: "legacy", verify: "ca", ca: source.ca })).rejects.toThrow(
    "certificate",
  );
  await expect(readTlsVersion({ tlsMode: "disabled" })).rejects.toThrow("Remove tls.mode: disabled");
}, 600_000);
