/** Computes how long to wait before restarting a crashed agent. */

export interface AgentRestartBackoff {
  readonly delayMs: number;
}

/** The first restart is immediate, because a primary's lease is running out. Later delays double. */
export const INITIAL_AGENT_RESTART_BACKOFF: AgentRestartBackoff = { delayMs: 0 };
const MIN_DELAY_MS = 100;
const MAX_DELAY_MS = 5_000;
/** An agent that ran for this long resets the backoff. */
const HEALTHY_MS = 10_000;

export function planAgentRestart(
  previous: AgentRestartBackoff,
  uptimeMs: number,
): { readonly waitMs: number; readonly next: AgentRestartBackoff } {
  const waitMs = uptimeMs >= HEALTHY_MS ? 0 : previous.delayMs;
  return { waitMs, next: { delayMs: Math.min(MAX_DELAY_MS, Math.max(MIN_DELAY_MS, waitMs * 2)) } };
}
