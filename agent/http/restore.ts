/**
 * POST /v1/restore: the part of an in-place restore that affects one member's volume. The controller closes
 * the cluster to writes before it requests the swap, and sends the new cluster ID to every member afterwards.
 */
import { existsSync } from "node:fs";
import {
  INACTIVE_DATA,
  IN_PLACE_RESTORE_REQUEST_SCHEMA,
  SWAP_DATA_MISSING,
  type InPlaceRestoreRefusal,
  type InPlaceRestoreResponse,
  type RestoreSwapRequest,
} from "../../api/wire/restore";
import { parseWireMessage } from "../../api/wire/schema";
import { getErrorMessage } from "../../utils/errorMessage";
import { getInstanceName } from "../../api/kinds/names";
import type { AgentLogger } from "../runtime/log";
import type { DataSwapReadiness, ReplicationTopology } from "../topology/topology";
import {
  deletePreservedAccounts,
  markAccountsOutdated,
  preserveLocalServerAccounts,
  type LocalMysqldPaths,
} from "../mysqld/credentials/preservedAccounts";
import {
  deleteInactiveRestoreData,
  isDataSwapPending,
  requestDataSwap,
  type RestorePaths,
} from "../member/dataSwap/swap";

export interface InPlaceRestoreDependencies {
  readonly topology: Pick<ReplicationTopology, "member" | "getSwapReadiness" | "close">;
  /** Returns the ID of the uncommitted swap in the intent on the volume. */
  readonly getPendingClusterId: () => string | undefined;
  readonly paths: RestorePaths & LocalMysqldPaths;
  /** The current accounts carry over to the restored data. Defaults to reading the local mysqld. */
  readonly preserveAccounts?: typeof preserveLocalServerAccounts;
  readonly log: AgentLogger;
}

export interface InPlaceRestoreRejection extends Pick<InPlaceRestoreRefusal, "code"> {
  readonly status: 400 | 409;
  readonly reason: string;
}

export interface InPlaceRestoreHandler {
  handle(body: unknown): Promise<InPlaceRestoreResponse | InPlaceRestoreRejection>;
}

export function createInPlaceRestoreHandler(ports: InPlaceRestoreDependencies): InPlaceRestoreHandler {
  /** The ID of the swap that locks the accounts, for repeated requests. */
  let lockingSwapId: string | undefined;
  const buildPendingResponse = (clusterId: string): InPlaceRestoreResponse => ({
    done: false,
    ...(clusterId === lockingSwapId && { locksAccounts: true }),
  });
  const swap = async (
    request: RestoreSwapRequest,
  ): Promise<InPlaceRestoreResponse | InPlaceRestoreRejection> => {
    const { log, paths, topology, preserveAccounts = preserveLocalServerAccounts } = ports;
    const { id, clusterId } = topology.member();
    if (clusterId === request.clusterId) return { done: true }; // The earlier response was lost.
    if (isDataSwapPending(paths, request.clusterId)) return buildPendingResponse(request.clusterId);
    const blocker = findDataSwapBlocker(
      getInstanceName(id),
      topology.getSwapReadiness(),
      request,
      findInactiveDirectories(paths),
    );
    if (blocker) return { status: 409, ...blocker };
    // A delayed request must not revive a swap that has been abandoned.
    if (ports.getPendingClusterId() !== request.clusterId)
      return { status: 409, reason: `${getInstanceName(id)} was not closed for this data swap` };
    await deletePreservedAccounts(paths); // An abandoned swap may have left some.
    if (request.follows !== true && request.isRollback !== true) {
      // Only the last primary is certain to have every change to the accounts.
      const accountsError = topology.getSwapReadiness().wasLastLeader
        ? await preserveAccounts(paths).then(() => undefined, getErrorMessage)
        : "this member was not the last primary";
      // A revert must not depend on unusable restored data.
      if (accountsError !== undefined && request.take === INACTIVE_DATA.restored)
        return { status: 409, reason: `failed to read the current accounts: ${accountsError}` };
      if (accountsError !== undefined) {
        await deletePreservedAccounts(paths);
        lockingSwapId = request.clusterId;
        log.warn(
          { error: accountsError },
          "failed to read the current accounts; the revert locks the earlier ones",
        );
      }
      await markAccountsOutdated(paths);
    }
    await requestDataSwap(paths, request);
    log.warn(request, "in-place restore: stopping mysqld to swap the data directory");
    topology.close();
    return buildPendingResponse(request.clusterId);
  };
  return {
    async handle(body) {
      const request = parseWireMessage(IN_PLACE_RESTORE_REQUEST_SCHEMA, body);
      if (typeof request === "string") return { status: 400, reason: request };
      if (request.step === "swap") return swap(request);
      const pendingId = ports.getPendingClusterId();
      // Without its restored data, an ordered swap would take the live data for data that it has already moved in.
      if (
        pendingId !== undefined &&
        (request.what === INACTIVE_DATA.previous || isDataSwapPending(ports.paths, pendingId))
      )
        return { status: 409, reason: "an uncommitted data swap still needs the data" };
      await deleteInactiveRestoreData(ports.paths, request.what);
      return { done: true };
    },
  };
}

export interface InactiveDataDirectories {
  readonly hasPrepared: boolean;
  readonly hasFormer: boolean;
}

const findInactiveDirectories = ({
  preparedDatadir,
  preparedMarker,
  formerDatadir,
}: RestorePaths): InactiveDataDirectories => ({
  hasPrepared: existsSync(preparedDatadir) && existsSync(preparedMarker),
  hasFormer: existsSync(formerDatadir),
});

/** Returns the reason why the data directory cannot be swapped now, or undefined if it can. */
export function findDataSwapBlocker(
  name: string,
  { blockedReason, wasLastLeader }: DataSwapReadiness,
  { take }: Pick<RestoreSwapRequest, "take">,
  { hasPrepared, hasFormer }: InactiveDataDirectories,
): Omit<InPlaceRestoreRejection, "status"> | undefined {
  if (blockedReason !== undefined) return { reason: `${name} ${blockedReason}` };
  if (take === INACTIVE_DATA.previous)
    return hasFormer
      ? undefined
      : { reason: `${name} has no pre-restore data to roll back to`, code: SWAP_DATA_MISSING };
  if (!hasPrepared) return { reason: `${name} has no restored data to swap in`, code: SWAP_DATA_MISSING };
  if (hasFormer) return { reason: `${name} still has the pre-restore data of an earlier restore` };
  // The data that is kept for a rollback must contain every commit.
  return wasLastLeader
    ? undefined
    : { reason: `${name} was not the last primary and may be missing commits` };
}
