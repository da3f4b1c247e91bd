/** How soon a cluster is looked at again where no watch would say that it is time. */

/** This run changed what it stands on: the next one continues. */
export const SOON_MS = 100;
/** While something is under way; the sweep (30 s) does the rest. */
export const BUSY_MS = 1_000;
/** A hand-over is over by then. Runs during it would compete with it for a machine, or for the API server. */
export const HAND_OVER_MS = 2_000;
export const DEGRADED_MS = 2_000;
/** A cluster that waits for a person, an operation that waits for its cluster. */
export const HELD_MS = 10_000;
