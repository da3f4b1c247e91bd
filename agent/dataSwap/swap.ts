/**
 * A restore in place exchanges the data directory by one that lies beside it: the data of a backup, or those
 * from before. The order lies on the volume, and is carried out before the agent reads anything else there.
 * So a kill at any moment leaves nothing half done: the next start goes on where this one ended.
 */
import { existsSync, readFileSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { replaceFile } from "../../api/wire/replaceFile";
import type { RestoreSwap } from "../../api/wire/restore";
import { syncPath } from "../../api/wire/syncPath";
import { changeRecord } from "../store/store";
import { exchangedRecord } from "../store/record";

/** `order.json`, format 1. */
export interface SwapOrder extends Pick<RestoreSwap, "take" | "clusterId"> {
  readonly format: 1;
}

/** Folders and files of a restore on the data volume. */
export interface RestorePaths {
  readonly datadir: string;
  readonly agentState: string;
  /** Data that a restore has prepared, and the note that says that they are whole. */
  readonly prepared: string;
  readonly preparedNote: string;
  /** Data from before the restore. */
  readonly former: string;
}

const ownPaths = ({ prepared }: RestorePaths) => ({
  order: join(dirname(prepared), "order.json"),
  /** Data that were taken back. */
  undone: join(dirname(prepared), "undone"),
});

/** What is where, while an order is carried out. */
export interface Places {
  /** The data that are to be taken are still beside. */
  readonly source: boolean;
  readonly current: boolean;
  /** The data that were in use lie where they are to go. */
  readonly aside: boolean;
}

export type SwapStep = "setAside" | "moveIn" | "begin";

/** The next of three steps. Pure. @throws Error where no order leaves it so */
export function nextStep({ source, current, aside }: Places): SwapStep {
  if (!source && !current)
    throw new Error("a restore is under way, but its data and the data directory are both missing");
  if (!source) return "begin";
  if (!current) return "moveIn";
  if (!aside) return "setAside";
  throw new Error("there are three data directories, and a restore under way: nobody knows which is in use");
}

/** What is done to the volume; each is on disk when it resolves. */
export interface SwapFiles {
  move(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** The member goes on alone, as this new cluster. */
  begin(agentState: string, clusterId: string): Promise<void>;
}

export const swapFiles: SwapFiles = {
  async move(from, to) {
    await rename(from, to);
    for (const folder of new Set([dirname(to), dirname(from)])) await syncPath(folder);
  },
  async remove(path) {
    await rm(path, { recursive: true, force: true });
    if (existsSync(dirname(path))) await syncPath(dirname(path));
  },
  begin: (agentState, clusterId) => changeRecord(agentState, (record) => begunOnce(record, clusterId)),
};

/** After a kill the record may say so already. */
const begunOnce = (record: Parameters<typeof exchangedRecord>[0], clusterId: string) =>
  record.durable.clusterId === clusterId ? record : exchangedRecord(record, clusterId);

/** Whether this very exchange is under way: the order may come twice. */
export function isOrdered(paths: RestorePaths, clusterId: string): boolean {
  const { order } = ownPaths(paths);
  return existsSync(order) && readOrder(order).clusterId === clusterId;
}

const readOrder = (file: string): SwapOrder => JSON.parse(readFileSync(file, "utf8")) as SwapOrder;

/** Writes the order down. The next start of the agent carries it out. */
export async function orderSwap(
  paths: RestorePaths,
  { take, clusterId }: Omit<SwapOrder, "format">,
): Promise<void> {
  const { order, undone } = ownPaths(paths);
  const text: SwapOrder = { format: 1, take, clusterId };
  await rm(undone, { recursive: true, force: true }); // Of a restore that was taken back before.
  await mkdir(dirname(order), { recursive: true, mode: 0o750 });
  await replaceFile(order, JSON.stringify(text), { synced: "contentAndName" });
}

/**
 * Carries out what was ordered. `endMysqld` resolves when no mysqld runs on the volume. `afterMove` runs before
 * the order is removed, so an interruption repeats it.
 * @returns the order; undefined = there was none
 * @throws Error of the file system: then nothing else of the volume may be used
 */
export async function finishSwap(
  paths: RestorePaths,
  endMysqld: () => Promise<void>,
  {
    files = swapFiles,
    afterMove,
  }: { readonly files?: SwapFiles; readonly afterMove?: (order: SwapOrder) => Promise<void> } = {},
): Promise<SwapOrder | undefined> {
  const { order, undone } = ownPaths(paths);
  if (!existsSync(order)) return undefined;
  const wanted = readOrder(order);
  const { take, clusterId } = wanted;
  const { datadir, prepared, preparedNote, former, agentState } = paths;
  const [source, aside] = take === "prepared" ? [prepared, former] : [former, undone];
  await endMysqld();
  const places = (): Places => ({
    source: existsSync(source),
    current: existsSync(datadir),
    aside: existsSync(aside),
  });
  for (let step = nextStep(places()); step !== "begin"; step = nextStep(places())) {
    if (step === "setAside") await files.move(datadir, aside);
    else {
      // What its server would write next may have been written and undone: it gets a new identity.
      await files.remove(join(source, "auto.cnf"));
      await files.move(source, datadir);
    }
  }
  await afterMove?.(wanted);
  await files.begin(agentState, clusterId);
  await files.remove(preparedNote);
  await files.remove(order);
  return wanted;
}

/** Deletes what lies beside the data in use; there may be nothing. */
export async function discard(paths: RestorePaths, what: "prepared" | "former"): Promise<void> {
  const { undone } = ownPaths(paths);
  const { prepared, preparedNote, former } = paths;
  // The note first: half of the data must never be taken for whole.
  const all = what === "prepared" ? [preparedNote, `${preparedNote}.tmp`, prepared] : [former, undone];
  for (const path of all) await swapFiles.remove(path);
}
