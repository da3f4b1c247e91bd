/** Tests the compromise of a password that the user supplies. test/accountHistories covers generated ones. */
import { createConnection, type Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { UserResource } from "../../../../capabilities/accounts/users/resources";
import { startRelaxedCluster } from "../../../kit/loopback/steps";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import { LOOPBACK_PORTS, type LoopbackCluster } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";

const LIMIT_MS = 120_000;

let cluster: LoopbackCluster;
let controller: LoopbackAccountsController;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 144, members: 1 });
  controller = new LoopbackAccountsController(cluster);
}, 600_000);
afterAll(async () => {
  await controller?.close();
  await cluster?.close();
});

async function logIn(password: string): Promise<Connection> {
  const { host } = await cluster.waitForPrimary();
  const ssl = { rejectUnauthorized: false };
  const connection = await createConnection({ host, port: LOOPBACK_PORTS.mysql, user: "api", password, ssl });
  return connection.on("error", () => undefined);
}

const succeeds = (attempt: Promise<unknown>): Promise<boolean> =>
  attempt.then(
    () => true,
    () => false,
  );
const canLogIn = (password: string): Promise<boolean> => succeeds(logIn(password).then((one) => one.end()));

async function supply(password: string): Promise<void> {
  controller.putSecret("mine", { password }, "api");
  const isPublished = async () => controller.readSecret("api-mysql")?.["password"] === password;
  await waitUntil("the password", async () => (await isPublished()) && canLogIn(password), LIMIT_MS);
}

test("a compromise ends both passwords and their sessions, until the user supplies a different one", async () => {
  controller.applyUser("api", { password: { secretName: "mine" } });
  await supply("older");
  await supply("leaked");
  const session = await logIn("older");
  const findUser = () => controller.find("MySQLUser", "api") as UserResource;
  const request = new Date().toISOString();
  controller.kube.update(findUser(), { metadata: { annotations: { [ANNOTATION.compromised]: request } } });
  await waitUntil("the completion", async () => findUser().status?.compromisedAt === request, LIMIT_MS);
  expect(await Promise.all(["older", "leaked", ""].map(canLogIn))).toEqual([false, false, false]);
  await waitUntil("the end of the session", async () => !(await succeeds(session.query("DO 1"))), LIMIT_MS);
  await supply("new");
  expect(await canLogIn("leaked")).toBe(false);
});
