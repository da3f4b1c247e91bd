/**
 * Tracks which of the watched namespaces deny access (403). Without cluster-wide permissions, that includes a
 * namespace that does not exist, or one that is being deleted along with its RoleBindings. The denial is
 * logged immediately and then at growing intervals. This class only observes: callers keep retrying, and
 * other namespaces are unaffected.
 */
import { computeBackoffMs } from "../../utils/backoff";
import { type ControllerLogger } from "./log";
import type { WatchedNamespaces } from "./scope";
import { getErrorMessage } from "../../utils/errorMessage";

/** The interval between repeated warnings. */
const WARNING_BACKOFF = { initialMs: 300_000, maxMs: 7_200_000 } as const;

interface Denial {
  /** The denied requests. Each is removed when it succeeds. */
  readonly deniedActions: Set<string>;
  readonly sinceMs: number;
  nextWarningAtMs: number;
  warningCount: number;
}

export interface NamespaceAccessState {
  readonly namespace: string;
  readonly isDenied: boolean;
}

export class NamespaceAccessTracker {
  private readonly denials = new Map<string, Denial>();

  /** @param namespaces an empty list means all namespaces, in which case none is reported */
  constructor(
    private readonly namespaces: WatchedNamespaces,
    private readonly log: ControllerLogger,
    private readonly nowMs: () => number,
  ) {}

  get states(): NamespaceAccessState[] {
    return this.namespaces.map((namespace) => ({ namespace, isDenied: this.denials.has(namespace) }));
  }

  onDenied(namespace: string, action: string, error: unknown): void {
    const nowMs = this.nowMs();
    const denial = this.denials.get(namespace) ?? {
      deniedActions: new Set(),
      sinceMs: nowMs,
      nextWarningAtMs: nowMs,
      warningCount: 0,
    };
    this.denials.set(namespace, denial);
    denial.deniedActions.add(action);
    if (nowMs < denial.nextWarningAtMs) return;
    denial.nextWarningAtMs = nowMs + computeBackoffMs(WARNING_BACKOFF, denial.warningCount);
    denial.warningCount += 1;
    const forSeconds = Math.round((nowMs - denial.sinceMs) / 1_000);
    this.log.warn(
      { namespace, refused: [...denial.deniedActions], forSeconds, error: getErrorMessage(error) },
      "skipping a namespace because access is forbidden (403): the operator has no permissions in it, or it does not exist or is being deleted (docs/security.md)",
    );
  }

  onGranted(namespace: string, action: string): void {
    const denial = this.denials.get(namespace);
    if (!denial?.deniedActions.delete(action) || denial.deniedActions.size > 0) return;
    this.denials.delete(namespace);
    const forSeconds = Math.round((this.nowMs() - denial.sinceMs) / 1_000);
    this.log.info({ namespace, forSeconds }, "access to the namespace is restored");
  }
}
