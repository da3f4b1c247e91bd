/** The steps of the restore model, by name. A step that does not apply to the current state does nothing. */
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { MySQLBackup } from "../../../../api/kinds/mysqlbackup";
import type { Pod } from "../../../../lib/kube/objects";
import type { Fields } from "../schema";
import { isJobPod } from "../simulated/workloads";
import { formatGtid, TABLES } from "./data";
import { cordonAndEvict, deleteObject, endFaults, loseNode, loseVolume } from "./faults";
import { awaitsConclusion, FIRST_BACKUP, type World } from "./world";

export type Steps = Readonly<Record<string, (world: World) => unknown>>;

/** A wait ends after this many moments, because a fault can cause endless retries. */
const MAX_WAIT_MOMENTS = 40;

const forEach = <T>(values: readonly T[], build: (value: T) => Steps): Steps =>
  Object.assign({}, ...values.map(build));

/** Returns the name of the object, unless admission has rejected it. */
async function create(world: World, kind: string, spec: Fields): Promise<string | undefined> {
  const name = `${spec["type"] ?? kind.replace("MySQL", "").toLowerCase()}-${world.transcript.length}`;
  return (await world.submit({ verb: "create", kind, name, spec: { cluster: "shop", ...spec } }))
    ? name
    : undefined;
}

const operate = (world: World, type: string, options?: Fields) =>
  create(world, "MySQLOperation", { type, [type]: options });
const patchCluster = (world: World, spec: Fields) =>
  world.cluster && world.submit({ verb: "patch", kind: "MySQLCluster", name: "shop", spec });
const findLastBackup = ({ server }: World) => server.all<MySQLBackup>("MySQLBackup").at(-1);

async function restore(
  world: World,
  tables: readonly string[],
  spec: Fields = {},
  lastWrite?: number,
): Promise<void> {
  const backup = findLastBackup(world)?.metadata.name ?? FIRST_BACKUP;
  const to = lastWrite === undefined ? undefined : { gtid: formatGtid(lastWrite) };
  const name = await create(world, "MySQLRestore", { backup, confirm: "shop", to, ...spec });
  if (name !== undefined) world.ledger.recordRestore(name, tables, lastWrite ?? backup);
}

async function conclude(world: World, conclusion: "accept" | "revert"): Promise<void> {
  const name = world.openRestores.find(awaitsConclusion)?.metadata.name;
  if (name === undefined) return;
  const isAccepted = await world.submit({
    verb: "patch",
    kind: "MySQLRestore",
    name,
    spec: { conclude: conclusion },
  });
  if (isAccepted && conclusion === "revert") world.ledger.recordRevertRequest(name);
}

/** Deletes the cluster if it still exists, and returns whether it is gone. */
async function removeCluster(world: World): Promise<boolean> {
  if (!world.cluster?.metadata.deletionTimestamp) await deleteObject(world, world.cluster);
  await world.wait(MAX_WAIT_MOMENTS, () => !world.cluster);
  return !world.cluster;
}

async function recreate(world: World, fields: Fields = {}): Promise<void> {
  if (await removeCluster(world))
    await world.submit({
      verb: "create",
      kind: "MySQLCluster",
      name: "shop",
      spec: { ...world.spec, stopped: false, ...fields },
    });
}

const BOOTSTRAP = { bootstrap: { restore: { backup: FIRST_BACKUP } } };

/** Shows the ledger a committed swap that no primary will ever serve, so that its report is still checked. */
function inspectRetainedVolumes({ server, agents, ledger }: World): void {
  const clusterId = server.findByName("Secret", "shop-system")?.metadata.annotations?.[ANNOTATION.clusterId];
  for (const { name, undo, data } of agents.volumes)
    if (undo?.clusterId === clusterId && data.openedAs !== clusterId) ledger.checkPrimary(name, data.rows);
}

/** This waits for the restored data, so that no later step can delete the only copy. */
async function recreateWithoutVolumes(world: World): Promise<void> {
  const backup = world.server.findByName("MySQLBackup", FIRST_BACKUP);
  if (!backup || backup.metadata.deletionTimestamp) return;
  endFaults(world);
  if (!(await removeCluster(world))) return;
  inspectRetainedVolumes(world);
  for (const claim of world.server.all("PersistentVolumeClaim")) await deleteObject(world, claim);
  world.ledger.recordBootstrap(FIRST_BACKUP);
  await world.wait(MAX_WAIT_MOMENTS, () => world.agents.volumes.length === 0);
  await recreate(world, BOOTSTRAP);
  await world.wait(MAX_WAIT_MOMENTS, () => world.agents.primaries.length > 0);
}

const findRestoringInstance = ({ openRestores, agents }: World): string =>
  openRestores[0]?.status?.instance ?? agents.primaries[0]?.name ?? "shop-0";

const INSTANCES = Object.entries<(world: World) => string>({
  "the restoring member": findRestoringInstance,
  "another member": (world) => (findRestoringInstance(world) === "shop-0" ? "shop-2" : "shop-0"),
});

const findPod = ({ server }: World, instance: string) => server.findByName<Pod>("Pod", `${instance}-0`);
const findJobPod = ({ server }: World) => server.all<Pod>("Pod").filter(isJobPod).at(-1);
const ORDERS = [{ database: "sales", name: "orders" }];

export const IN_PLACE_RESTORES: Steps = {
  "restore the cluster": (world) => restore(world, TABLES),
  "restore the cluster to a point in time": (world) => restore(world, TABLES, {}, world.ledger.lastWrite - 1),
  "restore the cluster from a path": (world) =>
    restore(world, TABLES, { backup: undefined, store: "main", path: findLastBackup(world)?.status?.path }),
};

