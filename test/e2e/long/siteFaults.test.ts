/**
 * Injects random faults during site switchovers, with the real controller. Eight clients write through both
 * Services, and one client per mysqld increments a shared counter. `N` sets the number of faults and `SEED`
 * their sequence; `FROM=41` skips the first 40.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { names } from "../../../api/kinds/names";
import type { SiteStatus } from "../../../api/wire/site";
import { appAccess } from "../../../testkit/clients/access";
import { Counter, MAKE_COUNTER, READ_COUNTER } from "../../../testkit/clients/counter";
import { connectTo } from "../../../testkit/clients/member";
import type { Writers } from "../../../testkit/clients/writers";
import { readCluster, readMembers, readPods, type ClusterRef } from "../../../testkit/cluster/read";
import { primaryOf } from "../../../testkit/cluster/view";
import { setting } from "../../../testkit/command/setting";
import { prepareFault, type Inject, type PodFault } from "../../../testkit/faults/inject";
import { random } from "../../../testkit/random";
import { sleep, waitFor } from "../../../testkit/waits";
import { query } from "../backups";
import { dump } from "../evidence";
import { leaderOf } from "../members";
import { WHOLE_MS } from "../shop";
import { BOTH_SITES, EAST, linkPodOf, makeBothSites, moveManifests, removeBothSites } from "../sites";
import { typed, WEST, writingToBoth } from "../sites";

const [N, SEED, FROM] = [setting("N", 6), setting("SEED", 1), setting("FROM", 1)];
const MOST_MS = 300_000 + N * 90_000;

/** The states of the writable site that trigger a fault. `before` is its status before the request. */
const STEPS: Readonly<Record<string, (now: SiteStatus, before: SiteStatus) => boolean>> = {
  "switchover requested": () => true,
  "writes blocked": ({ phase }, before) => phase !== before.phase,
  "new writable site recorded": ({ epoch }, before) => epoch > before.epoch,
  "old site replicating": ({ phase }) => phase === "follows",
};

/** A writable cluster reports no site status before its first switchover. */
const NEVER_CHANGED: SiteStatus = { phase: "writes", epoch: 0 };

const next = random(SEED);
const pick = <T>(all: readonly T[]): T => all[Math.floor(next() * all.length)];
const INCIDENTS = Array.from({ length: N }, (_, at) => ({
  number: at + 1,
  fault: pick<PodFault>(["mysqld-sigkill", "pod-frozen", "cable-pulled"]),
  side: pick(["writer", "follower"]),
  part: pick(["primary", "primary", "every member", "link"]),
  step: pick(Object.keys(STEPS)),
  by: pick(["promote", "manifests"]),
  // The longest duration exceeds the timeout after which the old site resumes writes.
  awayMs: pick([0, 2_000, 11_000]),
})).slice(FROM - 1);
type Incident = (typeof INCIDENTS)[number];

const otherOf = (site: ClusterRef): ClusterRef => (site === EAST ? WEST : EAST);

async function dataPodsOf(site: ClusterRef) {
  return (await readPods(site)).filter(({ instance }) => instance !== names.witness(site.name));
}

async function connectAt(site: ClusterRef, instance: string) {
  const pod = (await dataPodsOf(site)).find((one) => one.instance === instance);
  return connectTo(await appAccess(site), pod?.ip ?? "", 2_000);
}

/** Waits until the sites converge without intervention, and returns the writable one. */
function settled(writers: Writers): Promise<ClusterRef> {
  return waitFor(
    "one writable site and one replicating site",
    { deadlineMs: WHOLE_MS, everyMs: 500 },
    async () => {
      const [east, west] = await Promise.all([readCluster(EAST), readCluster(WEST)]);
      const writer = east?.spec.replicaOf === undefined ? EAST : WEST;
      const [writes, follows] = await Promise.all([leaderOf(writer), leaderOf(otherOf(writer))]);
      const state = (writer === EAST ? west : east)?.status?.replicaOf?.state;
      const pods = [...(await readPods(EAST)), ...(await readPods(WEST))];
      const said = [
        (writes.site ?? NEVER_CHANGED).phase,
        follows.site?.isCurrent,
        state,
        pods.every(({ ready }) => ready),
      ].join();
      if (said !== "writes,true,Following,true") return `${writer.name} should be writable: ${said}`;
      await writers.awaitOk(Date.now(), 30_000);
      return { value: writer };
    },
  );
}

