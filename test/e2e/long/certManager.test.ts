/** Tests issuance, renewal and failure of MySQL's certificate with a real cert-manager, under load. */
import { X509Certificate } from "node:crypto";
import { createConnection, type RowDataPacket } from "mysql2/promise";
import { afterAll, beforeAll, expect } from "vitest";
import { MYSQL_PORT } from "../../../api/wire/agent";
import { API_VERSION, names } from "../../../api/kinds/names";
import { ISSUERS_NAMESPACE, removeCertManager, startCertManager } from "../../../sandbox/certManager";
import { applyManifests, kubectl, kubectlJson } from "../../../sandbox/kube";
import { testAuthority } from "../../../testkit/certificates";
import { appAccess } from "../../../testkit/clients/access";
import { connectTo, type Access } from "../../../testkit/clients/member";
import { readCluster, readPods, readSecret } from "../../../testkit/cluster/read";
import { waitFor } from "../../../testkit/waits";
import { leaderOf, patchSpec } from "../members";
import { NAMESPACE, scenario, SHOP, underWriters, WHOLE_MS, wholeShop } from "../shop";

/** Covers a rolling restart and the five minutes that clients get to pick up a new CA. */
const LONG_MS = 600_000;
const SLOWLY = { pauseMs: 50, writers: 4 };
const ISSUED = names.issued(SHOP.name);

const issuer = (kind: "Issuer" | "ClusterIssuer", name: string, spec: object): object => ({
  apiVersion: "cert-manager.io/v1",
  kind,
  spec,
  metadata: { name, ...(kind === "Issuer" && { namespace: NAMESPACE }) },
});
const certificate = (name: string, namespace: string, spec: object): object => ({
  apiVersion: "cert-manager.io/v1",
  kind: "Certificate",
  metadata: { name, namespace },
  spec: { secretName: name, ...spec },
});
const SELF_SIGNED = { selfSigned: {} };

/** Creates a company CA in the way that cert-manager documents. */
async function makeCompany(): Promise<void> {
  const issuerRef = { name: "first", kind: "ClusterIssuer" };
  await applyManifests([
    issuer("ClusterIssuer", "first", SELF_SIGNED),
    certificate("company-ca", ISSUERS_NAMESPACE, { isCA: true, commonName: "Example Corp", issuerRef }),
    issuer("ClusterIssuer", "company", { ca: { secretName: "company-ca" } }),
  ]);
}

async function awaitTold(text: string): Promise<void> {
  await waitFor(`"${text}" in TLSValid`, { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
    const { conditions = [] } = (await readCluster(SHOP))?.status ?? {};
    const { message = "nothing" } = conditions.find(({ type }) => type === "TLSValid") ?? {};
    return message.includes(text) ? { value: undefined } : message;
  });
}

/** Waits until every member serves the certificate in cert-manager's Secret, and returns it. */
function awaitShown(): Promise<X509Certificate> {
  return waitFor("the issued certificate", { deadlineMs: LONG_MS, everyMs: 2_000 }, async () => {
    const issued = new X509Certificate((await readSecret(NAMESPACE, ISSUED))["tls.crt"] ?? "");
    const access = await appAccess(SHOP);
    for (const { instance, ip = "" } of await readPods(SHOP)) {
      const { Value: end } = await askAt(access, ip, "SHOW SESSION STATUS LIKE 'Ssl_server_not_after'");
      if (end !== issued.validTo)
        return `${instance} serves a certificate valid until ${end}, not ${issued.validTo}`;
    }
    return { value: issued };
  });
}

