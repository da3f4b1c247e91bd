/**
 * When port 3306 presents an external certificate, members replicate through a separate port, which a running
 * cluster gains in a rolling restart. Failover and cloning must work throughout, without data loss.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { getAgentCertificateName } from "../../../../capabilities/tls/names";
import { MYSQL_ADMIN_PORT } from "../../../../api/wire/agent";
import { digestActiveCertificate } from "../../../../api/plan/activeCertificate";
import { createTestCa, writeCertificates, type TestCertificateAuthority } from "../../../kit/certificates";
import { LoopbackCluster, LOOPBACK_PORTS, type LoopbackInstance } from "../../../kit/process/cluster";
import { buildReleasedPrograms, RELEASE_0_7_0, replaceAgents } from "../../../kit/process/releasedAgents";
import { waitUntil } from "../../../kit/waits";
import { renewLoopbackCertificate, readPresentedCommonName } from "../../../kit/lab/certificates";
import { startFirstTerm } from "../../../kit/lab/firstTerm";
import { MysqldLab } from "../../../kit/lab/mysqldLab";
import { NO_DATA_LOSS, checkDataIntegrity, UniqueIdWriter } from "../../../kit/clients/loopbackWriters";
import { crashPrimary, initialiseForWriters, startRelaxedCluster } from "../../../kit/loopback/steps";

/** Members restart slowly on a busy machine. */
const TIMEOUT_MS = 180_000;

let cluster: LoopbackCluster;
let writer: UniqueIdWriter;
let company: TestCertificateAuthority;

beforeAll(async () => {
  // Later agents start every mysqld with the port.
  cluster = await startRelaxedCluster({ subnet: 21, programs: await buildReleasedPrograms(RELEASE_0_7_0) });
  await initialiseForWriters(cluster, TIMEOUT_MS);
  await replaceAgents(cluster);
  writer = new UniqueIdWriter(cluster, "certificates", 50);
  company = await createTestCa("Example Corp");
});
afterAll(async () => {
  await writer.stop();
  await cluster.close();
});

/** Returns each member's replication port and the source port that it replicates from. */
async function ports(): Promise<string[]> {
  const all = await Promise.all(cluster.instances.map((each) => each.status()));
  return all.map(({ ports: own }) => `${own?.members} ${own?.source ?? "-"}`).sort();
}

const waitForPorts = (expected: string[]): Promise<void> =>
  waitUntil(
    `ports ${expected.join(", ")}`,
    async () => (await ports()).join() === expected.join(),
    TIMEOUT_MS,
  );

/** Restarts a pod as the controller would. */
async function restart(instance: LoopbackInstance): Promise<void> {
  await instance.terminate();
  await instance.start();
  await cluster.waitForPrimary({ limitMs: TIMEOUT_MS });
}

/** Kills the primary's mysqld and waits until all members follow a new primary. */
async function failover(): Promise<void> {
  const primary = await cluster.waitForPrimary({ limitMs: TIMEOUT_MS });
  await crashPrimary(cluster, primary, TIMEOUT_MS);
}

const readPresentedNames = (): string[] =>
  cluster.instances.map(({ host }) => readPresentedCommonName({ host, port: LOOPBACK_PORTS.mysql }));

const OLD = `${LOOPBACK_PORTS.mysql} ${LOOPBACK_PORTS.mysql}`;
const NEW = `${MYSQL_ADMIN_PORT} ${MYSQL_ADMIN_PORT}`;

test("replicas use the current primary's port while a rolling restart adds the replication port", async () => {
  await waitForPorts([`${LOOPBACK_PORTS.mysql} -`, OLD, OLD]);
  await cluster.writeConfig({ admin_port: String(MYSQL_ADMIN_PORT) });
  const primary = await cluster.waitForPrimary({ limitMs: TIMEOUT_MS });
  const [first, second] = cluster.instances.filter((each) => each !== primary);
  if (!first || !second) throw new Error("no replicas");
  await restart(first);
  await failover();
  await restart(second);
  await failover();
  const last = cluster.instances.filter((each) => each !== first && each !== second);
  for (const each of last) await restart(each);
  await waitForPorts([`${MYSQL_ADMIN_PORT} -`, NEW, NEW].sort());
});

