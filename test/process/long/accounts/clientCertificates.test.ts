/** Tests the use, renewal and isolation of declared users' client certificates, from the Secret to MySQL. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { UNKNOWN_ACCOUNT_ERRORS } from "../../../../api/mysql/loginErrors";
import { writeCertificates } from "../../../kit/certificates";
import { prepareDebianChroot } from "../../../kit/applications/packages";
import { LoopbackCluster, LOOPBACK_PORTS } from "../../../kit/process/cluster";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import { queryOnNewConnection } from "../../../kit/process/query";
import { waitUntil } from "../../../kit/waits";
import { startRelaxedCluster } from "../../../kit/loopback/steps";

const DENIED = /Access denied/;
const WITH_CERTIFICATE = { require: "x509", clientCertificate: true } as const;
type Values = Readonly<Record<string, string>>;

let cluster: LoopbackCluster;
let controller: LoopbackAccountsController;

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 145, members: 1 });
  await cluster.waitForPrimary({ limitMs: 300_000 });
  controller = new LoopbackAccountsController(cluster, { tls: { duration: "90d", renewBefore: "30d" } });
  for (const name of ["api", "web"]) controller.applyUser(name, WITH_CERTIFICATE);
  for (const name of ["api", "web"]) await controller.waitUntilReady("MySQLUser", name);
});
afterAll(async () => {
  await controller?.close();
  await cluster?.close();
});

const readCertificate = (name: string): Values => controller.readSecret(`${name}-client`) ?? {};

/** Logs in with mysql2 and returns CURRENT_USER(). */
async function logIn(name: string, certificate: Values = readCertificate(name)): Promise<unknown> {
  const { host } = await cluster.waitForPrimary();
  const { username: user, password } = controller.readSecret(`${name}-mysql`) ?? {};
  const ssl = {
    ca: certificate["ca.crt"],
    cert: certificate["tls.crt"],
    key: certificate["tls.key"],
    verifyIdentity: false,
  };
  const [row] = await queryOnNewConnection(
    { host, port: LOOPBACK_PORTS.mysql, user, password, ssl },
    "SELECT CURRENT_USER() who",
  );
  return row?.["who"];
}

test("each user can log in only with its own client certificate", async () => {
  expect([await logIn("api"), await logIn("web")]).toEqual(["api@%", "web@%"]);
  await expect(logIn("api", readCertificate("web"))).rejects.toThrow(DENIED);
  const { "ca.crt": authority = "" } = readCertificate("api");
  await expect(logIn("api", { "ca.crt": authority })).rejects.toThrow(DENIED);
  const agents = await cluster.authority.issue(["agent.shop.porpoise"]);
  const others = { "ca.crt": authority, "tls.crt": agents.certificate, "tls.key": agents.key };
  await expect(logIn("api", others)).rejects.toThrow(DENIED);
});

test("the mysql client accepts the certificate files as mounted", async () => {
  const [{ host }, root] = [
    await cluster.waitForPrimary(),
    await prepareDebianChroot("client", ["mysql-client-core"], "sid"),
  ];
  const files = mkdtempSync(join(root, "tmp", "api-"));
  const {
    "tls.crt": certificate = "",
    "tls.key": key = "",
    "ca.crt": authority = "",
  } = readCertificate("api");
  await writeCertificates(files, { certificate, key }, authority);
  const at = files.slice(root.length);
  const options = [`--ssl-ca=${at}/ca.crt`, `--ssl-cert=${at}/tls.crt`, `--ssl-key=${at}/tls.key`];
  const command = [
    "mysql",
    `-h${host}`,
    `-P${LOOPBACK_PORTS.mysql}`,
    "-uapi",
    "--ssl-mode=VERIFY_CA",
    ...options,
  ];
  const env = { PATH: "/usr/sbin:/usr/bin", MYSQL_PWD: controller.readSecret("api-mysql")?.["password"] };
  const who = [...command, "-NBe", "SELECT CURRENT_USER()"];
  const { stdout } = await promisify(execFile)("chroot", [root, ...who], { env, timeout: 60_000 });
  rmSync(files, { recursive: true });
  expect(stdout.trim()).toBe("api@%");
});

test("a renewed client certificate works immediately, and the previous one stays valid", async () => {
  const former = readCertificate("api");
  controller.changeCluster({ tls: { duration: "200d", renewBefore: "100d" } });
  await waitUntil("another certificate", () => readCertificate("api")["tls.crt"] !== former["tls.crt"]);
  expect([await logIn("api"), await logIn("api", former)]).toEqual(["api@%", "api@%"]);
});

test("a client certificate gives no access to a locked or deleted user", async () => {
  const [certificate, login] = [readCertificate("api"), controller.readSecret("api-mysql")];
  controller.applyUser("api", { ...WITH_CERTIFICATE, locked: true });
  await controller.waitUntilReady("MySQLUser", "api");
  await expect(logIn("api")).rejects.toThrow(/is locked/);
  controller.delete("MySQLUser", "api");
  await waitUntil("the MySQLUser to be deleted", () => controller.find("MySQLUser", "api") === undefined);
  await expect(logIn("api", certificate)).rejects.toMatchObject({
    errno: expect.toBeOneOf([...UNKNOWN_ACCOUNT_ERRORS]),
  });
  // A user recreated with the same name gets a different certificate, even with the same password.
  controller.kube.objects.delete("Secret retail/api-client");
  controller.applyUser("api", WITH_CERTIFICATE);
  await controller.waitUntilReady("MySQLUser", "api");
  expect(controller.readSecret("api-mysql")?.["password"]).toBe(login?.["password"]);
  await expect(logIn("api", certificate)).rejects.toThrow(DENIED);
  expect(await logIn("api")).toBe("api@%");
});
