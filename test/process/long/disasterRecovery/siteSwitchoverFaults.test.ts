/**
 * Injects random faults during site switchovers, with real agents, mysqld processes and links. Clients at
 * both sites continuously increment one row. Configure with `N=100 SEED=7`. `MEMBERS=1` is lighter, but then
 * neither site can fail over.
 */
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { SitePrimaryClient } from "../../../../capabilities/core/lookups/siteClients";
import { switchOverSites } from "../../../../capabilities/failover/sites/siteSwitchover";
import { CounterWorkload, CREATE_COUNTER_STATEMENTS, READ_COUNTER_SQL } from "../../../kit/clients/counter";
import { freezeInCgroup } from "../../../kit/faults/cgroupFreezer";
import { connectAsApplication } from "../../../kit/process/cluster";
import { createSeededRandom } from "../../../kit/random";
import { sleep, waitUntil } from "../../../kit/waits";
import {
  SITE_CLUSTER_IDS,
  SITE_WAIT_TIMEOUT_MS,
  getOtherSite,
  TwoSiteHarness,
  type TestSiteName,
} from "../../../kit/process/twoSites";

const [N = 0, SEED = 0, MEMBERS = 0] = Object.entries({ N: 8, SEED: 1, MEMBERS: 3 }).map(([name, usual]) =>
  Number(process.env[name] ?? usual),
);
/** The number of requests in an undisturbed switchover. A fault precedes one request or its response. */
const SWITCHOVER_REQUESTS = 7;
/** Some outages last longer than the timeout after which the primary site resumes writes. */
const OUTAGE_DURATIONS_MS = [500, 3_000, 12_000];

const sites = new TwoSiteHarness(67);
let counter: CounterWorkload<TestSiteName>;

async function connectAt(site: TestSiteName): Promise<Connection> {
  const endpoint = await sites.clusters[site].endpoint();
  if (endpoint === undefined) throw new Error(`${site} has no primary`);
  return connectAsApplication(endpoint.ip);
}

interface FaultTarget {
  readonly site: TestSiteName;
  readonly mysqldPid: number;
  readonly agentPid: number;
  readonly outageMs: number;
}

/** Each function injects its fault before returning, and resolves when the fault is over. */
const FAULTS: Readonly<Record<string, (target: FaultTarget) => Promise<unknown>>> = {
  "mysqld killed": async ({ mysqldPid }) => process.kill(mysqldPid, "SIGKILL"),
  "agent killed": async ({ agentPid }) => process.kill(agentPid, "SIGKILL"),
  async frozen({ mysqldPid, agentPid, outageMs }) {
    const thaw = freezeInCgroup([mysqldPid, agentPid]);
    await sleep(outageMs);
    thaw();
  },
  async "link cut"({ site, outageMs }) {
    await sites.stopLink(site);
    await sleep(outageMs);
    await sites.link(site);
  },
  "controller crashed": async () => undefined,
};

beforeAll(async () => {
  await sites.start({ a: MEMBERS, b: MEMBERS });
  await sites.clusters.a.putIntent({ site: sites.getSourceSettings("a") });
  const leader = await sites.leader("a");
  for (const statement of CREATE_COUNTER_STATEMENTS) await leader.sql(statement);
  const locations = ["a", "a", "a", "a", "b", "b", "b", "b"] as const;
  counter = new CounterWorkload(
    locations.map((location) => ({ location, connect: () => connectAt(location) })),
  );
}, 400_000);
afterAll(async () => {
  await counter?.stop();
  await sites.close();
});

/** Waits, without sending requests, until one site accepts writes, and returns it. */
async function waitForStableSites(): Promise<TestSiteName> {
  for (const cluster of Object.values(sites.clusters))
    await cluster.waitForPrimary({ limitMs: SITE_WAIT_TIMEOUT_MS });
  let writer: TestSiteName | undefined;
  const { returnedValues } = counter;
  const before = returnedValues.length;
  const hasRecovered = async (): Promise<boolean> => {
    writer = returnedValues.length > before + 4 ? returnedValues.at(-1)?.location : undefined;
    return (
      writer !== undefined &&
      (await (await sites.leader(getOtherSite(writer))).status()).site?.isCurrent === true
    );
  };
  await waitUntil("one writable site and one current standby", hasRecovered, SITE_WAIT_TIMEOUT_MS);
  return writer as TestSiteName;
}

const next = createSeededRandom(SEED);
const pick = <T>(all: readonly T[]): T => all[Math.floor(next() * all.length)];
const incidents = Array.from({ length: N }, () => ({
  fault: pick(Object.keys(FAULTS)),
  victim: pick(["writer", "follower"]),
  // The first three requests are read-only.
  faultPoint: 6 + Math.floor(next() * (2 * SWITCHOVER_REQUESTS - 6)),
  outageMs: pick(OUTAGE_DURATIONS_MS),
}));

test.each(incidents)(
  `a site switchover loses no commit (seed ${SEED}): $fault on the $victim at fault point $faultPoint for $outageMs ms`,
  async ({ fault, victim, faultPoint, outageMs }) => {
    const from = await waitForStableSites();
    const to = getOtherSite(from);
    const site = victim === "writer" ? from : to;
    const leader = await sites.leader(site);
    const target = { site, outageMs, mysqldPid: await leader.mysqldPid(), agentPid: await leader.agentPid() };
    let now = 0;
    const injected: Promise<unknown>[] = [];
    const passFaultPoint = (): void => {
      if (now++ === faultPoint) injected.push(FAULTS[fault](target));
      if (injected.length > 0 && fault === "controller crashed") throw new Error("injected controller crash");
    };
    const withFaultInjection = (site: TestSiteName): SitePrimaryClient => ({
      async order(request) {
        passFaultPoint();
        const response = await sites.createSiteClient(site).order(request);
        passFaultPoint();
        return response;
      },
    });
    const attempt = () => {
      now = 0;
      return switchOverSites(withFaultInjection(from), {
        leader: withFaultInjection(to),
        clusterId: SITE_CLUSTER_IDS[to],
      });
    };
    let outcome = await attempt();
    // While the standby lags, a switchover stops before it reaches the fault point.
    for (let retries = 10; retries > 0 && injected.length === 0; retries--) outcome = await attempt();
    expect(injected.length, `faults injected before ${JSON.stringify(outcome)}`).toBe(1);
    await Promise.all(injected);
    const writer = await waitForStableSites();
    console.log(
      `${outcome.kind}: the ${writer === to ? "new" : "original"} site is writable, ${counter.returnedValues.length} commits so far`,
    );
    const { highestValue } = counter;
    expect(counter.duplicateCount, "duplicate counter values").toBe(0);
    for (const { instances } of Object.values(sites.clusters))
      for (const instance of instances) {
        const hasAll = async () => Number((await instance.sql(READ_COUNTER_SQL))[0]?.["n"]) >= highestValue;
        await waitUntil(`${instance.host} has every commit`, hasAll);
      }
  },
  400_000,
);
