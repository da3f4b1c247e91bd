/** Changes the application and root passwords at two remote sites, whose kubelets are slow, and moves the writer. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { ANNOTATION } from "../../../../api/kinds/labels";
import { SiteController } from "../../../kit/controller/siteController";
import { createLoopbackAgentClient } from "../../../kit/process/controllerAgents";
import { acceptsLogin, mountLoginSecrets } from "../../../kit/process/mountedLogins";
import {
  getOtherSite,
  SITE_CLUSTER_IDS,
  TwoSiteHarness,
  type TestSiteName,
} from "../../../kit/process/twoSites";
import { waitFor, waitUntil } from "../../../kit/waits";

const DAY_MS = 86_400_000;
const sites = new TwoSiteHarness(133);
const controllers = {} as Record<TestSiteName, SiteController>;
/** The logins that have stopped working, and must never work again. */
const replaced: Login[] = [];
let clockSkewMs = 0;

type Login = readonly [user: string, password: string];

const readLogins = (site: TestSiteName): Login[] =>
  ["shop-app", "shop-root"].map((name) => [
    controllers[site].readSecret(name, "username"),
    controllers[site].readSecret(name),
  ]);

async function listAccepted(site: TestSiteName, logins: readonly Login[]): Promise<Login[]> {
  const leader = await sites.leader(site);
  const accepted = await Promise.all(logins.map((login) => acceptsLogin(leader, ...login)));
  return logins.filter((_, at) => accepted[at]);
}

/** Fails at once if a replaced password works in between. */
async function reconcileUntil(site: TestSiteName, check: () => Promise<void> | void): Promise<void> {
  const revived = await waitFor(`site ${site}`, { deadlineMs: 90_000, intervalMs: 300 }, async () => {
    await controllers[site].reconcile();
    const value = await listAccepted(site, replaced);
    if (value.length > 0) return { value };
    return Promise.resolve()
      .then(check)
      .then(() => ({ value }), String);
  });
  expect(revived).toEqual([]);
}

async function waitUntilReplicated(to: TestSiteName): Promise<void> {
  const [{ gtids } = {}] = await (await sites.leader(getOtherSite(to))).sql("SELECT @@gtid_executed gtids");
  const [{ late } = {}] = await (
    await sites.leader(to)
  ).sql(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${gtids}', 60) late`);
  expect(Number(late)).toBe(0);
}

/** Waits until the Secrets of the writer work and `former` does not, at both sites. */
async function completeChange(site: TestSiteName, former: readonly Login[]): Promise<void> {
  await reconcileUntil(site, async () => {
    await mountLoginSecrets(sites.clusters[site], (name, key) => controllers[site].readSecret(name, key));
    expect(await listAccepted(site, [...readLogins(site), ...former])).toEqual(readLogins(site));
  });
  replaced.push(...former);
}

/** The Secrets must show these logins, although the mounted ones are outdated when the primary first reads them. */
async function expectPromotedLogins(site: TestSiteName, current: readonly Login[]): Promise<void> {
  const leader = await sites.leader(site);
  await waitUntil("the first provisioning", async () => !(await leader.status()).needsAccountProvisioning);
  await reconcileUntil(site, async () => {
    expect(readLogins(site)).toEqual(current);
    expect(await listAccepted(site, current)).toEqual(current);
    expect(controllers[site].readSecret("shop-app", "uri")).toContain(`:${current[0]?.[1]}@`);
    expect(controllers[site].observed.accounts?.requeueAfterMs).toBeUndefined();
  });
}

beforeAll(async () => {
  await sites.start({ a: 1, b: 1 });
  await sites.waitUntilCaughtUp("b");
  for (const site of ["a", "b"] as const) {
    controllers[site] = new SiteController({
      agents: createLoopbackAgentClient(sites.clusters[site]),
      clusterId: SITE_CLUSTER_IDS[site],
      peerId: SITE_CLUSTER_IDS[getOtherSite(site)],
      readLeader: async () => (await sites.leader(site)).status(),
      now: () => new Date(Date.now() + clockSkewMs),
    });
    await controllers[site].reconcile();
  }
}, 400_000);
afterAll(() => sites.close());

test("a planned promotion keeps the passwords that were edited at the source", async () => {
  const former = readLogins("a");
  controllers.a.editSecret("shop-app", { password: "edited-app" });
  controllers.a.editSecret("shop-root", { password: "edited-root" });
  await completeChange("a", former);
  await sites.switchOverTo("b");
  await expectPromotedLogins("b", readLogins("a"));
}, 300_000);

test("an edit after the promotion takes effect, and survives the way back with its new user name", async () => {
  await sites.waitUntilCaughtUp("a");
  await controllers.a.reconcile();
  const former = readLogins("b");
  controllers.b.editSecret("shop-app", { password: "edited-at-b" });
  controllers.b.editSecret("shop-root", { password: "root-at-b" });
  await completeChange("b", former);
  controllers.b.editSecret("shop-app", { username: "web", password: "of-web" });
  await completeChange("b", []);
  await sites.switchOverTo("a");
  await expectPromotedLogins("a", readLogins("b"));
  await completeChange("a", []);
}, 300_000);

test("a forced promotion keeps a compromise and the overlap of a rotation, and ends that overlap on time", async () => {
  await sites.waitUntilCaughtUp("b");
  await controllers.b.reconcile();
  const { a, b } = controllers;
  const [leaked] = readLogins("a");
  const annotations = { [ANNOTATION.compromised]: new Date().toISOString() };
  a.kube.update(a.findSecret("shop-app"), { metadata: { annotations } });
  await completeChange("a", [leaked]);
  a.applyCluster({ passwords: { rotate: "30d" } });
  await a.reconcile();
  clockSkewMs += 31 * DAY_MS;
  const overlapping = readLogins("a");
  await reconcileUntil("a", async () => {
    expect(readLogins("a").filter((login, at) => login[1] === overlapping[at]?.[1])).toEqual([]);
    const [primary] = sites.clusters.a.instances;
    const { body } = await primary.requestAgent("GET", "/v1/accounts");
    await a.reconcile();
    expect(await primary.requestAgent("GET", "/v1/accounts")).toMatchObject({ body });
    expect(JSON.parse(body)).toMatchObject({ isComplete: true });
  });
  await waitUntilReplicated("b");
  await sites.stopLink("b");
  b.applyCluster({ replicaOf: undefined });
  b.restart();
  const epoch = (await sites.waitForStatus("b", () => true)).epoch + 1;
  const promote = () => sites.createSiteClient("b").order({ do: "take", epoch });
  await sites.waitForStatus("b", ({ phase }) => phase === "writes", promote);
  await expectPromotedLogins("b", readLogins("a"));
  expect(await listAccepted("b", overlapping)).toEqual(overlapping);
  clockSkewMs += 2 * DAY_MS;
  await completeChange("b", overlapping);
}, 300_000);