export const PARTIAL_RESTORES: Steps = {
  "restore a database": (world) => restore(world, ["sales.orders", "sales.items"], { databases: ["sales"] }),
  "restore a table": (world) =>
    restore(world, ["sales.orders"], { tables: ORDERS }, world.ledger.lastWrite - 1),
  "restore a copy of a table": (world) => restore(world, [], { tables: ORDERS, into: "copies" }),
};

export const CONCLUSIONS: Steps = {
  accept: (world) => conclude(world, "accept"),
  revert: (world) => conclude(world, "revert"),
};

/** None of these steps may make a backup fail. */
export const ROUTINE_WORK: Steps = {
  "back up": (world) => create(world, "MySQLBackup", {}),
  restart: (world) => operate(world, "restart"),
  "change the pod template": (world) =>
    patchCluster(world, { pod: { env: [{ name: "REVISION", value: String(world.transcript.length) }] } }),
  "switch over": (world) => operate(world, "switchover"),
};

export const CHANGES: Steps = {
  ...forEach([1, 3], (instances) => ({
    [`scale to ${instances}`]: (world) => patchCluster(world, { instances }),
  })),
  ...forEach(INSTANCES, ([label, find]) => ({
    [`rebuild ${label}`]: (world) => operate(world, "rebuild", { instances: [find(world)] }),
  })),
  "set spec.stopped": (world) => patchCluster(world, { stopped: true }),
  stop: (world) => operate(world, "stop"),
  start: (world) => operate(world, "start"),
};

export const CANCELLATIONS: Steps = {
  "delete the restore": (world) => deleteObject(world, world.openRestores[0]),
  "delete the cluster": (world) => deleteObject(world, world.cluster),
  "re-create the cluster": (world) => recreate(world),
};

export const DELETIONS: Steps = {
  ...forEach(
    [
      "MySQLBackup",
      "MySQLRestore",
      "MySQLOperation",
      "MySQLUser",
      "Job",
      "ConfigMap",
      "Service",
      "ServiceAccount",
    ],
    (kind) => ({
      [`delete the last ${kind}`]: (world) => deleteObject(world, world.server.all(kind).at(-1)),
    }),
  ),
  ...forEach(INSTANCES, ([label, find]) => ({
    [`delete the pod of ${label}`]: (world) => deleteObject(world, findPod(world, find(world))),
    [`delete the StatefulSet of ${label}`]: (world) =>
      deleteObject(world, world.server.findByName("StatefulSet", find(world))),
    [`delete the volume of ${label}`]: (world) => loseVolume(world, findPod(world, find(world))),
  })),
  "delete the pod of a Job": (world) => deleteObject(world, findJobPod(world)),
  "re-create the cluster with bootstrap.restore": (world) => recreate(world, BOOTSTRAP),
  "re-create the cluster from a backup, without its volumes": recreateWithoutVolumes,
};

export const ABSENCES: Steps = {
  ...forEach(INSTANCES, ([label, find]) => ({
    [`keep ${label} unscheduled`]: (world) => cordonAndEvict(world, findPod(world, find(world))),
    [`lose the node of ${label}`]: (world) => loseNode(world, findPod(world, find(world))),
  })),
  "lose the node of a Job": (world) => loseNode(world, findJobPod(world)),
  "lock the tables": (world) => (world.programs.areTablesLocked = true),
};

export const CONTROLLER_FAULTS: Steps = {
  ...forEach([0, 1, 2, 3, 4, 6], (count) => ({
    [`kill the controller after write ${count}`]: (world) => (world.controllerWritesLeft &&= count),
  })),
  "keep the controller down": (world) => {
    world.controllerWritesLeft = 0;
    world.staysWithoutController = true;
  },
};

export const PAUSES: Steps = forEach([1, 2, 3, 5, 8], (moments) => ({
  [`wait ${moments}`]: async (world) => {
    for (let moment = 0; moment < moments; moment++) await world.advance(2_000);
  },
}));

const waitUntil = (isReached: (world: World) => boolean) => (world: World) =>
  world.wait(MAX_WAIT_MOMENTS, () => isReached(world));

/** The moments around a commit point are few, so random pauses would rarely end in them. */
export const MILESTONES: Steps = {
  "wait for the prepared data": waitUntil(
    ({ openRestores }) => openRestores[0]?.status?.restoredTo !== undefined,
  ),
  "wait for the cluster to close": waitUntil(({ agents }) => agents.primaries.length === 0),
  "wait for the swap request": waitUntil(
    (world) =>
      world.agents.volumes.some(({ pendingSwap }) => pendingSwap) ||
      (/^(take|revert)-/.test(findJobPod(world)?.metadata.name ?? "") &&
        findJobPod(world)?.status?.phase === "Running"),
  ),
  "wait for AwaitingConclusion": waitUntil(({ openRestores }) => openRestores.some(awaitsConclusion)),
};

export const STEPS: Steps = {
  ...IN_PLACE_RESTORES,
  ...PARTIAL_RESTORES,
  ...CONCLUSIONS,
  ...ROUTINE_WORK,
  ...CHANGES,
  ...CANCELLATIONS,
  ...DELETIONS,
  ...ABSENCES,
  ...CONTROLLER_FAULTS,
  ...PAUSES,
  ...MILESTONES,
  "wait for timeouts": waitUntil(() => false),
  "end the faults": endFaults,
};