/** Only the replica cluster has a link pod. That pod has no mysqld, so its fault is always a partition. */
async function prepare({ fault, side, part }: Incident, from: ClusterRef): Promise<readonly Inject[]> {
  const site = side === "writer" && part !== "link" ? from : otherOf(from);
  const target = { namespace: site.namespace, node: "", processes: ["mysqld", "agent"] as const };
  if (part === "link") return [await prepareFault("cable-pulled", { ...target, pod: await linkPodOf(site) })];
  const { name } = await leaderOf(site);
  const pods = (await dataPodsOf(site)).filter(({ instance }) => part !== "primary" || instance === name);
  return Promise.all(pods.map((pod) => prepareFault(fault, { ...target, pod: pod.name })));
}

async function changeUnder(incident: Incident, from: ClusterRef): Promise<void> {
  // An election caused by the previous fault may still be pending.
  const [faults, { site: before = NEVER_CHANGED }, pods] = await waitFor(
    "primaries",
    { deadlineMs: WHOLE_MS },
    async () => ({
      value: await Promise.all([prepare(incident, from), leaderOf(from), dataPodsOf(from)]),
    }),
  );
  const to = otherOf(from);
  const asking = incident.by === "promote" ? typed(to, "promote") : moveManifests(to, from);
  await waitFor("both specs to request the switchover", { deadlineMs: WHOLE_MS, everyMs: 50 }, async () =>
    (await readCluster(from))?.spec.replicaOf
      ? { value: undefined }
      : "the writable cluster has no spec.replicaOf",
  );
  await waitFor(incident.step, { deadlineMs: WHOLE_MS, everyMs: 15 }, async () => {
    const now = primaryOf({ members: await readMembers(pods) })?.site;
    return now && STEPS[incident.step](now, before) ? { value: undefined } : JSON.stringify(now);
  });
  const struck = await Promise.all(faults.map((inject) => inject()));
  if (struck.some(({ undo }) => undo)) await sleep(incident.awayMs);
  // The link pod is deleted when its cluster is promoted.
  const undone = Promise.all(struck.map(async ({ undo }) => undo?.()));
  await (incident.part === "link" ? undone.catch(() => undefined) : undone);
  await asking;
}

async function countedBy(site: ClusterRef, highest: number): Promise<void> {
  for (const { instance } of await dataPodsOf(site))
    await waitFor(`${instance} to have every commit`, { deadlineMs: 60_000 }, async () => {
      const connection = await connectAt(site, instance);
      const [rows] = await connection.query(READ_COUNTER).finally(() => connection.destroy());
      const has = Number((rows as { n: number }[])[0]?.n);
      return has >= highest ? { value: undefined } : `${has} of ${highest}`;
    });
}

async function goThrough(writers: Writers, counter: Counter<string>): Promise<void> {
  let writer = await settled(writers);
  for (const incident of INCIDENTS) {
    const from = writer;
    console.log(`seed ${SEED}, ${from.name} writes: ${JSON.stringify(incident)}`);
    await changeUnder(incident, from);
    writer = await settled(writers);
    expect(counter.givenTwice, "duplicate counter values").toBe(0);
    for (const site of [EAST, WEST]) await countedBy(site, counter.highest);
    console.log(
      `${writer === from ? "the same" : "the other"} site is writable; the counter is at ${counter.highest}`,
    );
  }
}

beforeAll(makeBothSites, 900_000);
afterAll(removeBothSites, 300_000);

test(
  `at most one site is writable and both keep every acknowledged row (faults: ${INCIDENTS.length}, seed: ${SEED})`,
  async () => {
    for (const statement of MAKE_COUNTER) await query(EAST, statement);
    const places = BOTH_SITES.flatMap(([site, instances]) =>
      Array.from({ length: instances }, (_, ordinal) => ({ site, place: `${site.name}-${ordinal}` })),
    );
    const counter = new Counter(
      places.map(({ site, place }) => ({ place, connect: () => connectAt(site, place) })),
    );
    const run = (writers: Writers) => goThrough(writers, counter).finally(() => counter.stop());
    await writingToBoth(BOTH_SITES, run, { maxMs: MOST_MS }).catch(async (cause: unknown) => {
      for (const site of [EAST, WEST])
        console.error(`diagnostics saved to ${await dump(site.name, site, cause)}`);
      throw cause;
    });
  },
  MOST_MS,
);