/** Logs in from a pod through the Service, verifying its name against `ca.crt` of the connection Secret. */
async function logInByName(): Promise<void> {
  const { host = "", "ca.crt": input = "" } = await readSecret(NAMESPACE, names.appSecret(SHOP.name));
  const account = 'cd /etc/porpoise/secrets/app && export MYSQL_PWD="$(cat password)"';
  const checked = "--ssl-mode=VERIFY_IDENTITY --ssl-ca=/dev/stdin";
  const client = `mysql -h ${host} -u "$(cat username)" ${checked} -Ne "SELECT 'let in'"`;
  await waitFor("a login by name", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
    const { name } = await leaderOf(SHOP);
    const where = ["-n", NAMESPACE, "exec", "-i", names.pod(name), "-c", "mysql", "--"];
    const answer = await kubectl([...where, "sh", "-c", `${account} && ${client}`], { input });
    return answer === "let in\n" ? { value: undefined } : answer;
  });
}

/** Returns the start time of each mysqld (epoch seconds), calculated from its uptime. */
async function starts(): Promise<number[]> {
  const access = await appAccess(SHOP);
  const each = (await readPods(SHOP)).map(async ({ ip = "" }) => {
    const row = await askAt(access, ip, "SHOW GLOBAL STATUS LIKE 'Uptime'");
    return Date.now() / 1_000 - Number(row["Value"]);
  });
  return Promise.all(each);
}

async function askAt(access: Access, ip: string, sql: string): Promise<RowDataPacket> {
  const connection = await connectTo(access, ip, 5_000);
  try {
    const [[row]] = await connection.query<RowDataPacket[]>(sql);
    if (row === undefined) throw new Error(`${sql} returned no row`);
    return row;
  } finally {
    connection.destroy();
  }
}

/** Triggers a renewal as `cmctl renew` does. */
async function renew(): Promise<void> {
  const where = ["-n", NAMESPACE, "certificate", ISSUED];
  const { status } = await kubectlJson<{ status: { conditions: object[] } }>(["get", ...where]);
  const lastTransitionTime = `${new Date().toISOString().slice(0, 19)}Z`;
  const asked = { type: "Issuing", status: "True", reason: "ManuallyTriggered", lastTransitionTime };
  const patch = JSON.stringify({ status: { conditions: [...status.conditions, asked] } });
  await kubectl(["patch", ...where, "--subresource=status", "--type=merge", "-p", patch]);
}

/** The first run builds cert-manager, which takes 18 minutes on two busy cores. */
const BUILD_MS = 3_600_000;

beforeAll(async () => {
  await startCertManager();
  await wholeShop();
}, BUILD_MS);
afterAll(async () => {
  await patchSpec(SHOP, { tls: { issuer: null } });
  await kubectl(["-n", NAMESPACE, "delete", "mysqluser", "auditor", "--ignore-not-found", "--wait=false"]);
  await removeCertManager();
}, 600_000);

scenario("a missing issuer is reported, and clients receive its CA once it exists", async () => {
  await patchSpec(SHOP, { tls: { issuer: { name: "company", kind: "ClusterIssuer" } } });
  await awaitTold('ClusterIssuer company: Referenced "ClusterIssuer" not found');
  await underWriters(SLOWLY, async () => {
    await makeCompany();
    await waitFor("the company's CA for clients", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
      const authority = (await readSecret(ISSUERS_NAMESPACE, "company-ca"))["tls.crt"]?.trim() ?? "none";
      return (await appAccess(SHOP)).ca.includes(authority) ? { value: undefined } : "not in shop-app";
    });
  });
});

scenario("MySQL serves the issued certificate, which is valid for the Service name", async () => {
  await underWriters(SLOWLY, async () => {
    expect((await awaitShown()).issuer).toBe("CN=Example Corp");
    await logInByName();
  });
});

scenario("MySQL serves a renewed certificate without restarting", async () => {
  const former = await awaitShown();
  const before = await starts();
  await underWriters(SLOWLY, async () => {
    await renew();
    await waitFor("the renewed certificate", { deadlineMs: LONG_MS, everyMs: 2_000 }, async () => {
      const shown = await awaitShown();
      return shown.serialNumber === former.serialNumber
        ? "MySQL still serves the old certificate"
        : { value: shown };
    });
    await logInByName();
  });
  for (const [n, start] of (await starts()).entries())
    expect(Math.abs(start - (before[n] ?? 0))).toBeLessThan(30);
});

