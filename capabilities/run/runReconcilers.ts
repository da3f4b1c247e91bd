/** Runs the features one after the other: each is measured, and its failure named. */
import { isStopped } from "../cluster/cluster";
import { membersFrom } from "../cluster/members/members";
import { ApplyError } from "../../kube/apply";
import type { Reconciler } from "./reconciler";
import type { Context } from "./context";
import { withForeign, type Observed } from "./observed";
import { errorText } from "../../api/kinds/errorText";

/** What is counted of the reconciles. */
export interface Meter {
  reconciler(name: string, seconds: number, failed: boolean): void;
  /** Agents of the cluster whose pod runs and that did not answer; undefined = the cluster is gone. */
  agents(cluster: string, unreachable: number | undefined): void;
}

/** What a feature threw, with its name. */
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
 * A feature failed, and knows all the same what the others and the status need: a quota must not hide a
 * failover.
 */
export class Unfinished extends Error {
  constructor(
    readonly found: Partial<Observed>,
    cause: unknown,
  ) {
    super(errorText(cause), { cause });
    this.name = "Unfinished";
  }
}

/**
 * Runs every feature in order, also after one that failed: a Service that is refused must not hide a
 * failover.
 */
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

/** Runs one. @throws ReconcilerError */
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

/** What a feature found before it failed; foreign objects are reported, whatever else is wrong. */
function foundBefore(error: unknown, observed: Partial<Observed>): Partial<Observed> {
  const cause = error instanceof ReconcilerError ? error.cause : error;
  if (cause instanceof Unfinished) return cause.found;
  return cause instanceof ApplyError ? withForeign({ observed }, cause.foreign) : {};
}

/** Names of the features that failed in a run. */
export function failedReconcilers(error: unknown): string[] {
  const causes: unknown[] = error instanceof AggregateError ? (error.errors as unknown[]) : [error];
  return causes.flatMap((cause) => (cause instanceof ReconcilerError ? [cause.reconciler] : []));
}

/** Agents that did not answer though their pod runs. */
export function silentAgents({ instances = [] }: Partial<Observed>): number {
  const silent = instances.filter(({ pod, member }) => {
    return member === undefined && pod?.phase === "Running" && !pod.terminating;
  });
  return silent.length;
}
