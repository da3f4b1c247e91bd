/**
 * An in-place restore swaps the data directory with another on the same volume: either restored data or, for
 * a rollback, the previous data. The request is stored on the volume and executed before the agent reads
 * anything else there. The agent can therefore be killed at any point, and the next start resumes the swap.
 */
import { existsSync, readFileSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { replaceFileAtomically } from "../../../utils/replaceFile";
import { INACTIVE_DATA, type InactiveData, type RestoreSwapRequest } from "../../../api/wire/restore";
import { fsyncPath } from "../../../utils/fsyncPath";
import { updateAgentStateFile } from "../../store/store";
import { buildRecordAfterDataSwap } from "../../store/record";

/** `order.json`, format 1. */
export interface DataSwapRequest extends Pick<RestoreSwapRequest, "take" | "clusterId"> {
  readonly format: 1;
}

export interface RestorePaths {
  readonly datadir: string;
  readonly agentState: string;
  /** The file `preparedMarker` shows that this data is complete. */
  readonly preparedDatadir: string;
  readonly preparedMarker: string;
  /** Data from before the restore. */
  readonly formerDatadir: string;
}

const getSwapPaths = ({ preparedDatadir }: RestorePaths) => ({
  order: join(dirname(preparedDatadir), "order.json"),
  /** Restored data that was rolled back. */
  undone: join(dirname(preparedDatadir), "undone"),
});

export interface SwapDirectoryPresence {
  /** The replacement data has not been moved in yet. */
  readonly hasReplacement: boolean;
  readonly hasDatadir: boolean;
  /** The previously used data has been moved aside. */
  readonly hasOldData: boolean;
}

export type DataSwapStep = "setAside" | "moveIn" | "startNewCluster";

/** @throws Error if no swap could have left the directories in this state. */
export function chooseNextSwapStep({
  hasReplacement,
  hasDatadir,
  hasOldData,
}: SwapDirectoryPresence): DataSwapStep {
  if (!hasReplacement && !hasDatadir)
    throw new Error(
      "a restore is in progress, but the restored data and the data directory are both missing",
    );
  if (!hasReplacement) return "startNewCluster";
  if (!hasDatadir) return "moveIn";
  if (!hasOldData) return "setAside";
  throw new Error(
    "a restore is in progress, but the volume has three data directories, so the agent cannot determine which one to use",
  );
}

/** The changes that a swap makes to the volume. Each is on disk when its promise resolves. */
export interface SwapFileOperations {
  move(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Makes this member the only member of a new cluster with the given ID. */
  startNewCluster(agentState: string, clusterId: string): Promise<void>;
}

export const swapFileOperations: SwapFileOperations = {
  async move(from, to) {
    await rename(from, to);
    for (const folder of new Set([dirname(to), dirname(from)])) await fsyncPath(folder);
  },
  async remove(path) {
    await rm(path, { recursive: true, force: true });
    if (existsSync(dirname(path))) await fsyncPath(dirname(path));
  },
  startNewCluster: (agentState, clusterId) =>
    updateAgentStateFile(agentState, (record) => ensureNewClusterRecord(record, clusterId)),
};

/** After an interrupted swap, the record may already have the new cluster ID. */
const ensureNewClusterRecord = (record: Parameters<typeof buildRecordAfterDataSwap>[0], clusterId: string) =>
  record.durable.clusterId === clusterId ? record : buildRecordAfterDataSwap(record, clusterId);

/** Checks whether this particular swap is already pending, since the request may arrive twice. */
export function isDataSwapPending(paths: RestorePaths, clusterId: string): boolean {
  const { order } = getSwapPaths(paths);
  return existsSync(order) && readSwapRequest(order).clusterId === clusterId;
}

const readSwapRequest = (file: string): DataSwapRequest =>
  JSON.parse(readFileSync(file, "utf8")) as DataSwapRequest;

/** Stores the request. The agent executes it when it next starts. */
export async function requestDataSwap(
  paths: RestorePaths,
  { take, clusterId }: Omit<DataSwapRequest, "format">,
): Promise<void> {
  const { order, undone } = getSwapPaths(paths);
  const text: DataSwapRequest = { format: 1, take, clusterId };
  await rm(undone, { recursive: true, force: true }); // Left over from an earlier rollback.
  await mkdir(dirname(order), { recursive: true, mode: 0o750 });
  await replaceFileAtomically(order, JSON.stringify(text), { durability: "contentAndName" });
}

/**
 * Executes the pending swap. `stopMysqld` must resolve once no mysqld is running on the volume. `afterMove`
 * runs before the request is removed, so it is repeated after an interruption.
 * @returns the request, or undefined if there was none.
 * @throws Error from the file system, after which nothing else on the volume may be used.
 */
export async function finishPendingDataSwap(
  paths: RestorePaths,
  stopMysqld: () => Promise<void>,
  {
    files = swapFileOperations,
    afterMove,
  }: {
    readonly files?: SwapFileOperations;
    readonly afterMove?: (order: DataSwapRequest) => Promise<void>;
  } = {},
): Promise<DataSwapRequest | undefined> {
  const { order, undone } = getSwapPaths(paths);
  if (!existsSync(order)) return undefined;
  const request = readSwapRequest(order);
  const { take, clusterId } = request;
  const { datadir, preparedDatadir, preparedMarker, formerDatadir, agentState } = paths;
  const [source, aside] =
    take === INACTIVE_DATA.restored ? [preparedDatadir, formerDatadir] : [formerDatadir, undone];
  await stopMysqld();
  const checkDirectories = (): SwapDirectoryPresence => ({
    hasReplacement: existsSync(source),
    hasDatadir: existsSync(datadir),
    hasOldData: existsSync(aside),
  });
  for (
    let step = chooseNextSwapStep(checkDirectories());
    step !== "startNewCluster";
    step = chooseNextSwapStep(checkDirectories())
  ) {
    if (step === "setAside") await files.move(datadir, aside);
    else {
      // The next GTIDs of this server UUID may already have been used and undone, so mysqld gets a new UUID.
      await files.remove(join(source, "auto.cnf"));
      await files.move(source, datadir);
    }
  }
  await afterMove?.(request);
  await files.startNewCluster(agentState, clusterId);
  await files.remove(preparedMarker);
  await files.remove(order);
  return request;
}

export async function deleteInactiveRestoreData(paths: RestorePaths, data: InactiveData): Promise<void> {
  const { undone } = getSwapPaths(paths);
  const { preparedDatadir, preparedMarker, formerDatadir } = paths;
  // The marker file is deleted first, so that partial data is never mistaken for complete data.
  const all =
    data === INACTIVE_DATA.restored
      ? [preparedMarker, `${preparedMarker}.tmp`, preparedDatadir]
      : [formerDatadir, undone];
  for (const path of all) await swapFileOperations.remove(path);
}
