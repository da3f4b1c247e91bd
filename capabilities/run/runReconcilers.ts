/** Runs the reconcilers in sequence, timing each one and attributing its errors. */
import { isStopped } from "../cluster/cluster";
import { membersFrom } from "../cluster/members/members";
import { ApplyError } from "../../kube/apply";
import type { Reconciler } from "./reconciler";
import type { Context } from "./context";
import { withForeign, type Observed } from "./observed";
import { errorText } from "../../api/kinds/errorText";

export interface Meter {
  reconciler(name: string, seconds: number, failed: boolean): void;
  /**
   * Records the number of unresponsive agents in running pods. Pass undefined once the cluster is deleted.
   */
  agents(cluster: string, unreachable: number | undefined): void;
}

/** Wraps an error with the name of the reconciler that threw it. */
export class ReconcilerError extends Error {
  constructor(
    readonly reconciler: string,
    cause: unknown,
  ) {
    super(errorText(cause), { cause });
    this.name = "ReconcilerError";
  }
}

/**
 * Thrown by a reconciler that failed but still has observations for later reconcilers and the status. For
 * example, a quota error must not hide a failover.
 */
export class Unfinished extends Error {
  constructor(
    readonly found: Partial<Observed>,
    cause: unknown,
  ) {
    super(errorText(cause), { cause });
    this.name = "PartialReconcileError";
  }
}

/** Continues after a reconciler fails, so that a rejected Service, for example, does not hide a failover. */
export async function runReconcilers(
  reconcilers: readonly Reconciler[],
  base: Omit<Context, "observed" | "members">,
  { meter, found }: { readonly meter?: Meter; readonly found?: (observed: Partial<Observed>) => void },
): Promise<{ readonly observed: Partial<Observed>; readonly failed: readonly unknown[] }> {
  const other = isStopped(base.cluster) ? "running" : "stopped";
  let observed: Partial<Observed> = {};
  let members = membersFrom(base.cluster, []);
  const failed: unknown[] = [];
  for (const reconciler of reconcilers.filter(({ only }) => only !== other)) {
    const { instances } = observed;
    try {
      observed = { ...observed, ...(await runReconciler(reconciler, { ...base, observed, members }, meter)) };
    } catch (error) {
      failed.push(error);
      observed = { ...observed, ...foundBefore(error, observed) };
      if (reconciler.podsDependOnIt) observed = { ...observed, prerequisitesUnknown: true };
    }
    if (observed.instances && observed.instances !== instances)
      members = membersFrom(base.cluster, observed.instances);
    found?.(observed);
  }
  return { observed, failed };
}

/** Wraps any error in a ReconcilerError. */
export async function runReconciler(
  { name, reconcile }: Reconciler,
  context: Context,
  meter: Meter | undefined,
): Promise<Partial<Observed>> {
  const startMs = performance.now();
  let failed = true;
  try {
    const found = await reconcile(context);
    failed = false;
    return found;
  } catch (error) {
    throw new ReconcilerError(name, error);
  } finally {
    meter?.reconciler(name, (performance.now() - startMs) / 1_000, failed);
  }
}

/** Returns what a reconciler observed before it failed. Name conflicts are reported despite other errors. */
function foundBefore(error: unknown, observed: Partial<Observed>): Partial<Observed> {
  const cause = error instanceof ReconcilerError ? error.cause : error;
  if (cause instanceof Unfinished) return cause.found;
  return cause instanceof ApplyError ? withForeign({ observed }, cause.foreign) : {};
}

export function failedReconcilers(error: unknown): string[] {
  const causes: unknown[] = error instanceof AggregateError ? (error.errors as unknown[]) : [error];
  return causes.flatMap((cause) => (cause instanceof ReconcilerError ? [cause.reconciler] : []));
}

/** Counts only agents whose pods are running. */
export function silentAgents({ instances = [] }: Partial<Observed>): number {
  const silent = instances.filter(({ pod, member }) => {
    return member === undefined && pod?.phase === "Running" && !pod.terminating;
  });
  return silent.length;
}
