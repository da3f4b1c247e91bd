/** The rule behind every read Service, every proxy's read port and each member's own gate (docs/adr/0153). Pure. */

/** A stale member serves again at this share of `maxLag`, so that it does not flap around the limit. */
const RECOVERY_SHARE = 0.5;

/** Whether a member whose data is `ageMs` old may serve reads. There is no exception for lack of a fresher one. */
export const mayServeReads = (ageMs: number, maxLagMs: number, { wasStale = false } = {}): boolean =>
  ageMs <= (wasStale ? RECOVERY_SHARE : 1) * maxLagMs;
