/** Deletes the cluster and creates it again. After a refusal, the administrator does what the message says. */
import { isDeepStrictEqual } from "node:util";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { MySQLBackup } from "../../../../api/kinds/mysqlbackup";
import { Violation } from "../rules";
import type { Fields } from "../schema";
import { deleteObject, endFaults } from "./faults";
import { listVoterIds } from "./members";
import { MAX_WAIT_MOMENTS, type World } from "./world";

/** Deletes the cluster if it still exists, and returns whether it is gone. */
async function removeCluster(world: World): Promise<boolean> {
  if (!world.cluster?.metadata.deletionTimestamp) await deleteObject(world, world.cluster);
  await world.wait(MAX_WAIT_MOMENTS, () => !world.cluster);
  return !world.cluster;
}

/** Returns the denial, if any. */
const createCluster = (world: World, bootstrap: unknown, annotations?: Record<string, string>) =>
  world.request({
    verb: "create",
    kind: "MySQLCluster",
    name: "shop",
    annotations,
    spec: { ...world.spec, stopped: false, bootstrap },
  });

function assertAccepted(denial: string | undefined): void {
  if (denial !== undefined) throw new Violation("the cluster cannot be re-created", denial);
}

export async function recreate(world: World): Promise<void> {
  if (await removeCluster(world)) assertAccepted(await createCluster(world, world.spec["bootstrap"]));
}

/** Returns the denial. Only the request that the data came from may start on the volumes. */
async function requestOnVolumes(world: World, bootstrap: Fields): Promise<string | undefined> {
  const denial = await createCluster(world, bootstrap);
  if (denial === undefined && !isDeepStrictEqual(bootstrap, world.dataOrigin))
    throw new Violation("a new cluster serves other data than it asked for", JSON.stringify(bootstrap));
  return denial;
}

async function keepData(world: World, denial: string | undefined): Promise<void> {
  if (denial === undefined) return;
  assertAccepted(denial.includes("without spec.bootstrap.") ? await createCluster(world, undefined) : denial);
}

export async function recreateWithBootstrap(world: World, bootstrap: Fields): Promise<void> {
  if (await removeCluster(world)) await keepData(world, await requestOnVolumes(world, bootstrap));
}

export async function recreateOnOldVolumes(world: World): Promise<void> {
  endFaults(world);
  if (!(await removeCluster(world))) return;
  const listClaims = () => world.server.all("PersistentVolumeClaim");
  const hasAny = (key: string) =>
    listClaims().some(({ metadata }) => metadata.annotations?.[key] !== undefined);
  for (const claim of listClaims())
    world.server.update(claim, { metadata: { annotations: { [ANNOTATION.dataOrigin]: null } } });
  const denial = await createCluster(world, world.spec["bootstrap"]);
  // Once the restored volume has been replaced, nothing says where the data came from.
  if (hasAny(ANNOTATION.restoredData)) assertAccepted(denial);
  await keepData(world, denial);
  await world.wait(MAX_WAIT_MOMENTS, () => hasAny(ANNOTATION.dataOrigin));
}

/** Shows the ledger a committed swap that no primary will ever serve, so that its report is still checked. */
function inspectRetainedVolumes({ server, agents, ledger }: World): void {
  const clusterId = server.findByName("Secret", "shop-system")?.metadata.annotations?.[ANNOTATION.clusterId];
  // The other members have yet to clone the data.
  const voters = agents.volumes.filter(
    (one) => one.durable.clusterId === clusterId && listVoterIds(one).includes(one.durable.memberId),
  );
  if (voters.length === 0 && !ledger.servedClusterIds.has(clusterId)) ledger.recordLossOfSwappedData();
  for (const { name, data } of voters) if (data.openedAs !== clusterId) ledger.checkPrimary(name, data.rows);
}

async function createWithConsent(world: World, bootstrap: Fields): Promise<void> {
  const denial = await createCluster(world, bootstrap);
  const [, consent] = /add the annotation (\S+):/.exec(denial ?? "") ?? [];
  assertAccepted(
    consent ? await createCluster(world, bootstrap, { [consent]: world.server.timestamp }) : denial,
  );
}

/** This waits for the restored data, so that no later step can delete the only copy. */
export async function restoreUnderSameName(world: World, backup: MySQLBackup | undefined): Promise<void> {
  if (backup?.status?.phase !== "Succeeded" || backup.metadata.deletionTimestamp) return;
  endFaults(world);
  if (!(await removeCluster(world))) return;
  inspectRetainedVolumes(world);
  const { server } = world;
  const bootstrap = { restore: { backup: backup.metadata.name } };
  const isRepeated = isDeepStrictEqual(bootstrap, world.dataOrigin);
  const denial = isRepeated ? undefined : await requestOnVolumes(world, bootstrap);
  const named = /kubectl delete pvc (.*) -n/.exec(denial ?? "")?.[1]?.split(" ");
  for (const claim of server.all("PersistentVolumeClaim"))
    if (isRepeated || named?.includes(claim.metadata.name)) await deleteObject(world, claim);
  world.ledger.recordBootstrap(backup.metadata.name);
  world.dataOrigin = bootstrap;
  await world.wait(MAX_WAIT_MOMENTS, () => world.agents.volumes.length === 0);
  await createWithConsent(world, bootstrap);
  await world.wait(MAX_WAIT_MOMENTS, () => world.agents.primaries.length > 0);
}
