/**
 * Injects random faults during site switchovers, with the real controller. Eight clients write through both
 * Services, and one client per mysqld increments a shared counter. `N` sets the number of faults and `SEED`
 * their sequence; `FROM=41` skips the first 40.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { resourceNames } from "../../../../api/kinds/names";
import type { SiteReplicationStatus } from "../../../../api/wire/site";
import { readApplicationCredentials } from "../../../kit/clients/access";
import { CounterWorkload, CREATE_COUNTER_STATEMENTS, READ_COUNTER_SQL } from "../../../kit/clients/counter";
import { connectWithCredentials } from "../../../kit/clients/member";
import type { WriteLoadGenerator } from "../../../kit/clients/writers";
import {
  readCluster,
  readMemberStatuses,
  readInstancePods,
  type ClusterRef,
} from "../../../kit/cluster/read";
import { findWritablePrimary } from "../../../kit/cluster/snapshot";
import { readPositiveNumberFromEnv } from "../../../kit/command/environment";
import { preparePodFault, type PreparedFaultInjector, type PodFaultName } from "../../../kit/faults/inject";
import { createSeededRandom } from "../../../kit/random";
import { sleep, waitFor } from "../../../kit/waits";
import { queryPrimary } from "../../support/backups";
import { saveFailureDiagnostics } from "../../support/diagnostics";
import { readPrimaryStatus } from "../../support/members";
import { HEALTHY_TIMEOUT_MS } from "../../support/sharedCluster";
import {
  SITE_INSTANCE_COUNTS,
  EAST_CLUSTER,
  findReplicationLinkPod,
  createSiteClusters,
  switchSitesByManifest,
  deleteSiteClusters,
} from "../../support/replicaClusters";
import { tryPluginCommand, WEST_CLUSTER, runWithWritersOnBothSites } from "../../support/replicaClusters";

const [N, SEED, FROM] = [
  readPositiveNumberFromEnv("N", 6),
  readPositiveNumberFromEnv("SEED", 1),
  readPositiveNumberFromEnv("FROM", 1),
];
const TEST_TIMEOUT_MS = 300_000 + N * 90_000;

/** The states of the writable site that trigger a fault. `before` is its status before the request. */
const STEPS: Readonly<
  Record<string, (now: SiteReplicationStatus, before: SiteReplicationStatus) => boolean>
> = {
  "switchover requested": () => true,
  "writes blocked": ({ phase }, before) => phase !== before.phase,
  "new writable site recorded": ({ epoch }, before) => epoch > before.epoch,
  "old site replicating": ({ phase }) => phase === "follows",
};

/** A writable cluster reports no site status before its first switchover. */
const NEVER_CHANGED: SiteReplicationStatus = { phase: "writes", epoch: 0 };

const next = createSeededRandom(SEED);
const pick = <T>(all: readonly T[]): T => all[Math.floor(next() * all.length)];
const INCIDENTS = Array.from({ length: N }, (_, at) => ({
  number: at + 1,
  fault: pick<PodFaultName>(["mysqld-sigkill", "pod-frozen", "cable-pulled"]),
  side: pick(["writer", "follower"]),
  part: pick(["primary", "primary", "every member", "link"]),
  step: pick(Object.keys(STEPS)),
  by: pick(["promote", "manifests"]),
  // The longest duration exceeds the timeout after which the old site resumes writes.
  outageMs: pick([0, 2_000, 11_000]),
})).slice(FROM - 1);
type Incident = (typeof INCIDENTS)[number];

const getOtherSite = (site: ClusterRef): ClusterRef => (site === EAST_CLUSTER ? WEST_CLUSTER : EAST_CLUSTER);

async function listDataPods(site: ClusterRef) {
  return (await readInstancePods(site)).filter(
    ({ instance }) => instance !== resourceNames.witness(site.name),
  );
}

async function connectAt(site: ClusterRef, instance: string) {
  const pod = (await listDataPods(site)).find((one) => one.instance === instance);
  return connectWithCredentials(await readApplicationCredentials(site), pod?.ip ?? "", 2_000);
}

/** Waits until the sites converge without intervention, and returns the writable one. */
function waitForStableSites(writers: WriteLoadGenerator): Promise<ClusterRef> {
  return waitFor(
    "one writable site and one replicating site",
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 500 },
    async () => {
      const [east, west] = await Promise.all([readCluster(EAST_CLUSTER), readCluster(WEST_CLUSTER)]);
      const writer = east?.spec.replicaOf === undefined ? EAST_CLUSTER : WEST_CLUSTER;
      const [writes, follows] = await Promise.all([
        readPrimaryStatus(writer),
        readPrimaryStatus(getOtherSite(writer)),
      ]);
      const state = (writer === EAST_CLUSTER ? west : east)?.status?.replicaOf?.state;
      const pods = [...(await readInstancePods(EAST_CLUSTER)), ...(await readInstancePods(WEST_CLUSTER))];
      const observed = [
        (writes.site ?? NEVER_CHANGED).phase,
        follows.site?.isCurrent,
        state,
        pods.every(({ ready }) => ready),
      ].join();
      if (observed !== "writes,true,Following,true") return `${writer.name} should be writable: ${observed}`;
      await writers.waitForCommit(Date.now(), 30_000);
      return { value: writer };
    },
  );
}