scenario("an account that requires X509 accepts a client certificate from the same issuer", async () => {
  const metadata = { name: "auditor", namespace: NAMESPACE };
  const spec = { cluster: SHOP.name, require: "x509", grants: [{ scope: "app.*", preset: "readOnly" }] };
  const issuerRef = { name: "company", kind: "ClusterIssuer" };
  const asked = { commonName: "auditor", usages: ["client auth"], issuerRef };
  await applyManifests([
    { apiVersion: API_VERSION, kind: "MySQLUser", metadata, spec },
    certificate("auditor", NAMESPACE, asked),
  ]);
  const { name: leader } = await leaderOf(SHOP);
  const { ip: host = "" } = (await readPods(SHOP)).find(({ instance }) => instance === leader) ?? {};
  const logIn = async (pair: { cert?: string; key?: string }): Promise<void> => {
    const { username = "", password = "", "ca.crt": ca = "" } = await readSecret(NAMESPACE, "auditor-mysql");
    const where = { host, port: MYSQL_PORT, ssl: { ca, ...pair }, connectTimeout: 5_000 };
    const connection = await createConnection({ ...where, user: username, password });
    await connection.query("SELECT 1");
    connection.destroy();
  };
  await waitFor("a login with the certificate", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
    const { "tls.crt": cert = "", "tls.key": key = "" } = await readSecret(NAMESPACE, "auditor");
    return { value: await logIn({ cert, key }) };
  });
  await expect(logIn({})).rejects.toThrow(/Access denied/);
});

scenario(
  "a failing issuer is reported with a remedy, and the previous certificate stays in use",
  async () => {
    const former = await awaitShown();
    const [good, other] = [await testAuthority("Broken Corp"), await testAuthority("Other Corp")];
    const secret = (key: string): object => ({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "broken-ca", namespace: NAMESPACE },
      stringData: { "tls.crt": good.certificate, "tls.key": key },
    });
    await applyManifests([
      secret(other.key),
      issuer("Issuer", "broken", { ca: { secretName: "broken-ca" } }),
    ]);
    await patchSpec(SHOP, { tls: { issuer: { name: "broken", kind: "Issuer" } } });
    await awaitTold("Issuer broken failed to issue a certificate: The certificate request has failed");
    expect((await awaitShown()).serialNumber).toBe(former.serialNumber);
    await applyManifests([secret(good.key)]);
    // This is the remedy that the condition recommends.
    await kubectl(["delete", "certificate", ISSUED, "-n", NAMESPACE]);
    await waitFor("a certificate", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
      const issued = new X509Certificate((await readSecret(NAMESPACE, ISSUED))["tls.crt"] ?? "");
      return issued.issuer === "CN=Broken Corp" ? { value: issued } : issued.issuer;
    });
  },
);

scenario("clients can verify a certificate from a self-signed Issuer", async () => {
  await applyManifests([issuer("Issuer", "self", SELF_SIGNED)]);
  await patchSpec(SHOP, { tls: { issuer: { name: "self", kind: "Issuer" } } });
  await waitFor("a self-signed certificate", { deadlineMs: LONG_MS, everyMs: 2_000 }, async () => {
    const { issuer: by, subject } = await awaitShown();
    return by === subject ? { value: by } : by;
  });
  await underWriters(SLOWLY, logInByName);
});

scenario("MySQL returns to the operator-managed certificate when the issuer is removed", async () => {
  await patchSpec(SHOP, { tls: { issuer: null } });
  await kubectl(["-n", NAMESPACE, "wait", "--for=delete", `certificate/${ISSUED}`, "--timeout=60s"]);
  await waitFor("the operator-managed certificate", { deadlineMs: WHOLE_MS, everyMs: 1_000 }, async () => {
    const { tls } = (await readCluster(SHOP))?.status ?? {};
    return tls?.issuer?.startsWith("CN=porpoise") === true ? { value: tls } : `issuer ${tls?.issuer}`;
  });
  await underWriters(SLOWLY, logInByName);
});
