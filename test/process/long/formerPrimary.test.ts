/**
 * Clients that a Service still routes to the former primary must be rejected so that they reconnect, instead
 * of getting a read-only session.
 */
import { createConnection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ACCOUNTS, Cluster, PORTS, type Instance } from "../../../testkit/process/cluster";
import { PATIENT } from "../../../testkit/process/options";
import { sleep, waitUntil } from "../../../testkit/waits";

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start({ net: 172, template: true, ...PATIENT });
  await cluster.settled();
}, 300_000);
afterAll(() => cluster.close());

/** Connects a new client and returns "writes", "reads only" or the error code. */
async function comeIn({ host }: Instance): Promise<string> {
  const { username: user, password, database } = ACCOUNTS.app;
  const account = { user, password, database, ssl: { rejectUnauthorized: false } };
  const connection = await createConnection({ host, port: PORTS.mysql, ...account }).catch((error) => error);
  if (connection instanceof Error) return String((connection as { code?: string }).code);
  connection.on("error", () => undefined);
  try {
    const [[{ ro }]] = await connection.query("SELECT @@super_read_only ro");
    return ro === 1 ? "reads only" : "writes";
  } catch (error) {
    return String((error as { code?: string }).code);
  } finally {
    connection.destroy();
  }
}

test("a former primary rejects logins for five seconds while clients keep arriving, then serves reads", async () => {
  const former = await cluster.settled();
  await waitUntil("the application writes", async () => (await comeIn(former)) === "writes");
  const { status, body } = await former.ask("POST", "/v1/transfer", { reason: "a test" });
  expect(status, body).toBe(200);
  const seen: { readonly at: number; readonly what: string }[] = [];
  const from = performance.now();
  while (seen.at(-1)?.what !== "reads only" && performance.now() - from < 60_000) {
    const at = performance.now() - from;
    seen.push({ at, what: await comeIn(former) });
    await sleep(20);
  }
  const last = seen.at(-1);
  expect(last?.what).toBe("reads only");
  const wrote = seen.findLast(({ what }) => what === "writes")?.at ?? 0;
  expect((last?.at ?? 0) - wrote).toBeGreaterThan(4_500);
  expect(seen.filter(({ what }) => what === "ER_SERVER_OFFLINE_MODE").length).toBeGreaterThan(0);
  await cluster.settled(); // Ready again: it serves reads.
});

test("a former primary resumes serving reads automatically when no clients arrive", async () => {
  const former = await cluster.settled();
  const isOffline = async () =>
    Number((await former.sql("SELECT @@offline_mode offline"))[0]?.["offline"]) === 1;
  expect((await former.ask("POST", "/v1/transfer", { reason: "a test" })).status).toBe(200);
  await waitUntil("offline_mode to be enabled", isOffline);
  const from = performance.now();
  await waitUntil("offline_mode to be disabled", async () => !(await isOffline()));
  console.log(`closed to readers for ${Math.round(performance.now() - from)} ms`);
  expect(await comeIn(former)).toBe("reads only");
});