/** Only the replica cluster has a link pod. That pod has no mysqld, so its fault is always a partition. */
async function prepare(
  { fault, side, part }: Incident,
  from: ClusterRef,
): Promise<readonly PreparedFaultInjector[]> {
  const site = side === "writer" && part !== "link" ? from : getOtherSite(from);
  const target = { namespace: site.namespace, node: "", processes: ["mysqld", "agent"] as const };
  if (part === "link")
    return [await preparePodFault("cable-pulled", { ...target, pod: await findReplicationLinkPod(site) })];
  const { name } = await readPrimaryStatus(site);
  const pods = (await listDataPods(site)).filter(({ instance }) => part !== "primary" || instance === name);
  return Promise.all(pods.map((pod) => preparePodFault(fault, { ...target, pod: pod.name })));
}

async function switchSitesWithFault(incident: Incident, from: ClusterRef): Promise<void> {
  // An election caused by the previous fault may still be pending.
  const [faults, { site: before = NEVER_CHANGED }, pods] = await waitFor(
    "primaries",
    { deadlineMs: HEALTHY_TIMEOUT_MS },
    async () => ({
      value: await Promise.all([prepare(incident, from), readPrimaryStatus(from), listDataPods(from)]),
    }),
  );
  const to = getOtherSite(from);
  const switchover =
    incident.by === "promote" ? tryPluginCommand(to, "promote") : switchSitesByManifest(to, from);
  await waitFor(
    "both specs to request the switchover",
    { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 50 },
    async () =>
      (await readCluster(from))?.spec.replicaOf
        ? { value: undefined }
        : "the writable cluster has no spec.replicaOf",
  );
  await waitFor(incident.step, { deadlineMs: HEALTHY_TIMEOUT_MS, intervalMs: 15 }, async () => {
    const now = findWritablePrimary({ members: await readMemberStatuses(pods) })?.site;
    return now && STEPS[incident.step](now, before) ? { value: undefined } : JSON.stringify(now);
  });
  const injected = await Promise.all(faults.map((inject) => inject()));
  if (injected.some(({ undo }) => undo)) await sleep(incident.outageMs);
  // The link pod is deleted when its cluster is promoted.
  const undone = Promise.all(injected.map(async ({ undo }) => undo?.()));
  await (incident.part === "link" ? undone.catch(() => undefined) : undone);
  await switchover;
}

async function waitForCounter(site: ClusterRef, highest: number): Promise<void> {
  for (const { instance } of await listDataPods(site))
    await waitFor(`${instance} to have every commit`, { deadlineMs: 60_000 }, async () => {
      const connection = await connectAt(site, instance);
      const [rows] = await connection.query(READ_COUNTER_SQL).finally(() => connection.destroy());
      const actual = Number((rows as { n: number }[])[0]?.n);
      return actual >= highest ? { value: undefined } : `${actual} of ${highest}`;
    });
}

async function runIncidents(writers: WriteLoadGenerator, counter: CounterWorkload<string>): Promise<void> {
  let writer = await waitForStableSites(writers);
  for (const incident of INCIDENTS) {
    const from = writer;
    console.log(`seed ${SEED}, ${from.name} writes: ${JSON.stringify(incident)}`);
    await switchSitesWithFault(incident, from);
    writer = await waitForStableSites(writers);
    expect(counter.duplicateCount, "duplicate counter values").toBe(0);
    for (const site of [EAST_CLUSTER, WEST_CLUSTER]) await waitForCounter(site, counter.highestValue);
    console.log(
      `${writer === from ? "the same" : "the other"} site is writable; the counter is at ${counter.highestValue}`,
    );
  }
}

beforeAll(createSiteClusters, 900_000);
afterAll(deleteSiteClusters, 300_000);

test(
  `at most one site is writable and both keep every acknowledged row (faults: ${INCIDENTS.length}, seed: ${SEED})`,
  async () => {
    for (const statement of CREATE_COUNTER_STATEMENTS) await queryPrimary(EAST_CLUSTER, statement);
    const locations = SITE_INSTANCE_COUNTS.flatMap(([site, instances]) =>
      Array.from({ length: instances }, (_, ordinal) => ({ site, location: `${site.name}-${ordinal}` })),
    );
    const counter = new CounterWorkload(
      locations.map(({ site, location }) => ({ location, connect: () => connectAt(site, location) })),
    );
    const run = (writers: WriteLoadGenerator) => runIncidents(writers, counter).finally(() => counter.stop());
    await runWithWritersOnBothSites(SITE_INSTANCE_COUNTS, run, { maxMs: TEST_TIMEOUT_MS }).catch(
      async (cause: unknown) => {
        for (const site of [EAST_CLUSTER, WEST_CLUSTER])
          console.error(`diagnostics saved to ${await saveFailureDiagnostics(site.name, site, cause)}`);
        throw cause;
      },
    );
  },
  TEST_TIMEOUT_MS,
);
