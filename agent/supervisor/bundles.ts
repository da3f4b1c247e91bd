/**
 * Chooses the bundle that the agent runs from.
 *
 * A new bundle (`trial`) is a canary: it replaces the stable one (`proven`) only after it has connected and
 * run for a while. If it exits too often before that, or never connects, the stable bundle is used again.
 */
export interface AgentBundleState {
  readonly proven: string;
  readonly trial?: string;
  /** The running agent was started from the canary. The exit of an older agent does not count against it. */
  readonly tried: boolean;
  /** How often the canary has exited. */
  readonly failures: number;
  /** Why the last canary was rejected. */
  readonly refused?: string;
}

const MAX_ATTEMPTS = 3;
/** Measured from the connection. By then the agent has long since read its state and attached to mysqld. */
export const CANARY_STABLE_AFTER_MS = 5_000;
export const CANARY_CONNECT_TIMEOUT_MS = 20_000;

export const createStableBundleState = (proven: string): AgentBundleState => ({
  proven,
  tried: false,
  failures: 0,
});

export const selectBundleToRun = ({ proven, trial }: AgentBundleState): string => trial ?? proven;

export function stageCanaryBundle({ proven }: AgentBundleState, trial: string): AgentBundleState {
  return { proven, trial, tried: false, failures: 0 };
}

export const recordAgentStart = (bundles: AgentBundleState): AgentBundleState => ({
  ...bundles,
  tried: bundles.trial !== undefined,
});

export function recordAgentExit(bundles: AgentBundleState, exitStatus: string): AgentBundleState {
  if (!bundles.tried) return bundles;
  const failures = bundles.failures + 1;
  if (failures < MAX_ATTEMPTS) return { ...bundles, failures };
  const refused = `the new agent exited shortly after starting on all ${MAX_ATTEMPTS} attempts; last exit: ${exitStatus}`;
  return { ...createStableBundleState(bundles.proven), refused };
}

/** The caller has already moved the canary's file to the stable path. */
export const promoteCanaryBundle = ({ proven }: AgentBundleState): AgentBundleState =>
  createStableBundleState(proven);
