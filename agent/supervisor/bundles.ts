/**
 * Chooses the bundle that the agent runs from.
 *
 * A new bundle (`trial`) is a canary: it replaces the stable one (`proven`) only after it has connected and
 * run for a while. If it exits too often before that, or never connects, the stable bundle is used again.
 */
export interface Bundles {
  readonly proven: string;
  readonly trial?: string;
  /** The running agent was started from the canary. The exit of an older agent does not count against it. */
  readonly tried: boolean;
  /** How often the canary has exited. */
  readonly failures: number;
  /** Why the last canary was rejected. */
  readonly refused?: string;
}

const TRIES = 3;
/** Measured from the connection. By then the agent has long since read its state and attached to mysqld. */
export const PROVEN_MS = 5_000;
export const CONNECT_LIMIT_MS = 20_000;

export const onlyProven = (proven: string): Bundles => ({ proven, tried: false, failures: 0 });

export const bundleToRun = ({ proven, trial }: Bundles): string => trial ?? proven;

export function onTrial({ proven }: Bundles, trial: string): Bundles {
  return { proven, trial, tried: false, failures: 0 };
}

export const onStart = (bundles: Bundles): Bundles => ({ ...bundles, tried: bundles.trial !== undefined });

export function onEnd(bundles: Bundles, how: string): Bundles {
  if (!bundles.tried) return bundles;
  const failures = bundles.failures + 1;
  if (failures < TRIES) return { ...bundles, failures };
  const refused = `the new agent exited shortly after starting on all ${TRIES} attempts; last exit: ${how}`;
  return { ...onlyProven(bundles.proven), refused };
}

/** The caller has already moved the canary's file to the stable path. */
export const onProven = ({ proven }: Bundles): Bundles => onlyProven(proven);
