/**
 * Tracks which of the watched namespaces deny access (403). Without cluster-wide permissions, that includes a
 * namespace that does not exist, or one that is being deleted along with its RoleBindings. The denial is
 * logged immediately and then at growing intervals. This class only observes: callers keep retrying, and
 * other namespaces are unaffected.
 */
import { computeBackoffMs } from "../lib/backoff";
import { type Log } from "./log";
import type { Namespaces } from "./scope";
import { errorText } from "../api/kinds/errorText";

/** The interval between repeated warnings. */
const SAY_MS = { initialMs: 300_000, maxMs: 7_200_000 } as const;

interface Refused {
  /** The denied requests. Each is removed when it succeeds. */
  readonly what: Set<string>;
  readonly sinceMs: number;
  nextWarningAtMs: number;
  warnings: number;
}

export interface NamespaceState {
  readonly namespace: string;
  readonly refused: boolean;
}

export class RefusedNamespaces {
  private readonly refusals = new Map<string, Refused>();

  /** @param namespaces an empty list means all namespaces, in which case none is reported */
  constructor(
    private readonly namespaces: Namespaces,
    private readonly log: Log,
    private readonly nowMs: () => number,
  ) {}

  /** The state of every watched namespace. */
  get states(): NamespaceState[] {
    return this.namespaces.map((namespace) => ({ namespace, refused: this.refusals.has(namespace) }));
  }

  /** Records that the request `what` was denied. */
  refused(namespace: string, what: string, error: unknown): void {
    const nowMs = this.nowMs();
    const known = this.refusals.get(namespace) ?? {
      what: new Set(),
      sinceMs: nowMs,
      nextWarningAtMs: nowMs,
      warnings: 0,
    };
    this.refusals.set(namespace, known);
    known.what.add(what);
    if (nowMs < known.nextWarningAtMs) return;
    known.nextWarningAtMs = nowMs + computeBackoffMs(SAY_MS, known.warnings);
    known.warnings += 1;
    const forSeconds = Math.round((nowMs - known.sinceMs) / 1_000);
    this.log.warn(
      { namespace, refused: [...known.what], forSeconds, error: errorText(error) },
      "skipping a namespace because access is forbidden (403): the operator has no permissions in it, or it does not exist or is being deleted (docs/security.md)",
    );
  }

  /** Records that the request `what` succeeded. */
  granted(namespace: string, what: string): void {
    const known = this.refusals.get(namespace);
    if (!known?.what.delete(what) || known.what.size > 0) return;
    this.refusals.delete(namespace);
    const forSeconds = Math.round((this.nowMs() - known.sinceMs) / 1_000);
    this.log.info({ namespace, forSeconds }, "access to the namespace is restored");
  }
}
