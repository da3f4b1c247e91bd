/**
 * Plans the CA rotation of a running cluster. The new CA is first trusted alongside the old one, then signs
 * all certificates, and the old CA is removed once those are in use everywhere. All state is in the
 * `<cluster>-ca` Secret.
 */
import { PREVIOUS_CA_RETENTION_MS, CA_PROPAGATION_MS } from "./changeover";

export interface CaRotationState {
  /** A rotation was requested after the current CA was created. */
  readonly isDue: boolean;
  /** The new CA exists but signs nothing yet. */
  readonly hasNextCa: boolean;
  readonly hasPreviousCa: boolean;
  /** The time of the last step, in Unix milliseconds. */
  readonly changedMs: number;
  /** What has not received the current certificates yet, as a phrase that follows "Waiting for". */
  readonly waitsFor?: string;
}

export type CaRotationStep =
  | { readonly do: "announce" | "sign" | "forget" | "nothing" }
  | { readonly do: "wait"; readonly waitsFor: string };

export function planCaRotationStep(rotation: CaRotationState, nowMs: number): CaRotationStep {
  const { isDue, hasNextCa, hasPreviousCa, changedMs, waitsFor } = rotation;
  if (hasNextCa) {
    const untilMs = changedMs + CA_PROPAGATION_MS;
    if (waitsFor !== undefined) return { do: "wait", waitsFor };
    const until = new Date(untilMs).toISOString();
    return nowMs < untilMs
      ? { do: "wait", waitsFor: `clients to pick up the new CA certificate (until ${until})` }
      : { do: "sign" };
  }
  if (waitsFor !== undefined) return isDue || hasPreviousCa ? { do: "wait", waitsFor } : { do: "nothing" };
  if (isDue) return { do: "announce" };
  return hasPreviousCa && nowMs >= changedMs + PREVIOUS_CA_RETENTION_MS
    ? { do: "forget" }
    : { do: "nothing" };
}
