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
  readonly what: Set<string>;
  readonly sinceMs: number;
  nextWarningAtMs: number;
  warnings: number;
}

export interface NamespaceAccessState {
  readonly namespace: string;
  readonly refused: boolean;
}

export class NamespaceAccessTracker {
  private readonly denials = new Map<string, Denial>();

  /** @param namespaces an empty list means all namespaces, in which case none is reported */
  constructor(
    private readonly namespaces: WatchedNamespaces,
    private readonly log: ControllerLogger,
    private readonly nowMs: () => number,
  ) {}

  /** The state of every watched namespace. */
  get states(): NamespaceAccessState[] {
    return this.namespaces.map((namespace) => ({ namespace, refused: this.denials.has(namespace) }));
  }

  /** Records that the request `what` was denied. */
  refused(namespace: string, what: string, error: unknown): void {
    const nowMs = this.nowMs();
    const denial = this.denials.get(namespace) ?? {
      what: new Set(),
      sinceMs: nowMs,
      nextWarningAtMs: nowMs,
      warnings: 0,
    };
    this.denials.set(namespace, denial);
    denial.what.add(what);
    if (nowMs < denial.nextWarningAtMs) return;
    denial.nextWarningAtMs = nowMs + computeBackoffMs(WARNING_BACKOFF, denial.warnings);
    denial.warnings += 1;
    const forSeconds = Math.round((nowMs - denial.sinceMs) / 1_000);
    this.log.warn(
      { namespace, refused: [...denial.what], forSeconds, error: getErrorMessage(error) },
      "skipping a namespace because access is forbidden (403): the operator has no permissions in it, or it does not exist or is being deleted (docs/security.md)",
    );
  }

  /** Records that the request `what` succeeded. */
  granted(namespace: string, what: string): void {
    const denial = this.denials.get(namespace);
    if (!denial?.what.delete(what) || denial.what.size > 0) return;
    this.denials.delete(namespace);
    const forSeconds = Math.round((this.nowMs() - denial.sinceMs) / 1_000);
    this.log.info({ namespace, forSeconds }, "access to the namespace is restored");
  }
}
