/**
 * The gate behind /primary. It closes as soon as the core requests it, and opens only when a leadership is
 * published.
 */
import type { PrimaryGatePort } from "./ports";

export interface PrimaryGate extends PrimaryGatePort {
  isOpen(): boolean;
}

/** The gate starts closed. */
export function createPrimaryGate(): PrimaryGate {
  let open = false;
  return { open: () => void (open = true), close: () => void (open = false), isOpen: () => open };
}
