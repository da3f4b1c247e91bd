/** The primary's side of api/wire/readServices.ts: it keeps stale members out of the read Services. */
import type { ClusterIntent } from "../../../api/wire/intent";
import type { ReadServicesRequest, ReadServicesResponse } from "../../../api/wire/readServices";
import type { ReadEndpointCandidate } from "../../topology/member";

/** A replica repeats its report every second. */
const REPORT_EXPIRY_MS = 5_000;

export interface ReadServiceDirectoryDependencies {
  readonly readers: () => readonly ReadEndpointCandidate[];
  readonly canCommit: () => boolean;
  readonly executedGtids: () => string | undefined;
  /** The state of this member's own data. */
  readonly own: { readonly isStale: boolean; readonly sourceLagMs: number };
  readonly intent: () => ClusterIntent | undefined;
  /** Monotonic ms. */
  readonly now: () => number;
}

export class ReadServiceDirectory {
  /** When each replica last reported that it must not serve reads. */
  private readonly staleAt = new Map<string, number>();

  constructor(private readonly dependencies: ReadServiceDirectoryDependencies) {}

  /** The topology's readers. Their lag includes that of this cluster, and is infinite while they report being stale. */
  readers(): readonly ReadEndpointCandidate[] {
    const { readers, own, now } = this.dependencies;
    return readers().map((reader) => {
      const isStale = now() - (this.staleAt.get(reader.instance) ?? -Infinity) <= REPORT_EXPIRY_MS;
      return { ...reader, lagMs: isStale ? Infinity : reader.lagMs + own.sourceLagMs };
    });
  }

  /** The intent, in which a primary whose own data is stale serves no reads. */
  intent(): ClusterIntent | undefined {
    const intent = this.dependencies.intent();
    return intent && this.dependencies.own.isStale ? { ...intent, usePrimary: "never" } : intent;
  }

  /** Returns undefined unless this member is the primary. */
  handleReport({ instance, staleMs, isCatchingUp }: ReadServicesRequest): ReadServicesResponse | undefined {
    const { canCommit, executedGtids, own, now } = this.dependencies;
    if (!canCommit()) return undefined;
    if (staleMs === undefined && !isCatchingUp) this.staleAt.delete(instance);
    else this.staleAt.set(instance, now());
    return { executed: executedGtids(), ...(own.sourceLagMs > 0 && { sourceLagMs: own.sourceLagMs }) };
  }
}
