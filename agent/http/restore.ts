/**
 * POST /v1/restore: the part of an in-place restore that affects one member's volume. The controller closes
 * the cluster to writes before it requests the swap, and sends the new cluster ID to every member afterwards.
 */
import { existsSync } from "node:fs";
import { RESTORE_REQUEST, type RestoreAnswer, type RestoreSwap } from "../../api/wire/restore";
import { messageIn } from "../../api/wire/schema";
import { errorText } from "../../api/kinds/errorText";
import { instanceOfMember } from "../../api/kinds/names";
import type { Log } from "../log";
import type { Closure, Topology } from "../topology/topology";
import { forgetAccounts, keepOwnAccounts, type MemberPaths } from "../mysqld/keptAccounts";
import { discard, isOrdered, orderSwap, type RestorePaths } from "../dataSwap/swap";

export interface RestorePorts {
  readonly topology: Pick<Topology, "member" | "closure" | "close">;
  readonly paths: RestorePaths & MemberPaths;
  /**
   * Saves the current accounts so that they carry over to the restored data. Defaults to reading the local
   * mysqld.
   */
  readonly keepAccounts?: typeof keepOwnAccounts;
  readonly log: Log;
}

export interface RestoreRefused {
  readonly status: 400 | 409;
  readonly reason: string;
}

export interface Restoring {
  handle(body: unknown): Promise<RestoreAnswer | RestoreRefused>;
}

const keepsAccounts = true;

export function createRestoring(ports: RestorePorts): Restoring {
  const swap = async (wanted: RestoreSwap): Promise<RestoreAnswer | RestoreRefused> => {
    const { log, paths, topology, keepAccounts = keepOwnAccounts } = ports;
    const { id, clusterId } = topology.member();
    if (clusterId === wanted.clusterId) return { done: true, keepsAccounts }; // The earlier response was lost.
    if (isOrdered(paths, wanted.clusterId)) return { done: false, keepsAccounts };
    const reason = swapRefusal(instanceOfMember(id), topology.closure(), wanted, lying(paths));
    if (reason !== undefined) return { status: 409, reason };
    const keeping = wanted.follows === true ? forgetAccounts(paths) : keepAccounts(paths);
    const lost = await keeping.then(() => undefined, errorText);
    // A rollback must not depend on unusable restored data. The pre-restore data already has the same
    // accounts.
    if (lost !== undefined && wanted.take === "prepared")
      return { status: 409, reason: `failed to read the current accounts: ${lost}` };
    await orderSwap(paths, wanted);
    log.warn(wanted, "in-place restore: stopping mysqld to swap the data directory");
    topology.close();
    return { done: false, keepsAccounts };
  };
  return {
    async handle(body) {
      const wanted = messageIn(RESTORE_REQUEST, body);
      if (typeof wanted === "string") return { status: 400, reason: wanted };
      if (wanted.step === "swap") return swap(wanted);
      await discard(ports.paths, wanted.what);
      return { done: true };
    },
  };
}

/** The data directories that exist alongside the one in use. */
export interface Lying {
  readonly prepared: boolean;
  readonly former: boolean;
}

const lying = ({ prepared, preparedNote, former }: RestorePaths): Lying => ({
  prepared: existsSync(prepared) && existsSync(preparedNote),
  former: existsSync(former),
});

/** Returns the reason why the data directory cannot be swapped now, or undefined if it can. */
export function swapRefusal(
  name: string,
  { whyOpen, ledLast }: Closure,
  { take }: Pick<RestoreSwap, "take">,
  { prepared, former }: Lying,
): string | undefined {
  if (whyOpen !== undefined) return `${name} ${whyOpen}`;
  if (take === "former") return former ? undefined : `${name} has no pre-restore data to roll back to`;
  if (!prepared) return `${name} has no restored data to swap in`;
  if (former) return `${name} still has the pre-restore data of an earlier restore`;
  // The data that is kept for a rollback must contain every commit.
  return ledLast ? undefined : `${name} was not the last primary and may be missing commits`;
}
