/**
 * Chooses the bundle that the agent runs from.
 *
 * A new bundle (`canaryPath`) is a canary: it replaces the stable one (`stablePath`) only after it has
 * connected and run for a while. If it exits too often before that, or never connects, the stable bundle is
 * used again.
 */
export interface AgentBundleState {
  readonly stablePath: string;
  readonly canaryPath?: string;
  /** The running agent was started from the canary. The exit of an older agent does not count against it. */
  readonly isCanaryRunning: boolean;
  readonly canaryFailures: number;
  readonly rejectionReason?: string;
}

const MAX_ATTEMPTS = 3;
/** Measured from the connection. By then the agent has long since read its state and attached to mysqld. */
export const CANARY_STABLE_AFTER_MS = 5_000;
export const CANARY_CONNECT_TIMEOUT_MS = 20_000;

export const createStableBundleState = (stablePath: string): AgentBundleState => ({
  stablePath,
  isCanaryRunning: false,
  canaryFailures: 0,
});

export const selectBundleToRun = ({ stablePath, canaryPath }: AgentBundleState): string =>
  canaryPath ?? stablePath;

export function stageCanaryBundle({ stablePath }: AgentBundleState, canaryPath: string): AgentBundleState {
  return { stablePath, canaryPath, isCanaryRunning: false, canaryFailures: 0 };
}

export const recordAgentStart = (bundles: AgentBundleState): AgentBundleState => ({
  ...bundles,
  isCanaryRunning: bundles.canaryPath !== undefined,
});

export function recordAgentExit(bundles: AgentBundleState, exitStatus: string): AgentBundleState {
  if (!bundles.isCanaryRunning) return bundles;
  const canaryFailures = bundles.canaryFailures + 1;
  if (canaryFailures < MAX_ATTEMPTS) return { ...bundles, canaryFailures };
  const rejectionReason = `the new agent exited shortly after starting on all ${MAX_ATTEMPTS} attempts; last exit: ${exitStatus}`;
  return { ...createStableBundleState(bundles.stablePath), rejectionReason };
}

/** The caller has already moved the canary's file to the stable path. */
export const promoteCanaryBundle = ({ stablePath }: AgentBundleState): AgentBundleState =>
  createStableBundleState(stablePath);
