/**
 * An in-place restore swaps the data directory with another on the same volume: either restored data or, for
 * a rollback, the previous data. The request is stored on the volume and executed before the agent reads
 * anything else there. The agent can therefore be killed at any point, and the next start resumes the swap.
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

/** The directories and files that a restore uses on the data volume. */
export interface RestorePaths {
  readonly datadir: string;
  readonly agentState: string;
  /** The data that a restore has prepared. `preparedNote` is the marker file that shows it to be complete. */
  readonly prepared: string;
  readonly preparedNote: string;
  /** Data from before the restore. */
  readonly former: string;
}

const ownPaths = ({ prepared }: RestorePaths) => ({
  order: join(dirname(prepared), "order.json"),
  /** Restored data that was rolled back. */
  undone: join(dirname(prepared), "undone"),
});

/** Which directories exist at some point during a swap. */
export interface Places {
  /** The replacement data has not been moved in yet. */
  readonly source: boolean;
  readonly current: boolean;
  /** The previously used data has been moved aside. */
  readonly aside: boolean;
}

export type SwapStep = "setAside" | "moveIn" | "begin";

/** @throws Error if no swap could have left the directories in this state. */
export function nextStep({ source, current, aside }: Places): SwapStep {
  if (!source && !current)
    throw new Error(
      "a restore is in progress, but the restored data and the data directory are both missing",
    );
  if (!source) return "begin";
  if (!current) return "moveIn";
  if (!aside) return "setAside";
  throw new Error(
    "a restore is in progress, but the volume has three data directories, so the agent cannot determine which one to use",
  );
}

/** The changes that a swap makes to the volume. Each is on disk when its promise resolves. */
export interface SwapFiles {
  move(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Makes this member the only member of a new cluster with the given ID. */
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

/** After an interrupted swap, the record may already have the new cluster ID. */
const begunOnce = (record: Parameters<typeof exchangedRecord>[0], clusterId: string) =>
  record.durable.clusterId === clusterId ? record : exchangedRecord(record, clusterId);

/** Checks whether this particular swap is already pending, since the request may arrive twice. */
export function isOrdered(paths: RestorePaths, clusterId: string): boolean {
  const { order } = ownPaths(paths);
  return existsSync(order) && readOrder(order).clusterId === clusterId;
}

const readOrder = (file: string): SwapOrder => JSON.parse(readFileSync(file, "utf8")) as SwapOrder;

/** Stores the request. The agent executes it when it next starts. */
export async function orderSwap(
  paths: RestorePaths,
  { take, clusterId }: Omit<SwapOrder, "format">,
): Promise<void> {
  const { order, undone } = ownPaths(paths);
  const text: SwapOrder = { format: 1, take, clusterId };
  await rm(undone, { recursive: true, force: true }); // Left over from an earlier rollback.
  await mkdir(dirname(order), { recursive: true, mode: 0o750 });
  await replaceFile(order, JSON.stringify(text), { synced: "contentAndName" });
}

/**
 * Executes the pending swap. `stopMysqld` must resolve once no mysqld is running on the volume. `afterMove`
 * runs before the request is removed, so it is repeated after an interruption.
 * @returns the request, or undefined if there was none.
 * @throws Error from the file system, after which nothing else on the volume may be used.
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
      // The next GTIDs of this server UUID may already have been used and undone, so mysqld gets a new UUID.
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

/** Deletes the prepared or previous data, if it exists. */
export async function discard(paths: RestorePaths, what: "prepared" | "former"): Promise<void> {
  const { undone } = ownPaths(paths);
  const { prepared, preparedNote, former } = paths;
  // The marker file is deleted first, so that partial data is never mistaken for complete data.
  const all = what === "prepared" ? [preparedNote, `${preparedNote}.tmp`, prepared] : [former, undone];
  for (const path of all) await swapFiles.remove(path);
}
