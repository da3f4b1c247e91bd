/**
 * The unmodified examples from docs/drivers.md, and clients for two more libraries, write through a crash, a
 * switchover and a freeze of the primary. None may lose an acknowledged row, exit or stall for long.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildConnectionSecretValues } from "../../../../capabilities/accounts/users/connection";
import { buildAppSecretValues } from "../../../../capabilities/accounts/credentials/secrets";
import { findLongestWriteGap, type WriteLogEntry } from "../../../kit/clients/outage";
import { startLoopbackTarget } from "../../../kit/applications/loopback";
import { APPLICATION_FAULTS, type ApplicationTestCluster } from "../../../kit/applications/target";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { sleep, waitUntil } from "../../../kit/waits";
import { DriverSuite, SELECT_DRIVER_ROWS, CREATE_DRIVER_TABLES } from "../../../kit/clients/drivers";

/** The host name in the Secrets under test. */
const SERVICE = "shop.retail.svc.cluster.local";
const SETTLE_MS = 3_000;

let target: ApplicationTestCluster;
let drivers: DriverSuite;

beforeAll(async () => {
  drivers = await DriverSuite.create("drivers");
  await drivers.prepare();
  target = await startLoopbackTarget({
    ...RELAXED_FAILOVER_TIMING,
    subnet: 173,
    config: { require_secure_transport: "ON" },
  });
  for (const table of CREATE_DRIVER_TABLES) await target.query(table);
  await drivers.start(target.login, { hosts: [SERVICE] });
});
afterAll(async () => {
  drivers.stop();
  await target.close();
});

/** Allows for the 5 s read timeout, the 1 s connect timeout and a slow machine. */
const MAX_STALL_MS = 15_000;

test("the unmodified jdbc-url of each Secret uses TLS with every JDBC driver", async () => {
  const { username, password, database, port, ca } = target.login;
  const address = { host: SERVICE, port, replicasHost: SERVICE };
  const application = buildAppSecretValues(address, { username, password, database }, ca)["jdbc-url"] ?? "";
  const cluster = { name: "shop", namespace: "retail", domain: "cluster.local" };
  const userValues = buildConnectionSecretValues({
    username,
    password,
    database,
    cluster,
    host: SERVICE,
    port,
    caBundle: ca,
  })["jdbc-url"];
  const trusting = ["trustStore=/tmp/shop.p12", "trustStorePassword=changeit"];
  const known = trusting.map((one) => `-Djavax.net.ssl.${one}`);
  for (const driver of ["/tmp/mysql.jar", "/tmp/mariadb.jar", "/usr/share/java/mariadb-java-client.jar"]) {
    const program = ["-cp", driver, "/tmp/Address.java"];
    expect(await drivers.runJdkTool(["java", ...known, ...program, application, username, password])).toMatch(
      /^TLS_/m,
    );
    expect(await drivers.runJdkTool(["java", ...program, userValues ?? ""])).toMatch(/^TLS_/m);
  }
});

test.each(APPLICATION_FAULTS)("every driver resumes writing after the fault: %s", async (fault) => {
  await target.waitUntilHealthy();
  await sleep(SETTLE_MS);
  const from = Date.now();
  const undo = await target.injectFault(fault);
  await undo();
  await target.waitUntilHealthy();
  await sleep(SETTLE_MS);
  const settledAt = Date.now();
  for (const { name, lines, exitError } of drivers.writers) {
    expect(exitError).toBeUndefined();
    // A stall can be measured only once it has ended.
    const hasResumed = () => lines.some(({ at, n = 0 }) => n > 0 && at > settledAt);
    await waitUntil(`${name} writes again`, hasResumed, MAX_STALL_MS);
    const entries = lines.map(({ at, n = 0 }): WriteLogEntry => ({
      writer: 0,
      seq: n,
      at,
      outcome: n > 0 ? "ok" : "unknown",
    }));
    const writeGap = findLongestWriteGap(entries, { from, to: Date.now() });
    const errors = new Set(
      lines.flatMap(({ at, error }) => (at >= from && error !== undefined ? [error] : [])),
    );
    console.log(`${fault}, ${name}: ${writeGap?.durationMs} ms; ${[...errors].join("; ")}`);
    expect(writeGap?.durationMs, name).toBeLessThan(MAX_STALL_MS);
  }
});

test("every row acknowledged to a driver exists and was written over TLS", async () => {
  drivers.stop();
  expect(await target.query("SELECT @@require_secure_transport only")).toEqual([{ only: 1 }]);
  const storedIds = new Set((await target.query(SELECT_DRIVER_ROWS)).map(({ id }) => String(id)));
  expect(drivers.listAcknowledgedRows().filter((row) => !storedIds.has(row))).toEqual([]);
});
