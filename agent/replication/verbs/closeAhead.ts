/** The successor serves no client any more: the primary's Service is about to lead here. */
import { closeGate } from "../../mysqld/gate";
import type { Handler } from "./context";

export const closeAhead: Handler<"closeAhead"> = async ({ server, term, check }) => {
  // Should another be elected, writers are led here for a while, as to a former primary.
  server.ledUntil = performance.now();
  await closeGate(server, "closeAhead", server.limits.readOnlyMs);
  check();
  await server.logins.hold();
  check();
  return { type: "closedAhead", term };
};
