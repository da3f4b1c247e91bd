/**
 * Resolves the archive's store. In steady state the volume's access mode is read from the Deployment, not the
 * API server.
 */
import type { ArchiveSettings } from "../../../api/kinds/archiveSettings";
import { LABEL } from "../../../api/kinds/labels";
import { resolveStoreReference, readClaimAccessModes, type ResolvedBackupStore } from "../jobs/stores";
import { findClusterBackupStore } from "../jobs/restoreSource";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { Deployment } from "./deployment";

type StoreLookup = ResolvedBackupStore | { readonly waitsFor: string };

type LookupContext = Pick<ReconcileContext, "cluster" | "kube" | "namespace">;

export async function resolveArchiveStore(
  context: LookupContext,
  { store }: Pick<ArchiveSettings, "store">,
  stored: Deployment | undefined,
): Promise<StoreLookup> {
  const { cluster, kube, namespace } = context;
  const named = findClusterBackupStore(cluster, store);
  const found = "waitsFor" in named ? named : await resolveStoreReference(kube, named, namespace);
  const claim = "waitsFor" in found ? undefined : found.location.pvc?.claimName;
  if ("waitsFor" in found || claim === undefined) return found;
  const modes = inferAccessModes(stored, claim) ?? (await readClaimAccessModes(kube, claim, namespace));
  if (modes.includes("ReadWriteMany")) return found;
  if (!modes.includes("ReadWriteOncePod")) return { ...found, singleNodeClaim: claim };
  return {
    waitsFor: `a store volume that the archiver can share with backup Jobs: PersistentVolumeClaim ${claim} is ReadWriteOncePod`,
  };
}

/**
 * Infers a claim's access modes, which never change, from the Deployment. Returns undefined if the Deployment
 * does not mount the claim.
 */
function inferAccessModes(stored: Deployment | undefined, claim: string): readonly string[] | undefined {
  const { spec, metadata } = stored?.spec?.template ?? {};
  if (!spec?.volumes?.some((one) => one.persistentVolumeClaim?.claimName === claim)) return undefined;
  return [metadata?.labels?.[LABEL.claim] === undefined ? "ReadWriteMany" : "ReadWriteOnce"];
}
