/**
 * The gate behind /primary. It closes as soon as the core requests it, and opens only when a leadership is
 * published.
 */
import type { GatePort } from "../ports";

export interface Gate extends GatePort {
  isOpen(): boolean;
}

/** The gate starts closed. */
export function createGate(): Gate {
  let open = false;
  return {
    open: () => void (open = true),
    close: () => void (open = false),
    isOpen: () => open,
  };
}
