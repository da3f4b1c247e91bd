/**
 * Random faults in the midst of changes of the writer, by real agents, mysqlds and links. Clients of both
 * sites count one row up at all times: if both took writes, or one opened without all of the other's, a
 * number would be given twice. `N=100 SEED=7`; `MEMBERS=3` lets the sites fail over.
 */
import { existsSync } from "node:fs";
import type { Connection, ResultSetHeader } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { SiteLeader } from "../../../capabilities/run/otherCluster";
import { handOver } from "../../../capabilities/sites/handOver";
import { connectApp } from "../../../testkit/process/cluster";
import { random } from "../../../testkit/random";
import { sleep, waitUntil } from "../../../testkit/waits";
import { IDS, LIMIT_MS, otherOf, TwoSites, type Site } from "../twoSites";

const [N = 0, SEED = 0, MEMBERS = 0] = Object.entries({ N: 8, SEED: 1, MEMBERS: 1 }).map(([name, usual]) =>
  Number(process.env[name] ?? usual),
);
/** Of a hand-over that nothing disturbs; a fault comes before one of them, or before its answer. */
const ORDERS = 6;
/** Longer than the writer stays closed by itself, for some. */
const AWAY_MS = [500, 3_000, 12_000];

const sites = new TwoSites(67);
const given: { readonly n: number; readonly site: Site }[] = [];
let isCounting = true;
let counting: Promise<unknown> | undefined;

async function count(site: Site): Promise<void> {
  let connection: Connection | undefined;
  for (; isCounting; await sleep(200)) {
    try {
      const endpoint = await sites.clusters[site].endpoint();
      if (endpoint === undefined) continue;
      connection ??= await connectApp(endpoint.ip);
      const sql = "UPDATE app.counter SET n = LAST_INSERT_ID(n + 1)";
      const [{ insertId }] = await connection.query<ResultSetHeader>({ sql, timeout: 20_000 });
      given.push({ n: insertId, site });
    } catch {
      connection?.destroy();
      connection = undefined;
    }
  }
  connection?.destroy();
}

interface Aim {
  readonly site: Site;
  readonly mysqld: number;
  readonly agent: number;
  readonly awayMs: number;
}

/** Each has struck when it returns, and is over when its promise resolves. */
const FAULTS: Readonly<Record<string, (aim: Aim) => Promise<unknown>>> = {
  "mysqld killed": async ({ mysqld }) => process.kill(mysqld, "SIGKILL"),
  "agent killed": async ({ agent }) => process.kill(agent, "SIGKILL"),
  async frozen({ mysqld, agent, awayMs }) {
    for (const pid of [mysqld, agent]) process.kill(pid, "SIGSTOP");
    await sleep(awayMs);
    // The supervisor may have ended them meanwhile.
    for (const pid of [mysqld, agent]) if (existsSync(`/proc/${pid}`)) process.kill(pid, "SIGCONT");
  },
  async "link cut"({ site, awayMs }) {
    await sites.cut(site);
    await sleep(awayMs);
    await sites.link(site);
  },
  "controller ended": async () => undefined,
};

beforeAll(async () => {
  await sites.start({ a: MEMBERS, b: MEMBERS });
  await sites.clusters.a.putIntent({ site: sites.followedBy("a") });
  const leader = await sites.leader("a");
  await leader.sql("CREATE TABLE app.counter (id INT PRIMARY KEY, n BIGINT NOT NULL)");
  await leader.sql("INSERT INTO app.counter VALUES (1, 0)");
  counting = Promise.all((["a", "a", "a", "a", "b", "b", "b", "b"] as const).map(count));
}, 400_000);
afterAll(async () => {
  isCounting = false;
  await counting;
  await sites.close();
});

/** Without any further order. @returns who takes writes then */
async function settled(): Promise<Site> {
  for (const cluster of Object.values(sites.clusters)) await cluster.settled({ limitMs: LIMIT_MS });
  let writer: Site | undefined;
  const before = given.length;
  const goesOn = async (): Promise<boolean> => {
    writer = given.length > before + 4 ? given.at(-1)?.site : undefined;
    return (
      writer !== undefined && (await (await sites.leader(otherOf(writer))).status()).site?.isCurrent === true
    );
  };
  await waitUntil("one takes writes, and the other follows", goesOn, LIMIT_MS);
  return writer as Site;
}

const next = random(SEED);
const pick = <T>(all: readonly T[]): T => all[Math.floor(next() * all.length)];
const incidents = Array.from({ length: N }, () => ({
  fault: pick(Object.keys(FAULTS)),
  of: pick(["writer", "follower"]),
  // The first two orders only ask.
  moment: 4 + Math.floor(next() * (2 * ORDERS - 4)),
  awayMs: pick(AWAY_MS),
}));

test.each(incidents)(
  `seed ${SEED}: $fault, of the $of, at moment $moment, for $awayMs ms`,
  async ({ fault, of, moment, awayMs }) => {
    const from = await settled();
    const to = otherOf(from);
    const site = of === "writer" ? from : to;
    const leader = await sites.leader(site);
    const aim = { site, awayMs, mysqld: await leader.mysqldPid(), agent: await leader.agentPid() };
    let now = 0;
    const struck: Promise<unknown>[] = [];
    const pass = (): void => {
      if (now++ === moment) struck.push(FAULTS[fault](aim));
      if (struck.length > 0 && fault === "controller ended") throw new Error("the controller has ended");
    };
    const disturbed = (who: Site): SiteLeader => ({
      async order(request) {
        pass();
        const answer = await sites.orders(who).order(request);
        pass();
        return answer;
      },
    });
    const outcome = await handOver(disturbed(from), { leader: disturbed(to), clusterId: IDS[to] });
    await Promise.all(struck);
    const writer = await settled();
    console.log(
      `${outcome.is}: ${writer === to ? "the other" : "the same"} writes; ${given.length} commits so far`,
    );
    const numbers = given.map(({ n }) => n);
    expect(numbers.length - new Set(numbers).size, "numbers that were given twice").toBe(0);
    for (const { instances } of Object.values(sites.clusters))
      for (const instance of instances) {
        const hasAll = async () =>
          Number((await instance.sql("SELECT n FROM app.counter"))[0]?.["n"]) >= Math.max(...numbers);
        await waitUntil(`${instance.host} has every commit`, hasAll);
      }
  },
  400_000,
);
