/** When the agents and the controller stop keeping binary logs for a consumer (docs/adr/0168). Pure. */

/**
 * After an absence of the expiry period, the logs that a consumer needs expire anyway. Without an expiry
 * (`expiryMs` is 0), no consumer is forgotten.
 */
export const isConsumerForgotten = (absentMs: number, expiryMs = 0): boolean =>
  expiryMs > 0 && absentMs >= expiryMs;