test("fails over without data loss with an external certificate on port 3306", async () => {
  const own = readFileSync(join(cluster.directory, "agent-tls/ca.crt"), "utf8");
  const leaf = await company.issue(["db.example.com"]);
  await writeCertificates(join(cluster.directory, "tls"), leaf, `${own}\n${company.certificate}`);
  await waitUntil("all members to present the certificate", () =>
    readPresentedNames().every((name) => name === "db.example.com"),
  );
  await failover();
  await waitForPorts([`${MYSQL_ADMIN_PORT} -`, NEW, NEW].sort());
  await writer.stop();
  expect(writer.acks.length).toBeGreaterThan(100);
  expect(await checkDataIntegrity(cluster, await cluster.waitForPrimary(), [writer])).toEqual(NO_DATA_LOSS);
});

/**
 * Follows the controller's procedure (capabilities/tls/rotation.ts): each step starts once all members have
 * loaded the previous one.
 */
test("rotates the cluster CA under write load and then fails over without data loss", async () => {
  const directories = ["tls", "agent-tls"].map((name) => join(cluster.directory, name));
  const former = readFileSync(join(cluster.directory, "agent-tls/ca.crt"), "utf8").trim();
  const next = await createTestCa("next CA");
  const all = Object.values(cluster.hosts);
  const pairs = [
    await next.issue(["shop"], all),
    await next.issue([getAgentCertificateName(cluster.name)], all),
  ];
  const write = (file: string, texts: readonly string[]): void =>
    directories.forEach((directory, at) => writeFileSync(join(directory, file), texts[at] ?? ""));
  writer = new UniqueIdWriter(cluster, "authority", 200);
  const both = `${former}\n${next.certificate.trim()}\n`;
  // mysqld rejects a certificate whose CA it does not trust, and it still presents the external one.
  write("ca.crt", [`${both}${company.certificate}`, both]);
  await waitForCertificateReload();
  write(
    "tls.key",
    pairs.map(({ key }) => key),
  );
  write(
    "tls.crt",
    pairs.map(({ certificate }) => certificate),
  );
  await waitForCertificateReload();
  write("ca.crt", [next.certificate, next.certificate]);
  await waitForCertificateReload();
  await failover();
  await writer.stop();
  expect(writer.acks.length).toBeGreaterThan(20);
  expect(
    await checkDataIntegrity(cluster, await cluster.waitForPrimary({ limitMs: TIMEOUT_MS }), [writer]),
  ).toEqual(NO_DATA_LOSS);
});

/** Waits until every agent and mysqld has loaded the current certificate files. */
async function waitForCertificateReload(): Promise<void> {
  const digest = (name: string): string => {
    const [certificate, ca] = ["tls.crt", "ca.crt"].map((file) =>
      readFileSync(join(cluster.directory, name, file)),
    );
    return digestActiveCertificate(certificate ?? "", ca ?? "");
  };
  const expected = [digest("agent-tls"), digest("tls"), digest("agent-tls")].join();
  const hasLoaded = async (instance: LoopbackInstance): Promise<boolean> => {
    const { agent, mysqld, entrance: replicationPort = agent } = (await instance.status()).certificates ?? {};
    return [agent, mysqld, replicationPort].join() === expected;
  };
  const all = async (): Promise<boolean> =>
    (await Promise.all(cluster.instances.map(hasLoaded))).every(Boolean);
  await waitUntil("all members to load the certificates", all, TIMEOUT_MS);
}

test("clones a member through the replication port after its certificate is renewed", async () => {
  const lab = await MysqldLab.open();
  try {
    const options = {
      userConfig: `admin_port=${MYSQL_ADMIN_PORT}`,
      limits: { secretPollMs: 200, probeIntervalMs: 600_000 },
    };
    const donor = await lab.memberWithData(1, options);
    const copied = await lab.memberWithData(2, options);
    const { name: _, ...known } = await startFirstTerm(donor, [copied]);
    await waitUntil("the replication port", () => donor.mysql.snapshot().membersPort === MYSQL_ADMIN_PORT);
    const replicationPort = { host: donor.host, port: MYSQL_ADMIN_PORT };
    const loads = (): number =>
      donor.logLines.filter((line) => /^loaded the replication certificate/.test(line)).length;
    const before = loads();
    await renewLoopbackCertificate(join(lab.directory, "tls"), { commonName: "renewed" });
    await waitUntil("the certificate to be loaded", () => loads() > before, TIMEOUT_MS);
    expect(readPresentedCommonName(replicationPort)).toBe("renewed");
    lab.addressOverrides.set(donor.id, replicationPort);
    expect(await copied.run(1, { name: "clone", donor: donor.id, ...known })).toMatchObject({
      type: "cloned",
    });
    expect(await copied.run(1, { name: "follow", ...known })).toEqual({ type: "followed", term: 1 });
    await waitUntil("the source's port", () => copied.mysql.snapshot().sourcePort === MYSQL_ADMIN_PORT);
  } finally {
    await lab.close();
  }
});
